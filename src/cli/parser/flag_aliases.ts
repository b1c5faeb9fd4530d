import {UsageError} from '../../lib/errors.js'
import {type Options, optionTyped, type Switches} from './tokenize.js'

/** Options of other tools that people try, and what rmqctl calls them. The original tools refuse them. */
const habits = new Map([
  ['-h', '--help'],
  ['-A', '--all-vhosts'],
  ['--json', '--formatter=json'],
  ['-o', '--formatter'],
])

/**
 * Replaces such options, except for those that the command itself has. Words behind `--` stay.
 * @returns the same list if there are none
 */
export function withOwnOptions(words: readonly string[], definitions: Switches): readonly string[] {
  const end = words.includes('--') ? words.indexOf('--') : words.length
  const replaced = words.map((word, at) => {
    const [typed = ''] = word.split('=', 1)
    const own = at < end && optionTyped(typed, definitions) === undefined ? habits.get(typed) : undefined
    // An error names the option as it was typed.
    const isKnown = own !== undefined && optionTyped(own.replace(/=.*/, ''), definitions) !== undefined
    return isKnown ? own + word.slice(typed.length) : word
  })
  return replaced.every((word, at) => word === words[at]) ? words : replaced
}

/** @throws UsageError for a second --match, which seems to narrow the first one as --where does, and would replace it */
export function expectOneMatch(words: readonly string[], options: Options): void {
  if (options.has('match') && words.filter((word) => /^--match(=|$)/.test(word)).length > 1)
    throw new UsageError("--match can be given once: for another pattern, add --where 'name~PATTERN'")
}

/** @throws UsageError for `-n 5`, which elsewhere is a number of lines, and here a node */
export function expectNode(options: Options, definitions: Switches): void {
  const [number = ''] = [options.get('node') ?? ''].flat().slice(-1) as string[]
  const meant = ['count', 'limit'].find((name) => optionTyped(`--${name}`, definitions) !== undefined)
  if (/^\d+$/.test(number) && meant !== undefined)
    throw new UsageError(`-n names a node: for a number, use --${meant} ${number}`)
}
