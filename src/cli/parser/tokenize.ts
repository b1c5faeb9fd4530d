import type {FlagInput, OptionFlag} from '@oclif/core/interfaces'
import {isFlag} from '../../lib/redact.js'

/** Definitions of options by their names, as oclif has them. */
export type Switches = FlagInput

/** The options that were given, by name: each value of one that takes values, and whether a switch is on. */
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

export interface FlagToken {
  type: 'flag'
  /** As it was typed, such as `--vhost` or `-p`. */
  name: string
  /** The text after `=`. */
  inlineValue: string | undefined
  isInGroup: boolean
}

/** The tokens of a command line, matched against the definitions of flags. */
export interface Words {
  /** The values that belong to no flag. */
  args: string[]
  /** The position of each of `args` in argv. */
  argIndexes: number[]
  /** Of a flag that was given again, only the last value counts, unless it may be repeated. */
  options: Options
  /** The flags that do not fit, in the order typed, each with the value that came with it. */
  invalid: Array<[option: string, value: string]>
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
    const [name, inlineValue] = splitAtEquals(text)
    const isGroup = !name.startsWith('--') && lengthOf(name) > 2 && !/[-_]/.test(name.slice(1))
    if (!isGroup) return [{type: 'flag', name, inlineValue, isInGroup}]
    return splitGroup(name.slice(1), inlineValue).flatMap((flag) => toTokens(flag, index, true))
  }
  return argv.flatMap((text, index) => toTokens(text, index))
}

/**
 * Assigns values to flags, and keeps the others as arguments. `--no-name` turns a boolean flag off.
 *
 * That is done twice for a command line, because the global flags are needed to find the command, which defines the others.
 */
export async function parseTokens(tokens: readonly Token[], switches: Switches): Promise<Words> {
  const values: ValueToken[] = []
  const options = new Map<string, boolean | string[]>()
  const invalid: Words['invalid'] = []
  const names = namesOf(switches)

  /** @returns whether the flag has consumed the value after it */
  const parseFlag = async ({name: typed, inlineValue}: FlagToken, next: string | undefined): Promise<boolean> => {
    const name = names.get(typed)
    const flag = switches[name ?? '']
    if (name === undefined || flag === undefined) {
      const negated = typed.startsWith('--no-') ? names.get(`--${typed.slice(5)}`) : undefined
      if (negated && switches[negated]?.type === 'boolean' && inlineValue === undefined) options.set(negated, false)
      else invalid.push([typed, (negated && inlineValue) ?? ''])
      // An unknown letter consumes the value after it, an unknown long flag does not.
      return inlineValue === undefined && lengthOf(typed) === 2 && next !== undefined
    }
    if (flag.type === 'boolean') {
      if (inlineValue === undefined || inlineValue === 'true') options.set(name, true)
      else if (inlineValue === 'false') options.set(name, false)
      else invalid.push([typed, inlineValue])
      return false
    }
    const bare = valueOfBare(flag)
    const takesNext =
      inlineValue === undefined && next !== undefined && (bare === undefined || (await accepts(flag, next)))
    const value = inlineValue ?? (takesNext ? next : bare)
    if (value === undefined || !(await accepts(flag, value))) invalid.push([typed, value ?? ''])
    else options.set(name, [...((flag.multiple && (options.get(name) as string[])) || []), value])
    return takesNext
  }

  for (let position = 0; position < tokens.length; position++) {
    const [token, next] = [tokens[position] as Token, tokens[position + 1]]
    if (token.type === 'value') values.push(token)
    else if (await parseFlag(token, next?.type === 'value' && !next.isLiteral ? next.text : undefined)) position++
  }
  return {args: values.map(({text}) => text), argIndexes: values.map(({index}) => index), options, invalid}
}

/** Finds the name of an option as it is typed, such as `--vhost` or `-p`. */
export const optionTyped = (typed: string, switches: Switches): string | undefined => namesOf(switches).get(typed)

const known = new WeakMap<Switches, Map<string, string>>()

function namesOf(switches: Switches): Map<string, string> {
  const before = known.get(switches)
  if (before) return before
  const names = new Map([['-?', 'help']])
  known.set(switches, names)
  for (const [name, flag] of Object.entries(switches)) {
    for (const long of [name, ...(flag.aliases ?? [])]) names.set(`--${long}`, name)
    if (flag.char) names.set(`-${flag.char}`, name)
  }
  return names
}

function splitAtEquals(word: string): [typed: string, inlineValue: string | undefined] {
  const at = word.indexOf('=')
  return at === -1 ? [word, undefined] : [word.slice(0, at), word.slice(at + 1)]
}

/** An option whose help shows `[<value>]` may be given without one. */
const valueOfBare = ({helpValue}: OptionFlag<unknown>): string | undefined =>
  typeof helpValue === 'string' && helpValue.startsWith('[') ? '' : undefined

/** In characters: a letter may be one that JavaScript counts as two. */
const lengthOf = (word: string) => [...word].length

/** `qs` is `-q -s`, `qt5` is `-q -t=5`. */
function splitGroup(cluster: string, inline: string | undefined): string[] {
  const digits = cluster.search(/\d/)
  const letters = [...(digits === -1 ? cluster : cluster.slice(0, digits))].map((letter) => `-${letter}`)
  const value = digits === -1 ? inline : cluster.slice(digits)
  return value === undefined ? letters : [...letters.slice(0, -1), `${letters.at(-1)}=${value}`]
}

async function accepts(flag: OptionFlag<unknown>, value: string): Promise<boolean> {
  try {
    await flag.parse(value, {} as never, flag as never)
    return true
  } catch {
    return false
  }
}
