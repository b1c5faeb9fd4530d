import type {FlagInput, OptionFlag} from '@oclif/core/interfaces'
import {isFlag} from '../../lib/redact.js'

/** Flag definitions by name, in oclif's format. */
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
  /** Whether it follows `--`, so that it cannot be the value of a flag. */
  isLiteral: boolean
}

interface FlagToken {
  type: 'flag'
  /** As it was typed, such as `--vhost` or `-p`. */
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
  /** The last value of a repeated flag wins, unless the flag takes multiple values. */
  options: Options
  /** The invalid flags in the order typed, with their positions in argv. A missing value is empty. */
  invalid: {spelling: string; value: string; index: number}[]
}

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
 * Assigns values to flags, and keeps the others as arguments. `--no-name` turns a boolean flag off.
 *
 * That is done twice for a command line, because the global flags are needed to find the command, which defines the others.
 */
export async function parseTokens(tokens: readonly Token[], definitions: FlagDefinitions): Promise<ParsedTokens> {
  const values: ValueToken[] = []
  const options = new Map<string, boolean | string[]>()
  const invalid: ParsedTokens['invalid'] = []
  const names = getNamesBySpelling(definitions)

  /** @returns whether the flag has consumed the value after it */
  const parseFlag = async ({name: spelling, inlineValue, index}: FlagToken, next: string | undefined) => {
    const name = names.get(spelling)
    const flag = definitions[name ?? '']
    if (name === undefined || flag === undefined) {
      const negated = spelling.startsWith('--no-') ? names.get(`--${spelling.slice(5)}`) : undefined
      if (negated && definitions[negated]?.type === 'boolean' && inlineValue === undefined) options.set(negated, false)
      else invalid.push({spelling, value: (negated && inlineValue) ?? '', index})
      // An unknown letter consumes the value after it, an unknown long flag does not.
      return inlineValue === undefined && lengthOf(spelling) === 2 && next !== undefined
    }
    if (flag.type === 'boolean') {
      if (inlineValue === undefined || inlineValue === 'true') options.set(name, true)
      else if (inlineValue === 'false') options.set(name, false)
      else invalid.push({spelling, value: inlineValue, index})
      return false
    }
    const implicitValue = getImplicitValue(flag)
    const takesNext =
      inlineValue === undefined && next !== undefined && (implicitValue === undefined || (await accepts(flag, next)))
    const value = inlineValue ?? (takesNext ? next : implicitValue)
    if (value === undefined || !(await accepts(flag, value))) invalid.push({spelling, value: value ?? '', index})
    else options.set(name, [...((flag.multiple && (options.get(name) as string[])) || []), value])
    return takesNext
  }

  for (let position = 0; position < tokens.length; position++) {
    const [token, next] = [tokens[position] as Token, tokens[position + 1]]
    if (token.type === 'value') values.push(token)
    else if (await parseFlag(token, next?.type === 'value' && !next.isLiteral ? next.text : undefined)) position++
  }
  const args = values.map(({text}) => text)
  return {args, argIndexes: values.map(({index}) => index), options, invalid}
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
    for (const char of [flag.char ?? [], flag.charAliases ?? []].flat()) names.set(`-${char}`, name)
  }
  return names
}

function splitAtEquals(text: string): [spelling: string, inlineValue: string | undefined] {
  const index = text.indexOf('=')
  return index === -1 ? [text, undefined] : [text.slice(0, index), text.slice(index + 1)]
}

/** A flag whose help shows `[<value>]` may be given without one. */
const getImplicitValue = ({helpValue}: OptionFlag<unknown>): string | undefined =>
  typeof helpValue === 'string' && /^\[[^\]]*\]$/.test(helpValue) ? '' : undefined

/** In code points, not UTF-16 code units. */
const lengthOf = (text: string) => [...text].length

/** `qs` is `-q -s`, `qt5` is `-q -t=5`. */
function splitGroup(group: string, inline: string | undefined): string[] {
  const digits = group.search(/\d/)
  const letters = [...(digits === -1 ? group : group.slice(0, digits))].map((letter) => `-${letter}`)
  const value = digits === -1 ? inline : group.slice(digits)
  return value === undefined ? letters : [...letters.slice(0, -1), `${letters.at(-1)}=${value}`]
}

/** rabbitmqctl lists a value of the wrong type among the invalid flags, so it is tried before there is a command object. */
async function accepts(flag: OptionFlag<unknown>, value: string): Promise<boolean> {
  try {
    await flag.parse(value, {} as Parameters<typeof flag.parse>[1], flag)
    return true
  } catch {
    return false
  }
}
