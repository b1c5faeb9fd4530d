import {isFlag} from '../../lib/redact.js'
import type {Context} from '../../output/context.js'
import {escapeLineForTerminal} from '../../output/terminal.js'
import {findCommand} from '../parser/find_command.js'
import {getArgDefinitions, getCompatibleFlagDefinitions, getFlagDefinitions, globalFlags} from '../parser/flags.js'
import type {Invocation, Program} from '../parser/invocation.js'
import {parseCommandLine} from '../parser/invocation.js'
import {type CommandClass, loadCommand} from '../parser/load.js'
import {listCommands} from '../parser/manifest.js'
import {type FlagDefinitions, parseTokens, resolveFlagName} from '../parser/tokenize.js'
import {describeTopic} from '../parser/tools.js'
import {parseValues} from '../parser/values.js'
import type {Completions} from './completions.js'
import {type CompletionScope, completeValue} from './values.js'

/**
 * Finds the completions for the last token.
 *
 * @throws ToolError for invalid settings
 */
export async function findCandidates(
  context: Context,
  program: Program,
  tokens: readonly string[],
): Promise<Completions> {
  const {tool, manifest} = program
  const precedingTokens = tokens.slice(0, -1)
  const prefix = tokens.at(-1) ?? ''
  const commandLine = await parseCommandLine(precedingTokens)
  const invocation = await findCommand(context, commandLine, program)
  const Class = invocation.command && (await loadCommand(manifest, invocation.command.id))
  if (Class?.wrapsCommand || invocation.command?.id === 'help')
    return findCandidates(context, program, tokens.toSpliced(commandLine.argIndexes[0] ?? 0, 1))
  const flagDefinitions = !Class
    ? globalFlags
    : tool.isCompatibilityMode
      ? getCompatibleFlagDefinitions(Class)
      : getFlagDefinitions(Class)
  const completions = await completeAtCursor({invocation, Class, flagDefinitions, precedingTokens, prefix, context})
  const candidates = completions.candidates.filter(
    ({value}) => value !== '' && value.startsWith(prefix) && escapeLineForTerminal(value) === value,
  )
  return {...completions, candidates}
}

interface CursorPosition {
  invocation: Invocation
  Class: CommandClass | undefined
  flagDefinitions: FlagDefinitions
  precedingTokens: readonly string[]
  prefix: string
  context: Context
}

async function completeAtCursor({
  invocation,
  Class,
  flagDefinitions,
  precedingTokens,
  prefix,
  context,
}: CursorPosition): Promise<Completions> {
  const scanned = await parseTokens(invocation.tokens, flagDefinitions)
  const {flags} = await parseValues({args: [], options: scanned.options}, {args: {}, flags: flagDefinitions})
  const scope = {id: invocation.command?.id ?? '', Class, flags, context}
  const isAfterDoubleDash = precedingTokens.includes('--')
  const previousToken = precedingTokens.at(-1) ?? ''
  const pendingFlag =
    !isAfterDoubleDash && isFlag(previousToken) ? resolveFlagName(previousToken, flagDefinitions) : undefined
  if (pendingFlag !== undefined && flagDefinitions[pendingFlag]?.type === 'option')
    return omitFlagLikeValues(await completeFlagValue(pendingFlag, flagDefinitions, scope, prefix))
  if (!isAfterDoubleDash && prefix.startsWith('-')) return completeFlag(prefix, flagDefinitions, scanned.options, scope)
  if (!Class) return completeCommand(invocation)
  const name = findArgumentName(getArgDefinitions(Class, scanned.options), scanned.args.length - invocation.nameLength)
  if (name === undefined)
    return prefix === '' && !isAfterDoubleDash
      ? completeFlag(prefix, flagDefinitions, scanned.options, scope)
      : {candidates: []}
  const completions = await completeValue({...scope, name, placeholder: name, isArgument: true, prefix})
  return isAfterDoubleDash ? completions : omitFlagLikeValues(completions)
}

/** Returns the name of the argument at an index. The last argument may be variadic. */
function findArgumentName(args: CommandClass['args'], index: number): string | undefined {
  const names = Object.keys(args)
  const lastName = names.at(-1)
  return names[index] ?? (lastName !== undefined && args[lastName]?.multiple ? lastName : undefined)
}

const completeFlagValue = (
  name: string,
  flagDefinitions: FlagDefinitions,
  scope: CompletionScope,
  prefix: string,
): Promise<Completions> => {
  const placeholder = /^<(.*)>$/.exec((flagDefinitions[name] as {helpValue?: string}).helpValue ?? '')?.[1] ?? ''
  return completeValue({...scope, name, placeholder, isArgument: false, prefix})
}

/** A value that begins with a dash would be parsed as a flag. */
const omitFlagLikeValues = (completions: Completions): Completions => ({
  ...completions,
  candidates: completions.candidates.filter(({value}) => !isFlag(value)),
})

function completeCommand({manifest, tool, topic, name}: Invocation): Completions {
  if (name !== '') return {candidates: []}
  const commands = [...listCommands(manifest, topic).values()].map(({name: value, entry: {summary}}) => ({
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

/** Completes a flag name, or its value after `=`. */
async function completeFlag(
  prefix: string,
  flagDefinitions: FlagDefinitions,
  usedFlags: ReadonlyMap<string, unknown>,
  scope: CompletionScope,
): Promise<Completions> {
  const equalsIndex = prefix.indexOf('=')
  if (equalsIndex !== -1) {
    const flagPrefix = prefix.slice(0, equalsIndex + 1)
    const name = resolveFlagName(prefix.slice(0, equalsIndex), flagDefinitions)
    if (name === undefined || flagDefinitions[name]?.type !== 'option') return {candidates: []}
    const {candidates, ...completions} = await completeFlagValue(
      name,
      flagDefinitions,
      scope,
      prefix.slice(equalsIndex + 1),
    )
    return {
      ...completions,
      candidates: candidates.map(({value, summary}) => ({value: `${flagPrefix}${value}`, summary})),
    }
  }
  const availableFlags = Object.entries(flagDefinitions).filter(
    ([name, flag]) => !flag.hidden && (('multiple' in flag && flag.multiple) || !usedFlags.has(name)),
  )
  return {candidates: availableFlags.map(([name, {summary}]) => ({value: `--${name}`, summary}))}
}
