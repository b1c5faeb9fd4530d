import {ConfigError} from '../../lib/errors.js'
import {assertTrusted} from '../../lib/file_owners.js'
import {readTextFileSync} from '../../output/input.js'
import type {Io} from '../../output/io.js'
import {optionsOf} from './flags.js'
import type {CommandLine, Invocation} from './invocation.js'
import {parseCommandLine} from './invocation.js'
import {lookUp} from './manifest.js'
import {parseTokens, type Switches, tokenize} from './tokenize.js'

/**
 * Puts the meaning of a user's alias in its place, as rabbitmqctl does: only where no command has the name, and not within
 * another alias. Options before the alias win over those in it, and words after it follow its own.
 *
 * @param invocation names no command
 * @param file holds one `name = words` on a line; the last line with a name counts
 * @returns nothing if there is no such alias, or its first word is no command
 * @throws ConfigError (78) if a quote is not closed, if the alias contains --yes or --allow-data-loss, or if it names a
 * program and others may write the file
 */
export async function expandAlias(
  io: Io,
  {argIndexes}: CommandLine,
  invocation: Invocation,
  file: string,
): Promise<Invocation | undefined> {
  const {manifest, tool, typed, name, nameLength} = invocation
  const text = readAliases(io, file)[name]
  if (text === undefined) return undefined
  const meaning = split(text)
  if (!meaning) throw new ConfigError(`The alias ${name} in ${file} has a quote that is not closed.`)
  const consent = meaning.map((word) => /^--(?:yes|allow[-_]data[-_]loss)(?==|$)/.exec(word)?.[0]).find(Boolean)
  if (consent)
    throw new ConfigError(`The alias ${name} in ${file} contains ${consent}, which must be on the command line.`)
  if (meaning.some((word) => /^--via(?:=|$)/.test(word)))
    await assertTrusted(file, `The program of the alias ${name} is not run`)
  const topic = invocation.topic === tool.topic ? [] : [invocation.topic]
  const {rest: _, ...named} = lookUp(manifest, tool, [...topic, ...meaning.slice(0, 1)])
  if (!named.command) return undefined

  const at = argIndexes[topic.length] ?? typed.length
  const before = typed.slice(0, at).filter((word, index) => word !== topic[0] || typed.indexOf(word) !== index)
  const after = [...meaning, ...typed.slice(at + 1)]
  const end = after.includes('--') ? after.indexOf('--') : after.length
  const words = [...topic, ...after.slice(0, end), ...before, ...after.slice(end)]
  const {tokens, args, options} = await parseCommandLine(words)
  const inAlias = await parseTokens(tokenize(meaning), optionsOf({flags: named.command.entry.flags as Switches}))
  return {
    ...invocation,
    ...named,
    words,
    tokens,
    aliasArguments: inAlias.args.length - 1,
    args: args.slice(nameLength),
    options,
  }
}

/** The text of each alias by its name; none if the file cannot be read. */
function readAliases(io: Io, file: string): Record<string, string> {
  let text = ''
  try {
    text = readTextFileSync(file)
  } catch (error) {
    io.error(`Error reading aliases file ${file}: ${`${(error as NodeJS.ErrnoException).code}`.toLowerCase()}`)
  }
  const entries = text.split(/\r?\n/).flatMap((line): [string, string][] => {
    const at = line.indexOf('=')
    return at === -1 ? [] : [[line.slice(0, at).trim(), line.slice(at + 1)]]
  })
  return Object.assign(Object.create(null), Object.fromEntries(entries))
}

/**
 * Splits a text at spaces as Elixir's OptionParser does: words may stand in quotes of both kinds, a backslash escapes a
 * quote or a space (in quotes only the quote), and an empty word at the end is dropped.
 *
 * @returns nothing if a quote is not closed
 */
export function split(text: string): string[] | undefined {
  const words: string[] = []
  let word = ''
  let quote = ''
  for (let rest = text.replace(/^ +/, ''); rest !== ''; ) {
    const escaped = /^\\(["' ])/.exec(rest)?.[1]
    const [character = ''] = rest
    rest = rest.slice(escaped !== undefined && (quote === '' || escaped === quote) ? 2 : character.length)
    if (escaped !== undefined && (quote === '' || escaped === quote)) word += escaped
    else if (character === quote) quote = ''
    else if (quote === '' && (character === '"' || character === "'")) quote = character
    else if (quote === '' && character === ' ') {
      words.push(word)
      word = ''
      rest = rest.trimStart()
    } else word += character
  }
  if (quote !== '') return undefined
  return word === '' ? words : [...words, word]
}
