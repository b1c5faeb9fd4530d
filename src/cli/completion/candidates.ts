import {isFlag} from '../../lib/redact.js'
import type {Context} from '../../output/context.js'
import {cellForTerminal} from '../../output/terminal.js'
import {findCommand} from '../parser/find_command.js'
import {argumentsOf, globals, optionsOf, originalOptionsOf} from '../parser/flags.js'
import type {Invocation, Program} from '../parser/invocation.js'
import {parseCommandLine} from '../parser/invocation.js'
import {type CommandClass, loadCommand} from '../parser/load.js'
import {commandsOf} from '../parser/manifest.js'
import {optionTyped, parseTokens, type Switches} from '../parser/tokenize.js'
import {describeTopic} from '../parser/tools.js'
import {readValues} from '../parser/values.js'
import type {Offer} from './offer.js'
import {type Place, valuesAt} from './values.js'

/**
 * Finds what the last word can become.
 * @throws ToolError for settings that cannot be used
 */
export async function findCandidates(context: Context, program: Program, words: readonly string[]): Promise<Offer> {
  const {tool, manifest} = program
  const before = words.slice(0, -1)
  const start = words.at(-1) ?? ''
  const commandLine = await parseCommandLine(before)
  const found = await findCommand(context, commandLine, program)
  const Class = found.command && (await loadCommand(manifest, found.command.id))
  if (Class?.wrapsCommand || found.command?.id === 'help')
    return findCandidates(context, program, words.toSpliced(commandLine.argIndexes[0] ?? 0, 1))
  const options = !Class ? globals : tool.isCompatibilityMode ? originalOptionsOf(Class) : optionsOf(Class)
  const offer = await offerAt({found, Class, options, before, start, context})
  const candidates = offer.candidates.filter(
    ({value}) => value !== '' && value.startsWith(start) && cellForTerminal(value) === value,
  )
  return {...offer, candidates}
}

interface Cursor {
  found: Invocation
  Class: CommandClass | undefined
  options: Switches
  before: readonly string[]
  start: string
  context: Context
}

async function offerAt({found, Class, options, before, start, context}: Cursor): Promise<Offer> {
  const given = await parseTokens(found.tokens, options)
  const {flags} = await readValues({args: [], options: given.options}, {args: {}, flags: options})
  const place = {id: found.command?.id ?? '', Class, flags, context}
  const hasEnded = before.includes('--')
  const last = before.at(-1) ?? ''
  const open = !hasEnded && isFlag(last) ? optionTyped(last, options) : undefined
  if (open !== undefined && options[open]?.type === 'option')
    return withoutOptions(await offerValues(open, options, place, start))
  if (!hasEnded && start.startsWith('-')) return offerOptions(start, options, given.options, place)
  if (!Class) return offerCommands(found)
  const name = argumentAt(argumentsOf(Class, given.options), given.args.length - found.nameLength)
  if (name === undefined)
    return start === '' && !hasEnded ? offerOptions(start, options, given.options, place) : {candidates: []}
  const offer = await valuesAt({...place, name, kind: name, isArgument: true, start})
  return hasEnded ? offer : withoutOptions(offer)
}

/** The name of an argument; the last one may be repeated. */
function argumentAt(args: CommandClass['args'], index: number): string | undefined {
  const names = Object.keys(args)
  const last = names.at(-1)
  return names[index] ?? (last !== undefined && args[last]?.multiple ? last : undefined)
}

const offerValues = (name: string, options: Switches, place: Place, start: string): Promise<Offer> => {
  const kind = /^<(.*)>$/.exec((options[name] as {helpValue?: string}).helpValue ?? '')?.[1] ?? ''
  return valuesAt({...place, name, kind, isArgument: false, start})
}

/** A name that begins with a dash would be taken for an option. */
const withoutOptions = (offer: Offer): Offer => ({
  ...offer,
  candidates: offer.candidates.filter(({value}) => !isFlag(value)),
})

function offerCommands({manifest, tool, topic, name}: Invocation): Offer {
  if (name !== '') return {candidates: []}
  const commands = [...commandsOf(manifest, topic).values()].map(({name: value, entry: {summary}}) => ({
    value,
    summary,
  }))
  const topics = topic === tool.topic ? tool.subtopics : []
  return {
    candidates: [
      ...commands,
      ...topics.map((value) => ({
        value,
        summary: describeTopic(value),
      })),
    ],
  }
}

/** Offers options, or the values of one that stands before an `=`. */
async function offerOptions(
  start: string,
  options: Switches,
  given: ReadonlyMap<string, unknown>,
  place: Place,
): Promise<Offer> {
  const at = start.indexOf('=')
  if (at !== -1) {
    const typed = start.slice(0, at + 1)
    const name = optionTyped(start.slice(0, at), options)
    if (name === undefined || options[name]?.type !== 'option') return {candidates: []}
    const {candidates, ...offer} = await offerValues(name, options, place, start.slice(at + 1))
    return {...offer, candidates: candidates.map(({value, summary}) => ({value: `${typed}${value}`, summary}))}
  }
  const left = Object.entries(options).filter(
    ([name, flag]) => !flag.hidden && (('multiple' in flag && flag.multiple) || !given.has(name)),
  )
  return {candidates: left.map(([name, {summary}]) => ({value: `--${name}`, summary}))}
}
