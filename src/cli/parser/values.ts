import type {ArgInput, FlagInput} from '@oclif/core/interfaces'
import {parse} from '@oclif/core/parser'
import {UsageError} from '../../lib/errors.ts'
import {type CommandDefinition, connectionFlags, globalFlags} from './flags.ts'
import type {Invocation} from './invocation.ts'
import {formatParseReason} from './oclif_errors.ts'
import type {Options} from './tokenize.ts'

/** This is put before a value such as `-secret`, which oclif would take for another flag. */
const escapePrefix = '\0'

/**
 * These flags are withheld from oclif's parser unless they are used, to speed up each line of a batch. They have no
 * defaults or constraints that oclif would apply in their absence.
 */
const omissibleFlags: ReadonlySet<object> = new Set(Object.values(globalFlags))

/** The most positional arguments to pass to oclif's parser, whose run time is quadratic in their number. */
const maxParsedArgs = 100

/** Returns the input for oclif's parser: `argv` in the form `--name value … -- args`, and its definitions. */
export function toParserInput(
  {args, options}: Pick<Invocation, 'args' | 'options'>,
  definitions: CommandDefinition,
): CommandDefinition & {argv: string[]} {
  const flagInput = toFlagInput(options, definitions.flags)
  const argInput = toArgInput(args, definitions.args)
  return {argv: [...flagInput.argv, '--', ...argInput.argv], args: argInput.args, flags: flagInput.flags}
}

function toFlagInput(options: Options, definitions: FlagInput): {argv: string[]; flags: FlagInput} {
  const flags = Object.fromEntries(
    Object.entries(definitions).filter(([name, flag]) => options.has(name) || !omissibleFlags.has(flag)),
  )
  const argv: string[] = []
  for (const [name, values] of options) {
    const flag = flags[name]
    if (flag?.type === 'boolean' && (values || flag.allowNo)) argv.push(values ? `--${name}` : `--no-${name}`)
    if (flag?.type !== 'option' || typeof values === 'boolean') continue
    const prefix = values.some((value) => /^-[^\d]/.test(value)) ? escapePrefix : ''
    const parseEscaped: typeof flag.parse = (text, ...rest) => flag.parse(removeEscapePrefix(text), ...rest)
    if (prefix) flags[name] = {...flag, parse: parseEscaped}
    argv.push(...values.flatMap((value) => [`--${name}`, prefix + value]))
  }
  return {argv, flags}
}

/** The prefix may be absent: if oclif splits a value at a `delimiter`, only the first part has it. */
const removeEscapePrefix = (text: string) => (text.startsWith(escapePrefix) ? text.slice(escapePrefix.length) : text)

function toArgInput(values: readonly string[], definitions: ArgInput): {argv: readonly string[]; args: ArgInput} {
  const args = Object.fromEntries(Object.entries(definitions).map(([name, arg]) => [name, adaptArg(name, arg)]))
  const lastIndex = Object.keys(args).length - 1
  const last = Object.values(args)[lastIndex]
  if (values.length <= maxParsedArgs || !last?.multiple || last.options) return {argv: values, args}
  const {parse: parseOne} = last
  last.multiple = false
  last.parse = (_, ...rest) => Promise.all(values.slice(lastIndex).map((text) => parseOne(text, ...rest)))
  return {argv: values.slice(0, lastIndex + 1), args}
}

const adaptArg = (name: string, arg: ArgInput[string]): ArgInput[string] => ({
  ...arg,
  // oclif would read an omitted argument from standard input, which may belong to the calling script.
  ignoreStdin: true,
  // oclif passes on the error of an argument's `parse` unchanged, so that it would be reported as a bug.
  async parse(...parameters) {
    try {
      return await arg.parse(...parameters)
    } catch (error) {
      const reason = 'secret' in arg ? '' : formatParseReason(name, (error as Error).message)
      throw new UsageError(`invalid value for <${name}>${reason}`)
    }
  },
})

/**
 * Sets absent boolean flags to `false`, since oclif omits them although their type is `boolean`. Two sorts stay `undefined`:
 * flags with `allowNo`, for which `false` means `--no-name`, and connection flags, for which `false` would override the
 * environment and the profile.
 */
export function withAbsentBooleans(values: object, definitions: FlagInput): Record<string, unknown> {
  const absent: Record<string, unknown> = {}
  for (const [name, flag] of Object.entries(definitions))
    if (flag.type === 'boolean' && !flag.allowNo && !(name in connectionFlags)) absent[name] = false
  return Object.assign(absent, values)
}

/** Parses only the global flags, for callers that have no command object. */
export async function parseGlobalFlags(options: Options): Promise<Record<string, unknown>> {
  const {argv, flags} = toParserInput({args: [], options}, {args: {}, flags: globalFlags})
  return (await parse(argv, {flags})).flags
}
