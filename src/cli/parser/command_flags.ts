import {UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import {type FormatterName, formatterNames} from '../../output/formatters/index.js'
import {assertNodeIsNotCount, assertSingleMatch, expandFlagAliases} from './flag_aliases.js'
import {getArgDefinitions, getCompatibleFlagDefinitions, getFlagDefinitions, globalFlags} from './flags.js'
import {type Invocation, lastValue} from './invocation.js'
import type {CommandClass} from './load.js'
import {assertRunsCheck, isNagiosMode} from './nagios_mode.js'
import {isFlagVisible, redactCommandLine} from './redact_argv.js'
import {type FlagDefinitions, type Options, type ParsedTokens, parseTokens, resolveFlagName} from './tokenize.js'
import {isDryRunByVariable} from './variables.js'

/**
 * Parses the tokens with the flags of the command, and checks the number of arguments. With `--help`, nothing else is
 * checked. Every command line passes through here, nested ones too, so RMQCTL_DRY_RUN is applied here.
 *
 * @throws UsageError; ConfigError (78) for an invalid RMQCTL_DRY_RUN
 */
export async function parseCommandFlags(
  invocation: Invocation,
  Class: CommandClass,
  env: NodeJS.ProcessEnv,
): Promise<Invocation> {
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
  const {args, options: all, invalid} = await parseTokens(tokens, definitions)
  if (!isCompatibilityMode) assertValuePresent(invalid, definitions)
  if (invalid.length > 0) throw createInvalidFlagsError(invocation, invalid)
  // `--no-quiet` means the same as no `--quiet`.
  const options = new Map([...all].filter(([name, value]) => value !== false || mayBeNegated(definitions[name])))
  const commandArgs = args.slice(invocation.nameLength)
  if (options.get('help') !== true) {
    if (formatter !== undefined && !isNagios && !formatterNames.includes(formatter as FormatterName))
      throw new UsageError(`unknown formatter '${formatter}', use one of ${formatterNames.join(', ')}`)
    if (!isCompatibilityMode) assertNodeIsNotCount(options, definitions)
    assertSingleMatch(tokens, options)
    assertArgCount(Class, commandArgs, options)
    if (isDryRunByVariable(Class, env)) options.set('dry-run', true)
  }
  return {...invocation, args: Class.ignoresExtraArgs ? [] : commandArgs, options}
}

const mayBeNegated = (definition?: FlagDefinitions[string]) => definition?.type === 'boolean' && definition.allowNo

/** @throws UsageError if the first invalid flag lacks its value */
function assertValuePresent([first]: ParsedTokens['invalid'], definitions: FlagDefinitions): void {
  const [flag = '', value] = first ?? []
  const name = resolveFlagName(flag, definitions) ?? ''
  if (value === '' && definitions[name]?.type === 'option') throw new UsageError(`${flag} needs a value`)
}

/** Names the invalid flags, but no value that may be a secret. */
function createInvalidFlagsError(invocation: Invocation, invalid: ParsedTokens['invalid']): UsageError {
  const {command, rawArgv, argv, nameLength, aliasArgCount} = invocation
  const redactedArgv = [
    ...redactCommandLine(argv, command, nameLength),
    ...redactCommandLine(rawArgv, command, nameLength - aliasArgCount),
  ]
  const lines = invalid.map(([flag, value]) =>
    isFlagVisible(flag, redactedArgv) ? `${flag} : ${value && redactSecrets(value, flag)}` : '****',
  )
  return new UsageError(['Invalid options for this command:', ...lines].join('\n'))
}

function assertArgCount(Class: CommandClass, commandArgs: readonly string[], options: Options): void {
  const args = Object.values(getArgDefinitions(Class, options))
  if (commandArgs.length === args.length + 1 && args.length < Object.keys(Class.args).length)
    throw new UsageError(
      `--match and --where stand in place of the name: leave out '${redactSecrets(commandArgs[0] ?? '')}'`,
    )
  if (commandArgs.length < args.filter(({required}) => required).length) throw UsageError.notEnoughArguments()
  if (commandArgs.length > args.length && !Class.ignoresExtraArgs && !args.some(({multiple}) => multiple))
    throw UsageError.tooManyArguments()
}
