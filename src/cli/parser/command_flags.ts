import {UsageError} from '../../lib/errors.ts'
import {redactSecrets} from '../../lib/redact.ts'
import {shellQuote} from '../../lib/shell_quote.ts'
import {type FormatterName, formatterNames} from '../../output/formatters/index.ts'
import type {CommandClass} from './command_class.ts'
import {getArgDefinitions, getCompatibleFlagDefinitions, getFlagDefinitions, globalFlags} from './flags.ts'
import {createInvalidFlagsError} from './invalid_flags.ts'
import {type CommandInvocation, lastValue} from './invocation.ts'
import {assertRunsCheck, isNagiosMode} from './nagios_mode.ts'
import {assertDeliberateSelectors} from './selectors.ts'
import {type FlagDefinitions, type Options, parseTokens, resolveFlagName, type Token, tokenize} from './tokenize.ts'
import {isDryRunByVariable} from './variables.ts'

/**
 * Parses and checks the command's own flags, whose values stay text. It adds --dry-run for RMQCTL_DRY_RUN, because
 * every command line passes through here. For `await COMMAND`, `options` is empty, and is parsed with COMMAND.
 *
 * @throws UsageError; ConfigError (78) for an invalid RMQCTL_DRY_RUN
 */
export async function parseCommandFlags(
  invocation: CommandInvocation,
  env: NodeJS.ProcessEnv,
): Promise<CommandInvocation> {
  const {Class} = invocation.command
  const isNagios = isNagiosMode(invocation.tokens)
  if (isNagios) assertRunsCheck(invocation, Class)
  if (Class.wrapsCommand && invocation.args.length > 0) return {...invocation, options: new Map()}
  const {isCompatibilityMode} = invocation.tool
  const {tokens, formatter, hasFormatterAlias, definitions} = await resolveSyntax(invocation)
  const parsed = await parseTokens(tokens, definitions)
  const {args, options: all, invalid} = parsed
  if (invalid.length > 0) throw createInvalidFlagsError(invocation, parsed, definitions)
  // `--no-quiet` means the same as no `--quiet`.
  const options = new Map([...all].filter(([name, value]) => value !== false || mayBeNegated(definitions[name])))
  const commandArgs = args.slice(invocation.nameIndexes.length)
  if (options.get('help') !== true) {
    if (!isNagios) assertKnownFormatter(formatter)
    if (!isCompatibilityMode) assertNodeIsNotCount(options, definitions)
    assertSingleMatch(tokens, options)
    assertArgCount(Class, commandArgs, options)
    if (Class.effect === 'write' && !isCompatibilityMode) assertDeliberateSelectors(options)
    if (isDryRunByVariable(Class, options, env)) options.set('dry-run', true)
  }
  // Some commands of rabbitmqctl ignore surplus arguments.
  return {
    ...invocation,
    args: Class.strict ? commandArgs : commandArgs.slice(0, Object.keys(Class.args).length),
    options,
    hasFormatterAlias,
  }
}

async function resolveSyntax(invocation: CommandInvocation) {
  const {Class} = invocation.command
  const {isCompatibilityMode} = invocation.tool
  const tokens = isCompatibilityMode
    ? invocation.tokens
    : expandFlagAliases(invocation.tokens, getFlagDefinitions(Class))
  const {options: globalOptions} = tokens === invocation.tokens ? invocation : await parseTokens(tokens, globalFlags)
  const formatter = lastValue(globalOptions, 'formatter')?.toLowerCase()
  const isTable = (formatter ?? Class.defaultFormatter) === 'table'
  const definitions = isCompatibilityMode
    ? getCompatibleFlagDefinitions(Class, isTable)
    : getFlagDefinitions(Class, isTable)
  const formatterToken = tokens.findLast((token) => token.type === 'flag' && token.name === '--formatter')
  const hasFormatterAlias = formatterToken !== undefined && !invocation.tokens.includes(formatterToken)
  return {tokens, formatter, hasFormatterAlias, definitions}
}

function assertKnownFormatter(formatter: string | undefined): void {
  if (formatter !== undefined && !formatterNames.includes(formatter as FormatterName))
    throw new UsageError(`unknown formatter '${formatter}', use one of ${formatterNames.join(', ')}`)
}

const mayBeNegated = (definition?: FlagDefinitions[string]) => definition?.type === 'boolean' && definition.allowNo

function assertArgCount(Class: CommandClass, commandArgs: readonly string[], options: Options): void {
  const args = Object.values(getArgDefinitions(Class, options))
  const takesMore = args.some(({multiple}) => multiple)
  if (!takesMore && commandArgs.length === args.length + 1 && args.length < Object.keys(Class.args).length)
    throw new UsageError(
      `--match and --where cannot be combined with a name: omit '${redactSecrets(commandArgs[0] ?? '')}'`,
    )
  if (commandArgs.length < args.filter(({required}) => required).length) throw UsageError.notEnoughArguments()
  if (commandArgs.length > args.length && Class.strict && !takesMore) throw UsageError.tooManyArguments()
}

/** Common flags of other tools, and their equivalents in rmqctl. RabbitMQ's CLI tools reject them. */
const flagAliases = new Map([
  ['-h', '--help'],
  ['-A', '--all-vhosts'],
  ['--json', '--formatter=json'],
  ['-o', '--formatter'],
])

/** Returns the same array if there are no aliases to replace. */
function expandFlagAliases(tokens: readonly Token[], definitions: FlagDefinitions): readonly Token[] {
  const isDefined = (flag: string) => resolveFlagName(flag.replace(/=.*/, ''), definitions) !== undefined
  const replaced = tokens.flatMap((token) => {
    if (token.type === 'value' || token.isInGroup || isDefined(token.name)) return [token]
    const flag = flagAliases.get(token.name)
    // An error names the flag as it was typed.
    if (flag === undefined || !isDefined(flag)) return [token]
    const text = token.inlineValue === undefined ? flag : `${flag}=${token.inlineValue}`
    return tokenize([text]).map((each) => ({...each, index: token.index}))
  })
  return replaced.every((token, index) => token === tokens[index]) ? tokens : replaced
}

/** A second --match would replace the first, instead of narrowing it as --where does. */
function assertSingleMatch(tokens: readonly Token[], options: Options): void {
  if (options.has('match') && tokens.filter((token) => token.type === 'flag' && token.name === '--match').length > 1)
    throw new UsageError(
      `--match can be specified only once: for another pattern, add --where ${shellQuote('name~PATTERN')}`,
    )
}

/** `-n 5` is a count in other tools, but a node here. */
function assertNodeIsNotCount(options: Options, definitions: FlagDefinitions): void {
  const number = lastValue(options, 'node') ?? ''
  const intendedFlag = ['count', 'limit'].find((name) => resolveFlagName(`--${name}`, definitions) !== undefined)
  if (/^\d+$/.test(number) && intendedFlag !== undefined)
    throw new UsageError(`-n selects a node: for a number, use --${intendedFlag} ${number}`)
}
