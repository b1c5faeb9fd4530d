import {UsageError} from '../../lib/errors.js'
import {shellQuote} from '../../lib/shell_quote.js'
import {lastValue} from './invocation.js'
import {type FlagDefinitions, type Options, resolveFlagName, type Token, tokenize} from './tokenize.js'

/** Common flags of other tools, and their equivalents in rmqctl. RabbitMQ's CLI tools reject them. */
const flagAliases = new Map([
  ['-h', '--help'],
  ['-A', '--all-vhosts'],
  ['--json', '--formatter=json'],
  ['-o', '--formatter'],
])

/**
 * Replaces flag aliases, except those that the command itself defines.
 *
 * @returns the same array if there are none
 */
export function expandFlagAliases(tokens: readonly Token[], definitions: FlagDefinitions): readonly Token[] {
  const isDefined = (flag: string) => resolveFlagName(flag.replace(/=.*/, ''), definitions) !== undefined
  const replaced = tokens.flatMap((token) => {
    if (token.type === 'value' || token.isInGroup || isDefined(token.name)) return [token]
    const flag = flagAliases.get(token.name)
    // An error names the flag as it was typed.
    if (flag === undefined || !isDefined(flag)) return [token]
    return tokenize([token.inlineValue === undefined ? flag : `${flag}=${token.inlineValue}`])
  })
  return replaced.every((token, index) => token === tokens[index]) ? tokens : replaced
}

/** @throws UsageError for a second --match, which would replace the first instead of narrowing it as --where does */
export function assertSingleMatch(tokens: readonly Token[], options: Options): void {
  if (options.has('match') && tokens.filter((token) => token.type === 'flag' && token.name === '--match').length > 1)
    throw new UsageError(
      `--match can be specified only once: for another pattern, add --where ${shellQuote('name~PATTERN')}`,
    )
}

/** @throws UsageError for `-n 5`, which is a count in other tools but a node here */
export function assertNodeIsNotCount(options: Options, definitions: FlagDefinitions): void {
  const number = lastValue(options, 'node') ?? ''
  const intendedFlag = ['count', 'limit'].find((name) => resolveFlagName(`--${name}`, definitions) !== undefined)
  if (/^\d+$/.test(number) && intendedFlag !== undefined)
    throw new UsageError(`-n selects a node: for a number, use --${intendedFlag} ${number}`)
}
