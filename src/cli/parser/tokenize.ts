import type {FlagInput, OptionFlag} from '@oclif/core/interfaces'
import {isFlag} from '../../lib/redact.ts'

export type FlagDefinitions = FlagInput

/** The flags that were given, by name: the values, or the state of a boolean flag. */
export type Options = ReadonlyMap<string, boolean | readonly string[]>

/** One element of argv. A group of short flags, such as `-qs`, has a token for each letter. */
export type Token = ValueToken | FlagToken

interface ValueToken {
  type: 'value'
  text: string
  /** The position in argv. */
  index: number
  /** Whether the token follows `--`, so that it cannot be the value of a flag. */
  isLiteral: boolean
}

interface FlagToken {
  type: 'flag'
  /** The flag as it was typed, such as `--vhost` or `-p`. */
  name: string
  /** The text after `=`. */
  inlineValue: string | undefined
  index: number
  isInGroup: boolean
}

/** The tokens of a command line, matched against the definitions of flags. */
export interface ParsedTokens {
  /** The values that belong to no flag. */
  args: string[]
  /** The position of each of `args` in argv. */
  argIndexes: number[]
  /** The valid flags. The last value of a repeated flag wins, unless the flag takes multiple values. */
  options: Options
  /** The invalid flags, in the order typed. */
  invalid: InvalidFlag[]
}

/** A flag that is unknown, lacks its value, or has a value of the wrong type. */
export interface InvalidFlag {
  /** The flag as it was typed, such as `-t`. */
  spelling: string
  /** The rejected value; empty if the value is missing or the flag is unknown. */
  value: string
  index: number
  /** The message of the flag's `parse`, if that has rejected the value. It may quote the value. */
  reason?: string
}

/** A parsed flag token, and whether it consumes the next token. */
type FlagReading = {takesNext: boolean} & ({name: string; value: string | boolean} | {invalid: InvalidFlag})

/**
 * Splits argv as rabbitmqctl does, by the strict rules of Elixir's OptionParser: `--name=value`, `-n=value`, `-qs`, `-t5`,
 * and `--` to end the flags. Negative numbers and `-` are values.
 */
export function tokenize(argv: readonly string[]): Token[] {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  const toTokens = (text: string, index: number, isInGroup = false): Token[] => {
    if (index === end) return []
    if (index > end || !isFlag(text)) return [{type: 'value', text, index, isLiteral: index > end}]
    // curl's `-XDELETE` is not a group. None of RabbitMQ's CLI tools has that letter.
    const [name, inlineValue] = splitAtEquals(text.replace(/^-X(?=[A-Za-z]+$)/, '-X='))
    const isGroup = !name.startsWith('--') && lengthOf(name) > 2 && !/[-_]/.test(name.slice(1))
    if (!isGroup) return [{type: 'flag', name, inlineValue, index, isInGroup}]
    return splitGroup(name.slice(1), inlineValue).flatMap((flag) => toTokens(flag, index, true))
  }
  return argv.flatMap((text, index) => toTokens(text, index))
}

/**
 * Sorts tokens into flags with their values, positional arguments and invalid flags. `--no-name` turns a boolean flag off. A
 * command line is parsed twice: with the global flags to find the command, and then with that command's flags too.
 */
export async function parseTokens(tokens: readonly Token[], definitions: FlagDefinitions): Promise<ParsedTokens> {
  const values: ValueToken[] = []
  const options = new Map<string, boolean | string[]>()
  const invalid: InvalidFlag[] = []
  for (let position = 0; position < tokens.length; position++) {
    const token = tokens[position] as Token
    if (token.type === 'value') {
      values.push(token)
      continue
    }
    const reading = await readFlag(token, tokens[position + 1], definitions)
    if (reading.takesNext) position++
    if ('invalid' in reading) invalid.push(reading.invalid)
    else options.set(reading.name, mergeValue(definitions[reading.name], options.get(reading.name), reading.value))
  }
  return {args: values.map(({text}) => text), argIndexes: values.map(({index}) => index), options, invalid}
}

function mergeValue(
  flag: FlagDefinitions[string] | undefined,
  earlier: boolean | string[] | undefined,
  value: string | boolean,
) {
  if (typeof value === 'boolean') return value
  const keepsEarlier = flag?.type === 'option' && flag.multiple && Array.isArray(earlier)
  return keepsEarlier ? [...earlier, value] : [value]
}

