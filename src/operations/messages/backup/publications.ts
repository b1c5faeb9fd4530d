import {clock, sleepUntil} from '../../../lib/clock.ts'
import {UnknownOutcome} from '../../../lib/errors.ts'
import {formatApproximateDuration} from '../../../lib/numbers.ts'
import {pluralize} from '../../../lib/text.ts'

/** How long to publish before estimating the time left. An earlier estimate would be mostly noise. */
const minSampleMs = 2000

/** How long an interrupted command waits for the messages in flight. */
const gracePeriodMs = 3000

const maxCatchUpMs = 100

/** Publishes messages with limited concurrency. If they come from a file, it tracks which lines have been published. */
export class Publications {
  count = 0
  /** The errors of the failed publishes. After the first error, `add` publishes nothing more. */
  readonly errors: unknown[] = []
  readonly #limit: number
  readonly #inFlight = new Set<Promise<void>>()
  /** The line numbers of the unconfirmed messages, in ascending order, and whether the broker may have each. */
  readonly #unconfirmed = new Map<number, boolean>()
  readonly #pendingLines = new Set<number>()
  #lastLine = 0
  #isInterrupted = false
  #startedAt: number | undefined
  readonly #intervalMs: number
  #dueAt: number | undefined

  /** @param rate the most messages a second, for `pace` */
  constructor(limit: number, rate = Number.POSITIVE_INFINITY) {
    this.#limit = limit
    this.#intervalMs = 1000 / rate
  }

  /** Waits until the next message is due. No burst makes up for a pause, beyond the jitter of timers and requests. */
  async pace(): Promise<void> {
    const dueAt = Math.max(this.#dueAt ?? clock.now(), clock.now() - maxCatchUpMs)
    this.#dueAt = dueAt + this.#intervalMs
    await sleepUntil(dueAt)
  }

  /** Whether `add` starts no more messages, after an error or an interruption. */
  get hasStopped(): boolean {
    return this.#isInterrupted || this.errors.length > 0
  }

  /**
   * Starts to publish a message, and waits until the number of publishes in flight is below the concurrency limit.
   *
   * @param line its line number, if it is from a file of messages
   */
  async add(line: number | undefined, publish: () => Promise<void>): Promise<void> {
    if (this.hasStopped) return
    this.#startedAt ??= clock.now()
    const publication = this.#track(line ?? 0, publish).finally(() => this.#inFlight.delete(publication))
    this.#inFlight.add(publication)
    if (this.#inFlight.size >= this.#limit) await Promise.race(this.#inFlight)
  }

  async #track(line: number, publish: () => Promise<void>): Promise<void> {
    this.#unconfirmed.set(line, true)
    this.#pendingLines.add(line)
    try {
      await publish()
      this.count++
      this.#lastLine = Math.max(this.#lastLine, line)
      this.#unconfirmed.delete(line)
    } catch (error) {
      this.errors.push(error)
      this.#unconfirmed.set(line, UnknownOutcome.findInCauses(error) !== undefined)
    }
    this.#pendingLines.delete(line)
  }

  async settle(): Promise<void> {
    await Promise.all(this.#inFlight)
  }

  /**
   * Stops publishing, and waits up to `gracePeriodMs` for the publishes in flight. Aborting one would leave its outcome
   * unknown, and can make the broker leak a connection (seen on 4.2.5).
   *
   * @param isSending whether a publish request may have reached the broker. If not, the pending messages are only waiting for
   *   a rate limiter, and count as unpublished.
   */
  async interrupt(isSending: () => boolean): Promise<void> {
    this.#isInterrupted = true
    await Promise.race([this.settle(), clock.sleep(gracePeriodMs)])
    if (!isSending()) for (const line of this.#pendingLines) this.#unconfirmed.set(line, false)
  }

  /** Says what was published, such as `12 messages were published, up to line 24 except lines 20, 22`. */
  get summary(): string {
    const text = `${pluralize(this.count, 'message')} ${this.count === 1 ? 'was' : 'were'} published`
    if (this.#lastLine === 0) return text
    const gaps = [...this.#unconfirmed.keys()].filter((line) => line < this.#lastLine)
    return `${text}, up to line ${this.#lastLine}${gaps.length > 0 ? ` except ${formatLines(gaps)}` : ''}`
  }

  /** A sentence with a leading space that names the lines whose outcome is unknown, or '' if there are none. */
  get caveat(): string {
    const lines = [...this.#unconfirmed].flatMap(([line, isUnknown]) => (isUnknown ? line : []))
    return lines.length > 0 ? ` The broker may also have received ${formatLines(lines)}.` : ''
  }

  /** Returns the progress line, such as `200 of 1000 messages published, about 40 seconds left`. */
  describeProgress(total: number | undefined): string {
    const {count} = this
    if (count === 0) return ''
    if (total === undefined) return `${pluralize(count, 'message')} published`
    const elapsedMs = clock.now() - (this.#startedAt ?? 0)
    const timeLeft = `, about ${formatApproximateDuration((elapsedMs * (total - count)) / count)} left`
    return `${count} of ${pluralize(total, 'message')} published${elapsedMs < minSampleMs ? '' : timeLeft}`
  }
}

/** Formats line numbers, such as `lines 20, 22-25`. @param lines in ascending order */
function formatLines(lines: readonly number[]): string {
  const ranges: {first: number; last: number}[] = []
  for (const line of lines) {
    const previous = ranges.at(-1)
    if (previous?.last === line - 1) previous.last = line
    else ranges.push({first: line, last: line})
  }
  const text = ranges.map(({first, last}) => (first === last ? `${first}` : `${first}-${last}`)).join(', ')
  return `${lines.length === 1 ? 'line' : 'lines'} ${text}`
}
