import type {FlagInput, OptionFlag} from '@oclif/core/interfaces'
import {isOption} from '../../lib/redact.js'

/** Definitions of options by their names, as oclif has them. */
export type Switches = FlagInput

/** The options that were given, by name: each value of one that takes values, and whether a switch is on. */
export type Options = ReadonlyMap<string, boolean | readonly string[]>

/** The words of a command line, told apart. */
export interface Words {
  /** The words that are neither options nor their values. */
  args: string[]
  /** Of an option that was given again, only the last value counts, unless it may be repeated. */
  options: Options
  /** The options that do not fit, in the order typed, each with the value that came with it. */
  invalid: Array<[option: string, value: string]>
}

type Word = string | undefined

/**
 * Reads a command line as rabbitmqctl reads it, which is by the strict rules of Elixir's OptionParser: `--name value`,
 * `--name=value`, `-n value`, `-n=value`, `-qs`, `-t5`, `--no-name` for switches, `--` to end the options. Negative
 * numbers and `-` are words; no other word that begins with a dash is taken for a value, unless it follows `=`.
 */
export async function scan(argv: readonly string[], switches: Switches): Promise<Words> {
  const args: string[] = []
  const options = new Map<string, boolean | string[]>()
  const invalid: Words['invalid'] = []
  const names = namesOf(switches)
  const rest = [...argv]

  const take = async (typed: string, inline: Word): Promise<void> => {
    const name = names.get(typed)
    const flag = switches[name ?? '']
    const positive = typed.startsWith('--no-') ? names.get(`--${typed.slice(5)}`) : undefined
    if (name === undefined || flag === undefined) {
      if (positive && switches[positive]?.type === 'boolean' && inline === undefined) options.set(positive, false)
      else invalid.push([typed, (positive && inline) ?? ''])
      // An unknown letter swallows the word after it, an unknown long option does not.
      if (inline === undefined && lengthOf(typed) === 2 && isValue(rest[0])) rest.shift()
    } else if (flag.type === 'boolean') {
      if (inline === undefined || inline === 'true') options.set(name, true)
      else if (inline === 'false') options.set(name, false)
      else invalid.push([typed, inline])
    } else {
      const bare = valueOfBare(flag)
      const isNext = isValue(rest[0]) && (bare === undefined || (await accepts(flag, rest[0])))
      const value = inline ?? (isNext ? rest.shift() : bare)
      if (value === undefined || !(await accepts(flag, value))) invalid.push([typed, value ?? ''])
      else options.set(name, [...((flag.multiple && (options.get(name) as string[])) || []), value])
    }
  }

  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') {
      args.push(...rest.splice(0))
    } else if (isValue(word)) {
      args.push(word)
    } else {
      const [typed, inline] = splitAtEquals(word)
      const isCluster = !typed.startsWith('--') && lengthOf(typed) > 2 && !/[-_]/.test(typed.slice(1))
      if (isCluster) rest.unshift(...spread(typed.slice(1), inline))
      else await take(typed, inline)
    }
  }
  return {args, options, invalid}
}

/** Where an argument stands among the words, options included. */
export async function indexOfArgument(words: readonly string[], index: number, switches: Switches): Promise<number> {
  for (const at of words.keys()) if ((await scan(words.slice(0, at + 1), switches)).args.length > index) return at
  return words.length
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

function splitAtEquals(word: string): [typed: string, inline: Word] {
  const at = word.indexOf('=')
  return at === -1 ? [word, undefined] : [word.slice(0, at), word.slice(at + 1)]
}

/** An option whose help shows `[<value>]` may be given without one. */
const valueOfBare = ({helpValue}: OptionFlag<unknown>): Word =>
  typeof helpValue === 'string' && helpValue.startsWith('[') ? '' : undefined

const isValue = (word: Word): word is string => word !== undefined && !isOption(word)

/** In characters: a letter may be one that JavaScript counts as two. */
const lengthOf = (word: string) => [...word].length

/** `qs` is `-q -s`, `qt5` is `-q -t=5`. */
function spread(cluster: string, inline: Word): string[] {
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
