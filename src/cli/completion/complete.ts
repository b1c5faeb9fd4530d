import {Readable} from 'node:stream'

import {exitCodes} from '../../lib/errors.js'
import {maxOf} from '../../lib/numbers.js'
import type {Context} from '../../output/context.js'
import {Io} from '../../output/io.js'
import {measureWidth} from '../../output/width.js'
import type {Program} from '../parser/invocation.js'
import {findCandidates} from './candidates.js'
import type {Candidate, Offer} from './offer.js'
import {quoteFor, readLine} from './shell_line.js'

/** What the shell does with the answers, as in the protocol of cobra, a library of many Go programs. */
const noSpace = 2
const noFiles = 4

const nothing: Offer = {candidates: []}

/**
 * Tells a shell what can follow on a command line: one answer per line, and last `:` with a number for the shell. It prints
 * no errors, asks for no password and runs no commands.
 *
 * @param words the words after the program's name; the last one is to be completed. If bash asks, they are in `COMP_LINE`,
 * and the only word is the text that bash will replace.
 */
export async function answerShell(context: Context, program: Program, words: readonly string[]): Promise<number> {
  const {io, env} = context
  // Nothing may appear beside what the user is typing.
  const discard = {...io.stderr, isTTY: false, write: () => {}}
  const silent = {...context, io: new Io({stdin: Readable.from([]), stdout: discard, stderr: discard}, io.options)}
  const find = (words: readonly string[]) => findCandidates(silent, program, words).catch(() => nothing)
  const {lines, offer} = await (env.COMP_LINE === undefined ? answerWords : answerBash)(words, find, env)
  const directive = (offer.isOpen ? noSpace : 0) + (offer.isFile ? 0 : noFiles)
  io.stdout.write([...lines, `:${directive}\n`].join('\n'))
  return exitCodes.success
}

type Find = (words: readonly string[]) => Promise<Offer>

async function answerWords(words: readonly string[], find: Find) {
  const offer = await find(words.length > 0 ? words : [''])
  const lines = offer.candidates.map(({value, summary}) => (summary ? `${value}\t${summary}` : value))
  return {lines, offer}
}

/** bash prints answers as they are, and replaces only a part of the word. */
async function answerBash([replaced = '']: readonly string[], find: Find, env: NodeJS.ProcessEnv) {
  const line = [...(env.COMP_LINE ?? '')].slice(0, Number(env.COMP_POINT ?? Number.POSITIVE_INFINITY))
  const {words, isRedirected} = readLine(line.join(''))
  const offer = isRedirected ? {...nothing, isFile: true} : await find(words.slice(1))
  const kept = readLine(line.slice(0, line.length - [...replaced].length).join(''))
  const start = kept.words.at(-1)?.length ?? 0
  const answers = offer.candidates.map(({value, summary}) => ({
    value: quoteFor(kept.quote, value.slice(start)),
    summary,
  }))
  // With 63, which is `?`, bash only shows the answers and inserts none.
  const isShown = env.COMP_TYPE === '63' && answers.length > 1
  return {lines: isShown ? describe(answers, Number(env.COLUMNS) || 80) : answers.map(({value}) => value), offer}
}

/** Writes the summaries beside the values, as far as there is room for them. */
function describe(answers: readonly Candidate[], columns: number): string[] {
  const width = maxOf(answers.map(({value}) => measureWidth(value)))
  return answers.map(({value, summary}) => {
    const room = columns - width - 5
    if (!summary || room < 10) return value
    const text = summary.length > room ? `${summary.slice(0, room - 3)}...` : summary
    return `${value}${' '.repeat(width - measureWidth(value))}  (${text})`
  })
}
