import {Readable} from 'node:stream'

import {exitCodes} from '../../lib/errors.ts'
import {maxOf} from '../../lib/numbers.ts'
import type {Context} from '../../output/context.ts'
import {Io} from '../../output/io.ts'
import {measureWidth} from '../../output/width.ts'
import type {Program} from '../parser/invocation.ts'
import {findCandidates} from './candidates.ts'
import {escapeForBash, parseShellLine} from './shell_line.ts'
import type {CompletionCandidate, Completions} from './values.ts'

/** The bit that tells the shell's completion script not to append a space, as in the protocol of the Go library Cobra. */
const noSpaceDirective = 2
const noFilesDirective = 4

const noCompletions: Completions = {candidates: []}

/**
 * Prints one candidate per line, then `:` and a numeric directive for the shell. It prints no errors, never prompts for
 * a password and runs no `password_command`.
 *
 * @param tokens the arguments, of which the last is completed. bash passes them in `COMP_LINE` instead, and the only
 *   token is the text that it will replace.
 */
export async function printCompletions(context: Context, program: Program, tokens: readonly string[]): Promise<number> {
  const {io, env} = context
  // No other output may appear while the user is typing.
  const nullOutput = {...io.stderr, isTTY: false, write: () => {}}
  const silentContext = {
    ...context,
    io: new Io({stdin: Readable.from([]), stdout: nullOutput, stderr: nullOutput}, io.options),
  }
  const findCompletions = (tokens: string[]) =>
    findCandidates(silentContext, program, tokens).catch(() => noCompletions)
  const complete = env.COMP_LINE === undefined ? completeTokens : completeBashLine
  const {lines, offer} = await complete([...tokens], findCompletions, env)
  const directive = (offer.isPartial ? noSpaceDirective : 0) + (offer.allowsFiles ? 0 : noFilesDirective)
  io.stdout.write([...lines, `:${directive}\n`].join('\n'))
  return exitCodes.success
}

type FindCompletions = (tokens: string[]) => Promise<Completions>

async function completeTokens(tokens: string[], findCompletions: FindCompletions) {
  const offer = await findCompletions(tokens.length > 0 ? tokens : [''])
  const lines = offer.candidates.map(({value, summary}) => (summary ? `${value}\t${summary}` : value))
  return {lines, offer}
}

/**
 * bash replaces only the last part of a word, so the candidates are cut to match: for `--vhost=pr`, the candidate is
 * `prod`. They are also escaped, because bash inserts them verbatim.
 */
async function completeBashLine(
  [replacedText = '']: string[],
  findCompletions: FindCompletions,
  env: NodeJS.ProcessEnv,
) {
  const characters = [...(env.COMP_LINE ?? '')].slice(0, Number(env.COMP_POINT ?? Number.POSITIVE_INFINITY))
  const {tokens, isRedirected} = parseShellLine(characters.join(''))
  const offer = isRedirected ? {...noCompletions, allowsFiles: true} : await findCompletions(tokens.slice(1))
  const unchangedPart = parseShellLine(characters.slice(0, characters.length - [...replacedText].length).join(''))
  const start = unchangedPart.tokens.at(-1)?.length ?? 0
  const candidates = offer.candidates.map(({value, summary}) => ({
    value: escapeForBash(unchangedPart.quote, value.slice(start)),
    summary,
  }))
  // With `COMP_TYPE` 63 (`?`), bash only lists the candidates and inserts none.
  const isListing = env.COMP_TYPE === '63' && candidates.length > 1
  const lines = isListing
    ? formatWithSummaries(candidates, Number(env.COLUMNS) || 80)
    : candidates.map(({value}) => value)
  return {lines, offer}
}

function formatWithSummaries(candidates: readonly CompletionCandidate[], columns: number): string[] {
  const width = maxOf(candidates.map(({value}) => measureWidth(value)))
  return candidates.map(({value, summary}) => {
    const summaryWidth = columns - width - 5
    if (!summary || summaryWidth < 10) return value
    const text = summary.length > summaryWidth ? `${summary.slice(0, summaryWidth - 3)}...` : summary
    return `${value}${' '.repeat(width - measureWidth(value))}  (${text})`
  })
}
