import {ConfigError} from '../../lib/errors.ts'
import {assertTrusted} from '../../lib/file_owners.ts'
import {readTextFileSync} from '../../output/input.ts'
import type {Io} from '../../output/io.ts'
import {getFlagDefinitions} from './flags.ts'
import {type Invocation, parseCommandLine} from './invocation.ts'
import {loadCommand, lookUpCommand} from './manifest.ts'
import {parseTokens, tokenize} from './tokenize.ts'

/**
 * Expands a user's alias as rabbitmqctl does: only if no command has the name, and not recursively. Flags before the
 * alias override those in it, and arguments after it are appended.
 *
 * @param file has one `name = command` per line; the last definition of a name wins
 * @returns `undefined` if there is no such alias, or it does not start with a command
 * @throws ConfigError (78) for an unclosed quote, --yes or --allow-data-loss, or --via if others can write to `file`
 */
export async function expandAlias(io: Io, invocation: Invocation, file: string): Promise<Invocation | undefined> {
  const {manifest, tool, rawArgv, name} = invocation
  const text = readAliases(io, file).get(name)
  if (text === undefined) return undefined
  const expansion = splitAlias(text)
  if (!expansion) throw new ConfigError(`The alias ${name} in ${file} has an unterminated quote.`)
  const [confirmation] = expansion.flatMap(
    (arg) => /^--(?:yes|allow[-_]data[-_]loss(?:[-_]for)?)(?==|$)/.exec(arg) ?? [],
  )
  if (confirmation)
    throw new ConfigError(`The alias ${name} in ${file} contains ${confirmation}, which must be on the command line.`)
  if (expansion.some((arg) => /^--via(?:=|$)/.test(arg)))
    await assertTrusted(file, `The program in alias ${name} is not run`)
  const topic = invocation.topic === tool.topic ? [] : [invocation.topic]
  const match = lookUpCommand(manifest, tool, [...topic, ...expansion.slice(0, 1)])
  if (!match.command) return undefined

  const index = invocation.nameIndexes[topic.length] ?? rawArgv.length
  const before = rawArgv.slice(0, index).filter((arg, index) => arg !== topic[0] || rawArgv.indexOf(arg) !== index)
  const after = [...expansion, ...rawArgv.slice(index + 1)]
  const end = after.includes('--') ? after.indexOf('--') : after.length
  const argv = [...topic, ...after.slice(0, end), ...before, ...after.slice(end)]
  const {tokens, args, options} = await parseCommandLine(argv)
  const command = await loadCommand(match.command)
  const definitions = getFlagDefinitions(command.Class)
  const aliasArgCount = (await parseTokens(tokenize(expansion), definitions)).args.length - 1
  const nameIndexes = topic.length > 0 ? [0, 1] : [0]
  const expanded = {argv, tokens, options, args: args.slice(nameIndexes.length)}
  return {...invocation, ...expanded, name: command.name, command, nameIndexes, aliasArgCount}
}

function readAliases(io: Io, file: string): Map<string, string> {
  let text = ''
  try {
    text = readTextFileSync(file)
  } catch (error) {
    io.errorVerbatim(`Error reading aliases file ${file}: ${`${(error as NodeJS.ErrnoException).code}`.toLowerCase()}`)
  }
  const entries = text.split(/\r?\n/).flatMap((line): [string, string][] => {
    const index = line.indexOf('=')
    return index === -1 ? [] : [[line.slice(0, index).trim(), line.slice(index + 1)]]
  })
  return new Map(entries)
}

/** Splits text as Elixir's OptionParser does. Returns `undefined` if a quote is not closed. */
export function splitAlias(text: string): string[] | undefined {
  const argv: string[] = []
  let arg = ''
  let quote = ''
  for (let rest = text.replace(/^ +/, ''); rest !== '';) {
    const {character, isEscaped, length} = readCharacter(rest, quote)
    rest = rest.slice(length)
    if (isEscaped) arg += character
    else if (character === quote) quote = ''
    else if (quote === '' && /["']/.test(character)) quote = character
    else if (quote === '' && character === ' ') {
      argv.push(arg)
      arg = ''
      rest = rest.trimStart()
    } else arg += character
  }
  if (quote !== '') return undefined
  return arg === '' ? argv : [...argv, arg]
}

function readCharacter(text: string, quote: string): {character: string; isEscaped: boolean; length: number} {
  const escaped = /^\\(["' ])/.exec(text)?.[1]
  if (escaped !== undefined && (quote === '' || escaped === quote))
    return {character: escaped, isEscaped: true, length: 2}
  const [character = ''] = text
  return {character, isEscaped: false, length: character.length}
}
