import {UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import {type FormatterName, formatterNames} from '../../output/formatters/index.js'
import type {CommandClass} from './command_class.js'
import {assertNodeIsNotCount, assertSingleMatch, expandFlagAliases} from './flag_aliases.js'
import {getArgDefinitions, getCompatibleFlagDefinitions, getFlagDefinitions, globalFlags} from './flags.js'
import {type CommandInvocation, lastValue} from './invocation.js'
import {assertRunsCheck, isNagiosMode} from './nagios_mode.js'
import {type FlagDefinitions, type Options, parseTokens} from './tokenize.js'
import {isDryRunByVariable} from './variables.js'

/**
 * Matches the tokens with the flags of the command, and rejects what rabbitmqctl rejects, in its words. With `--help`,
 * only the flags are checked. oclif parses the result (`values.ts`).
 *
 * Every command line passes through here, nested ones too, so RMQCTL_DRY_RUN is applied here.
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
  const tokens = isCompatibilityMode
    ? invocation.tokens
    : expandFlagAliases(invocation.tokens, getFlagDefinitions(Class))
  const {options: globalOptions} = tokens === invocation.tokens ? invocation : await parseTokens(tokens, globalFlags)
  const formatter = lastValue(globalOptions, 'formatter')?.toLowerCase()
  const isTable = (formatter ?? Class.defaultFormatter) === 'table'
  const definitions = isCompatibilityMode
    ? getCompatibleFlagDefinitions(Class, isTable)
    : getFlagDefinitions(Class, isTable)
  const parsed = await parseTokens(tokens, definitions)
  const {args, options: all, invalid} = parsed
  if (invalid.length > 0)
    throw (await import('./invalid_flags.js')).createInvalidFlagsError(invocation, parsed, definitions)
  // `--no-quiet` means the same as no `--quiet`.
  const options = new Map([...all].filter(([name, value]) => value !== false || mayBeNegated(definitions[name])))
  const commandArgs = args.slice(invocation.nameIndexes.length)
  if (options.get('help') !== true) {
    if (formatter !== undefined && !isNagios && !formatterNames.includes(formatter as FormatterName))
      throw new UsageError(`unknown formatter '${formatter}', use one of ${formatterNames.join(', ')}`)
    if (!isCompatibilityMode) assertNodeIsNotCount(options, definitions)
    assertSingleMatch(tokens, options)
    assertArgCount(Class, commandArgs, options)
    if (isDryRunByVariable(Class, env)) options.set('dry-run', true)
  }
  // Some commands of rabbitmqctl ignore surplus arguments.
  return {
    ...invocation,
    args: Class.strict ? commandArgs : commandArgs.slice(0, Object.keys(Class.args).length),
    options,
  }
}

const mayBeNegated = (definition?: FlagDefinitions[string]) => definition?.type === 'boolean' && definition.allowNo

function assertArgCount(Class: CommandClass, commandArgs: readonly string[], options: Options): void {
  const args = Object.values(getArgDefinitions(Class, options))
  if (commandArgs.length === args.length + 1 && args.length < Object.keys(Class.args).length)
    throw new UsageError(
      `--match and --where cannot be combined with a name: omit '${redactSecrets(commandArgs[0] ?? '')}'`,
    )
  if (commandArgs.length < args.filter(({required}) => required).length) throw UsageError.notEnoughArguments()
  if (commandArgs.length > args.length && Class.strict && !args.some(({multiple}) => multiple))
    throw UsageError.tooManyArguments()
}