async function readFlag(
  token: FlagToken,
  nextToken: Token | undefined,
  definitions: FlagDefinitions,
): Promise<FlagReading> {
  const next = nextToken?.type === 'value' && !nextToken.isLiteral ? nextToken.text : undefined
  const name = resolveFlagName(token.name, definitions)
  const flag = definitions[name ?? '']
  if (name === undefined || flag === undefined) return readNegatedOrUnknownFlag(token, next, definitions)
  return flag.type === 'boolean' ? readBooleanFlag(token, name) : readOptionFlag(token, next, name, flag)
}

function readNegatedOrUnknownFlag(
  token: FlagToken,
  next: string | undefined,
  definitions: FlagDefinitions,
): FlagReading {
  const {name: spelling, inlineValue, index} = token
  const negated = spelling.startsWith('--no-') ? resolveFlagName(`--${spelling.slice(5)}`, definitions) : undefined
  if (negated && definitions[negated]?.type === 'boolean' && inlineValue === undefined)
    return {name: negated, value: false, takesNext: false}
  // An unknown letter consumes the value after it, an unknown long flag does not.
  const takesNext = inlineValue === undefined && lengthOf(spelling) === 2 && next !== undefined
  return {invalid: {spelling, value: (negated && inlineValue) ?? '', index}, takesNext}
}

function readBooleanFlag({name: spelling, inlineValue = 'true', index}: FlagToken, name: string): FlagReading {
  if (inlineValue === 'true' || inlineValue === 'false') return {name, value: inlineValue === 'true', takesNext: false}
  return {invalid: {spelling, value: inlineValue, index}, takesNext: false}
}

async function readOptionFlag(
  token: FlagToken,
  next: string | undefined,
  name: string,
  flag: OptionFlag<unknown>,
): Promise<FlagReading> {
  const {name: spelling, inlineValue, index} = token
  const value = inlineValue ?? next
  const takesNext = inlineValue === undefined && next !== undefined
  const reason = value === undefined ? undefined : await findValueProblem(flag, value)
  if (value !== undefined && reason === undefined) return {name, value, takesNext}
  // In `--watch messages`, the word that the flag rejects is an argument.
  if ('isValueOptional' in flag && inlineValue === undefined) return {name, value: '', takesNext: false}
  return {invalid: {spelling, value: value ?? '', index, ...(reason && {reason})}, takesNext}
}

/** Returns the name of a flag from its spelling, such as `--vhost` or `-p`. */
export const resolveFlagName = (spelling: string, definitions: FlagDefinitions): string | undefined =>
  getNamesBySpelling(definitions).get(spelling)

const namesCache = new WeakMap<FlagDefinitions, Map<string, string>>()

function getNamesBySpelling(definitions: FlagDefinitions): Map<string, string> {
  const cached = namesCache.get(definitions)
  if (cached) return cached
  const names = new Map([['-?', 'help']])
  namesCache.set(definitions, names)
  for (const [name, flag] of Object.entries(definitions)) {
    for (const long of [name, ...(flag.aliases ?? [])]) names.set(`--${long}`, name)
    const letterAliases = flag.aliases?.filter((alias) => alias.length === 1) ?? []
    for (const char of [flag.char ?? [], flag.charAliases ?? [], letterAliases].flat()) names.set(`-${char}`, name)
  }
  return names
}

function splitAtEquals(text: string): [spelling: string, inlineValue: string | undefined] {
  const index = text.indexOf('=')
  return index === -1 ? [text, undefined] : [text.slice(0, index), text.slice(index + 1)]
}

/** Returns the length of a text in code points, not UTF-16 code units. */
const lengthOf = (text: string) => [...text].length

/** Splits a group of short flags: `qs` becomes `-q -s`, and `qt5` becomes `-q -t=5`. */
function splitGroup(group: string, inline: string | undefined): string[] {
  const digits = group.search(/\d/)
  const letters = [...(digits === -1 ? group : group.slice(0, digits))].map((letter) => `-${letter}`)
  const value = digits === -1 ? inline : group.slice(digits)
  return value === undefined ? letters : [...letters.slice(0, -1), `${letters.at(-1)}=${value}`]
}

/** Runs ahead of oclif's parser, so that a bad value is listed among the invalid flags, as in rabbitmqctl. */
async function findValueProblem(flag: OptionFlag<unknown>, value: string): Promise<string | undefined> {
  // oclif splits the value before it calls `parse`.
  if (flag.delimiter) return undefined
  try {
    await flag.parse(value, undefined as never, flag)
    return undefined
  } catch (error) {
    // A `parse` that uses its second parameter, the command, fails with a TypeError here.
    return error instanceof TypeError ? undefined : (error as Error).message
  }
}
