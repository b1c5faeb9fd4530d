import {groupBy} from '../../../lib/collections.ts'
import {atom, binaryTerm, type Row} from '../../../lib/erlang/term.ts'
import {exitCodes, ToolError, toExitName} from '../../../lib/errors.ts'
import {posixJoin} from '../../../lib/shell_quote.ts'
import {foldFor, type Io} from '../../../output/io.ts'
import {type BatchJob, jobOutcomes} from './jobs.ts'

/** The result of a command as a row. A command that did not run has no exit code. */
export const toJobRow = ({line, redactedArgv: labels, reportedExitCode, capture}: BatchJob): Row => [
  ['line', line],
  ['command', posixJoin(labels)],
  ['exit_code', reportedExitCode ?? atom('nil')],
  ['stdout', binaryTerm(capture.bytes)],
  ['stderr', capture.stderr],
]

/** Prints the captured output of a batch's commands in the order of their lines, even if they finish in another order. */
export class BatchPrinter {
  #next = 0
  #isDue = false
  #out: Buffer[] = []
  /** The first line that has failed with each error output. */
  readonly #firstFailures = new Map<string, number>()
  readonly jobs: readonly BatchJob[]
  readonly io: Io
  /** Whether to omit the confirmations of successful changes, such as `Adding vhost "orders" ...`. */
  readonly isBrief: boolean

  constructor(jobs: readonly BatchJob[], io: Io, isBrief = false) {
    this.jobs = jobs
    this.io = io
    this.isBrief = isBrief
  }

  /** Schedules a flush, which combines the output of several commands in one write. */
  flushSoon(): void {
    if (this.#isDue) return
    this.#isDue = true
    setImmediate(() => this.#flushFinished())
  }

  #flushFinished(): void {
    this.#isDue = false
    for (let job = this.jobs[this.#next]; job?.exitCode !== undefined; job = this.jobs[++this.#next]) this.#print(job)
    this.#writeOut()
  }

  /** Prints all pending output, including that of interrupted lines. Call it when the batch ends. */
  flushAll(): void {
    for (const job of this.jobs.slice(this.#next)) this.#print(job)
    this.#next = this.jobs.length
    this.#writeOut()
  }

  #print(job: BatchJob): void {
    const {line, capture, exitCode, isChange, outcome} = job
    if (!this.isBrief || !isChange || outcome !== 'done') this.#out.push(capture.bytes)
    const hasError = outcome === 'failed' && capture.stderr !== ''
    const first = hasError ? this.#firstFailures.getOrInsertComputed(capture.stderr, () => line) : line
    if (capture.stderr && first === line) this.#writeError(foldFor(this.io.stderr, capture.stderr))
    const cause = first === line ? '' : ` and the error of line ${first}`
    if (outcome === 'failed')
      this.#writeError(`Line ${line} failed with code ${exitCode}${cause}: ${posixJoin(job.redactedArgv)}\n`)
  }

  /** Writes to stderr after flushing stdout, in case both streams go to the same terminal. */
  #writeError(text: string): void {
    this.#writeOut()
    this.io.writeRedacted(this.io.stderr, text)
  }

  #writeOut(): void {
    this.io.printBytes(Buffer.concat(this.#out))
    this.#out = []
  }
}

/** Returns the error that lists the lines by outcome, unless all succeeded. `cause` says why the batch ended early. */
export function summarizeFailures(jobs: readonly BatchJob[], cause?: string): ToolError | undefined {
  if (jobs.every(({outcome}) => outcome === 'done')) return undefined
  const groups = groupBy(jobs, ({outcome}) => outcome)
  const parts = jobOutcomes.flatMap((outcome) => {
    const group = groups.get(outcome)
    return group ? `${outcome}: ${formatLineRanges(group)}` : []
  })
  const first = groups.get('failed')?.[0]
  const exit = groups.has('done') || !first ? 'partial' : toExitName(first.exitCode ?? exitCodes.software)
  return new ToolError(`${cause ?? 'not all commands succeeded'}; ${parts.join('; ')}.`, exit)
}

/** Formats the line numbers of jobs, such as `lines 1 to 4, 7`. */
function formatLineRanges(jobs: readonly BatchJob[]): string {
  const ranges: [from: number, to: number][] = []
  for (const {line: number} of jobs) {
    const last = ranges.at(-1)
    if (last && number === last[1] + 1) last[1] = number
    else ranges.push([number, number])
  }
  const labels = ranges.slice(0, 20).map(([from, to]) => (from === to ? `${from}` : `${from} to ${to}`))
  if (ranges.length > labels.length) labels.push('…')
  return `${jobs.length === 1 ? 'line' : 'lines'} ${labels.join(', ')}`
}
