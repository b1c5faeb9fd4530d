import {isFlag} from '../../lib/redact.ts'
import type {Context} from '../../output/context.ts'
import {escapeLineForTerminal} from '../../output/terminal.ts'
import {listPageNames} from '../parser/doc_pages.ts'
import {findCommand} from '../parser/find_command.ts'
import {getArgDefinitions, getCompatibleFlagDefinitions, getFlagDefinitions, globalFlags} from '../parser/flags.ts'
import {type Invocation, type Program, parseCommandLine} from '../parser/invocation.ts'
import {listCommands} from '../parser/manifest.ts'
import {type FlagDefinitions, type Options, parseTokens, resolveFlagName} from '../parser/tokenize.ts'
import {describeTopic} from '../parser/tools.ts'
import {parseGlobalFlags} from '../parser/values.ts'
import {type CompletionScope, type Completions, completeValue} from './values.ts'

/** Completes the last of `tokens`, the words up to the cursor. @throws ToolError for invalid settings */
export async function findCandidates(context: Context, program: Program, tokens: string[]): Promise<Completions> {
  const {tool} = program
  const precedingTokens = tokens.slice(0, -1)
  const prefix = tokens.at(-1) ?? ''
  const commandLine = await parseCommandLine(precedingTokens)
  const invocation = await findCommand(context, commandLine, program)
  const Class = invocation.command?.Class
  if (Class?.wrapsCommand || invocation.command?.id === 'help') {
    const inner = await findCandidates(context, program, tokens.toSpliced(commandLine.argIndexes[0] ?? 0, 1))
    const hasPages = !tool.isCompatibilityMode && invocation.topic === '' && precedingTokens.at(-1) === 'help'
    const names = hasPages ? listPageNames(invocation) : []
    const pages = names.filter((page) => page.startsWith(prefix)).map((value) => ({value}))
    return {...inner, candidates: [...inner.candidates, ...pages]}
  }
  const flagDefinitions = !Class
    ? globalFlags
    : tool.isCompatibilityMode
      ? getCompatibleFlagDefinitions(Class)
      : getFlagDefinitions(Class)
  const scanned = await parseTokens(invocation.tokens, flagDefinitions)
  const flags = await parseGlobalFlags(scanned.options)
  const scope = {id: invocation.command?.id ?? '', Class, flags, context, flagDefinitions, scanned}
  const completions = await completeAtCursor(invocation, scope, precedingTokens, prefix)
  const candidates = completions.candidates.filter(
    ({value}) => value !== '' && value.startsWith(prefix) && escapeLineForTerminal(value) === value,
  )
  return {...completions, candidates}
}

interface Scope extends CompletionScope {
  flagDefinitions: FlagDefinitions
  scanned: {args: readonly string[]; options: Options}
}

async function completeAtCursor(
  invocation: Invocation,
  scope: Scope,
  precedingTokens: string[],
  prefix: string,
): Promise<Completions> {
  const {Class, flagDefinitions, scanned} = scope
  const isAfterDoubleDash = precedingTokens.includes('--')
  const previousToken = precedingTokens.at(-1) ?? ''
  const pendingFlag =
    !isAfterDoubleDash && isFlag(previousToken) ? resolveFlagName(previousToken, flagDefinitions) : undefined
  if (pendingFlag !== undefined && flagDefinitions[pendingFlag]?.type === 'option')
    return omitFlagLikeValues(await completeFlagValue(pendingFlag, prefix, scope))
  if (!isAfterDoubleDash && prefix.startsWith('-')) return completeFlag(prefix, scope)
  if (!Class) return completeCommand(invocation)
  const args = Object.entries(getArgDefinitions(Class, scanned.options))
  const variadicArg = args.find(([, {multiple}]) => multiple)
  const [name] = args[scanned.args.length - invocation.nameIndexes.length] ?? variadicArg ?? []
  if (name === undefined) return prefix === '' && !isAfterDoubleDash ? completeFlag(prefix, scope) : {candidates: []}
  const completions = await completeValue({...scope, name, isArgument: true, prefix})
  return isAfterDoubleDash ? completions : omitFlagLikeValues(completions)
}

function completeFlagValue(name: string, prefix: string, scope: Scope): Promise<Completions> {
  return completeValue({...scope, name, isArgument: false, prefix})
}

const omitFlagLikeValues = (completions: Completions): Completions => ({
  ...completions,
  candidates: completions.candidates.filter(({value}) => !isFlag(value)),
})

function completeCommand({manifest, tool, topic, name}: Invocation): Completions {
  if (name !== '') return {candidates: []}
  const commands = [...listCommands(manifest, topic).values()].map(({name, entry}) => ({
    value: name,
    summary: entry.summary,
  }))
  const topics = topic === tool.topic ? tool.subtopics.map((value) => ({value, summary: describeTopic(value)})) : []
  return {candidates: [...commands, ...topics]}
}

async function completeFlag(prefix: string, scope: Scope): Promise<Completions> {
  const {flagDefinitions, scanned} = scope
  const equalsIndex = prefix.indexOf('=')
  if (equalsIndex !== -1) {
    const flagPrefix = prefix.slice(0, equalsIndex + 1)
    const name = resolveFlagName(prefix.slice(0, equalsIndex), flagDefinitions)
    if (name === undefined || flagDefinitions[name]?.type !== 'option') return {candidates: []}
    const completions = await completeFlagValue(name, prefix.slice(equalsIndex + 1), scope)
    const candidates = completions.candidates.map(({value, summary}) => ({value: `${flagPrefix}${value}`, summary}))
    return {...completions, candidates}
  }
  const availableFlags = Object.entries(flagDefinitions).filter(
    ([name, flag]) => !flag.hidden && (('multiple' in flag && flag.multiple) || !scanned.options.has(name)),
  )
  return {candidates: availableFlags.map(([name, {summary}]) => ({value: `--${name}`, summary}))}
}
