import {UsageError} from '../../lib/errors.js'
import type {Token} from './tokenize.js'
import {type Options, optionTyped, type Switches, tokenize} from './tokenize.js'

/** Options of other tools that people try, and what rmqctl calls them. The original tools refuse them. */
const habits = new Map([
  ['-h', '--help'],
  ['-A', '--all-vhosts'],
  ['--json', '--formatter=json'],
  ['-o', '--formatter'],
])

/**
 * Replaces such flags, except for those that the command itself has.
 * @returns the same array if there are none
 */
export function withOwnOptions(tokens: readonly Token[], definitions: Switches): readonly Token[] {
  const isDefined = (flag: string) => optionTyped(flag.replace(/=.*/, ''), definitions) !== undefined
  const replaced = tokens.flatMap((token) => {
    if (token.type === 'value' || token.isInGroup || isDefined(token.name)) return [token]
    const flag = habits.get(token.name)
    // An error names the flag as it was typed.
    if (flag === undefined || !isDefined(flag)) return [token]
    return tokenize([token.inlineValue === undefined ? flag : `${flag}=${token.inlineValue}`])
  })
  return replaced.every((token, index) => token === tokens[index]) ? tokens : replaced
}

/** @throws UsageError for a second --match, which seems to narrow the first one as --where does, and would replace it */
export function expectOneMatch(tokens: readonly Token[], options: Options): void {
  if (options.has('match') && tokens.filter((token) => token.type === 'flag' && token.name === '--match').length > 1)
    throw new UsageError("--match can be given once: for another pattern, add --where 'name~PATTERN'")
}

/** @throws UsageError for `-n 5`, which elsewhere is a number of lines, and here a node */
export function expectNode(options: Options, definitions: Switches): void {
  const [number = ''] = [options.get('node') ?? ''].flat().slice(-1) as string[]
  const meant = ['count', 'limit'].find((name) => optionTyped(`--${name}`, definitions) !== undefined)
  if (/^\d+$/.test(number) && meant !== undefined)
    throw new UsageError(`-n names a node: for a number, use --${meant} ${number}`)
}
