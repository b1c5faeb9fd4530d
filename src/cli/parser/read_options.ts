import {UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import {type FormatterName, formatterNames} from '../../output/formatters/index.js'
import {expectNode, expectOneMatch, withOwnOptions} from './flag_aliases.js'
import {argumentsOf, globals, optionsOf, originalOptionsOf} from './flags.js'
import {type Invocation, lastValue} from './invocation.js'
import type {CommandClass} from './load.js'
import {isShown, mask} from './masking.js'
import {type Options, optionTyped, parseTokens, type Switches, type Words} from './tokenize.js'
import {isDryRunByVariable} from './variables.js'

/**
 * Parses the tokens with the command's own options, and counts its arguments. Where `--help` is among the options,
 * nothing else is checked. Every command line passes through here, nested ones too, so RMQCTL_DRY_RUN is applied here.
 *
 * @throws UsageError; ConfigError (78) for an invalid RMQCTL_DRY_RUN
 */
export async function readOptions(
  invocation: Invocation,
  Class: CommandClass,
  env: NodeJS.ProcessEnv,
): Promise<Invocation> {
  if (Class.wrapsCommand && invocation.args.length > 0) return {...invocation, options: new Map()}
  const tokens = invocation.tool.isCompatibilityMode
    ? invocation.tokens
    : withOwnOptions(invocation.tokens, optionsOf(Class))
  const {options: general} = tokens === invocation.tokens ? invocation : await parseTokens(tokens, globals)
  const formatter = lastValue(general, 'formatter')?.toLowerCase()
  const isTable = (formatter ?? Class.defaultFormatter) === 'table'
  const definitions = invocation.tool.isCompatibilityMode
    ? originalOptionsOf(Class, isTable)
    : optionsOf(Class, isTable)
  const {args, options: all, invalid} = await parseTokens(tokens, definitions)
  if (!invocation.tool.isCompatibilityMode) expectValue(invalid, definitions)
  if (invalid.length > 0) throw invalidOptions(invocation, invalid)
  // `--no-quiet` means the same as no `--quiet`.
  const options = new Map([...all].filter(([name, value]) => value !== false || mayBeNegated(definitions[name])))
  const given = args.slice(invocation.nameLength)
  if (options.get('help') !== true) {
    if (formatter !== undefined && !formatterNames.includes(formatter as FormatterName))
      throw new UsageError(`unknown formatter '${formatter}', use one of ${formatterNames.join(', ')}`)
    if (!invocation.tool.isCompatibilityMode) expectNode(options, definitions)
    expectOneMatch(tokens, options)
    checkCount(Class, given, options)
    if (isDryRunByVariable(Class, env)) options.set('dry-run', true)
  }
  return {...invocation, args: Class.ignoresExtraArgs ? [] : given, options}
}

const mayBeNegated = (definition?: Switches[string]) => definition?.type === 'boolean' && definition.allowNo

/** For an option without its value, if that is the first mistake. */
function expectValue([first]: Words['invalid'], definitions: Switches): void {
  const [option = '', value] = first ?? []
  const name = optionTyped(option, definitions) ?? ''
  if (value === '' && definitions[name]?.type === 'option') throw new UsageError(`${option} needs a value`)
}

/** Names the options that do not fit, but no value that may be a secret. */
function invalidOptions(invocation: Invocation, invalid: Words['invalid']): UsageError {
  const {command, typed, words, nameLength, aliasArguments} = invocation
  const shown = [...mask(words, command, nameLength), ...mask(typed, command, nameLength - aliasArguments)]
  const lines = invalid.map(([option, value]) =>
    isShown(option, shown) ? `${option} : ${value && redactSecrets(value, option)}` : '****',
  )
  return new UsageError(['Invalid options for this command:', ...lines].join('\n'))
}

function checkCount(Class: CommandClass, given: readonly string[], options: Options): void {
  const args = Object.values(argumentsOf(Class, options))
  if (given.length === args.length + 1 && args.length < Object.keys(Class.args).length)
    throw new UsageError(`--match and --where stand in place of the name: leave out '${redactSecrets(given[0] ?? '')}'`)
  if (given.length < args.filter(({required}) => required).length) throw UsageError.notEnoughArguments()
  if (given.length > args.length && !Class.ignoresExtraArgs && !args.some(({multiple}) => multiple))
    throw UsageError.tooManyArguments()
}
