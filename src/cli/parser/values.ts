import type {FlagInput} from '@oclif/core/interfaces'
import {parse} from '@oclif/core/parser'
import {mapValues} from '../../lib/collections.js'
import {type CommandDefinition, connectionFlags, globalFlags} from './flags.js'
import type {Invocation} from './invocation.js'
import type {Options} from './tokenize.js'

/** Precedes the values of a flag if oclif would take one of them, such as `-secret`, for another flag. */
const escapePrefix = '\0'

/** They have no defaults or rules, and parsing takes time for each definition, twice for each line of a batch. */
const omissibleFlags: ReadonlySet<object> = new Set(Object.values(globalFlags))

/** oclif's parser takes quadratic time. Above this, it sees only the first value of a variadic argument. */
const maxParsedArgs = 100

/** Rewrites a command line for oclif's parser, as `--name value … -- args`, and adapts the definitions to it. */
export function toParserInput(
  {args, options}: Pick<Invocation, 'args' | 'options'>,
  definitions: CommandDefinition,
): CommandDefinition & {argv: string[]} {
  const flags = Object.fromEntries(
    Object.entries(definitions.flags).filter(([name, flag]) => options.has(name) || !omissibleFlags.has(flag)),
  )
  const argv: string[] = []
  for (const [name, values] of options) {
    const flag = flags[name]
    if (flag?.type === 'boolean' && (values || flag.allowNo)) argv.push(values ? `--${name}` : `--no-${name}`)
    if (flag?.type !== 'option' || typeof values === 'boolean') continue
    const prefix = values.some((value) => /^-[^\d]/.test(value)) ? escapePrefix : ''
    const parseEscaped: typeof flag.parse = (text, ...rest) => flag.parse(text.slice(prefix.length), ...rest)
    if (prefix) flags[name] = {...flag, parse: parseEscaped}
    argv.push(...values.flatMap((value) => [`--${name}`, prefix + value]))
  }
  // oclif would read an omitted argument from standard input, which may belong to the calling script.
  const withoutStdin = mapValues(definitions.args, (arg) => ({...arg, ignoreStdin: true}))
  const lastIndex = Object.keys(withoutStdin).length - 1
  const last = Object.values(withoutStdin)[lastIndex]
  if (args.length <= maxParsedArgs || !last?.multiple || last.options)
    return {argv: [...argv, '--', ...args], args: withoutStdin, flags}
  const {parse: parseOne} = last
  last.multiple = false
  last.parse = (_, ...rest) => Promise.all(args.slice(lastIndex).map((text) => parseOne(text, ...rest)))
  return {argv: [...argv, '--', ...args.slice(0, lastIndex + 1)], args: withoutStdin, flags}
}

/**
 * oclif omits a boolean flag that is absent, although its type is `boolean`. It stays omitted where that differs from
 * `--no-name`, and where a variable or a profile may set it.
 */
export function withAbsentBooleans(values: object, definitions: FlagInput): Record<string, unknown> {
  const absent: Record<string, unknown> = {}
  for (const [name, flag] of Object.entries(definitions))
    if (flag.type === 'boolean' && !flag.allowNo && !(name in connectionFlags)) absent[name] = false
  return Object.assign(absent, values)
}

/** Parses only the global flags, for the settings of a command line that is not run. */
export async function parseGlobalFlags(options: Options): Promise<Record<string, unknown>> {
  const {argv, flags} = toParserInput({args: [], options}, {args: {}, flags: globalFlags})
  return (await parse(argv, {flags})).flags
}
