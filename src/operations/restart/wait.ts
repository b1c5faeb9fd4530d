import type {HttpClient} from '../../client/http/client.ts'
import {sendWithCurrentChecks} from '../../client/http/guards.ts'
import {runCheck} from '../../client/http/revalidation.ts'
import {clock} from '../../lib/clock.ts'
import {InvalidName, isAccessDenied, LoginRefused, ToolError} from '../../lib/errors.ts'
import {formatDuration} from '../../lib/numbers.ts'
import {poll} from '../../lib/poll.ts'
import type {Io} from '../../output/io.ts'
import {LeaseHeldError} from './journal.ts'

/** Checks a condition once. Resolves to the reasons to keep waiting, as clauses; none if it holds. */
export type Check = (client: HttpClient) => Promise<string[]>

/** Thrown to stop a rolling restart. Its message is the reason, worded as part of a sentence. */
export class StepFailed extends ToolError {
  constructor(reason: string) {
    super(reason, 'partial')
  }
}

/**
 * How long to pause before each node and at the end, so that clients can reconnect, and replication whose lag the API does
 * not show can catch up.
 */
export const settlingTimeMs = 10_000
const pollIntervalMs = 1000
/** The minimum timeout for the requests of one `Check`, even if `Waiter.until` has less time left. */
const minCheckTimeoutMs = 15_000

/** How long the broker may deny access, as a starting node does, before the access counts as revoked. */
const maxDeniedMs = 30_000

/** Shortens a list of reasons to the first one and a count, such as `node rabbit@mq2 is down (and 2 more)`. */
export const summarize = ([first, ...others]: readonly string[]): string =>
  `${first}${others.length > 0 ? ` (and ${others.length} more)` : ''}`

/** Waits for conditions of the cluster, and shows what it waits for. After a failed request, it keeps waiting. */
export class Waiter {
  /** The prefix of the progress line, such as `rabbit@mq2 (2 of 3)`. */
  label = ''
  /** The `clock.now()` time until which `untilSettled` pauses at least, because --exec may have scheduled a reboot. */
  notSettledBefore = Number.NEGATIVE_INFINITY
  readonly #client: HttpClient
  readonly #io: Io
  readonly #signal: AbortSignal
  readonly #timeoutMs: number

  constructor(client: HttpClient, io: Io, signal: AbortSignal, timeoutMs: number) {
    this.#client = client
    this.#io = io
    this.#signal = signal
    this.#timeoutMs = timeoutMs
  }

  /**
   * Polls `check` until it returns no reason to keep waiting.
   *
   * @param goal the text after "waiting until" in the progress line and the timeout error
   * @param startedAt when the timeout began, as returned by `clock.now()`
   * @throws StepFailed on a timeout or a signal, or from the check
   * @throws ToolError (77) if the broker keeps refusing the credentials
   */
  async until(goal: string, check: Check, startedAt = clock.now()): Promise<void> {
    const remainingMs = () => startedAt + this.#timeoutMs - clock.now()
    let blockers: string[] = []
    let deniedAt: number | undefined
    const attempt = async () => {
      const client = this.#client.withTimeout(Math.ceil(Math.max(remainingMs(), minCheckTimeoutMs) / 1000))
      const previouslyDeniedAt = deniedAt
      deniedAt = undefined
      blockers = await observe(client, check).catch((error) => {
        if (isAccessDenied(error)) deniedAt = previouslyDeniedAt ?? clock.now()
        if (deniedAt !== undefined && clock.now() - deniedAt > maxDeniedMs) throw error
        return toBlocker(error)
      })
      return blockers.length === 0
    }
    const describe = () =>
      `${this.label}: waiting until ${goal}${blockers.length > 0 ? `: ${summarize(blockers)}` : ''}`
    const options = {until: Boolean, intervalMs: pollIntervalMs, timeoutMs: remainingMs(), signal: this.#signal}
    const isReached = await this.#io.withProgress({kind: 'wait', describe}, () => poll(attempt, options))
    this.assertNotInterrupted()
    if (!isReached)
      throw new StepFailed(
        `timed out after ${formatDuration(this.#timeoutMs)} while waiting until ${goal}: ${summarize(blockers)}`,
      )
  }

  /**
   * Waits for a condition, pauses for at least `settlingTimeMs`, and waits for it again with a new check. The pause
   * does not count towards the timeout.
   *
   * @param commit runs as soon as the second check passes. If it returns reasons to keep waiting, both are repeated.
   */
  async untilSettled(goal: string, createCheck: () => Check, commit: Check): Promise<void> {
    const startedAt = clock.now()
    await this.until(goal, createCheck(), startedAt)
    const pauseMs = Math.max(settlingTimeMs, this.notSettledBefore - clock.now())
    const describe = () => `${this.label}: waiting for the cluster to settle`
    const options = {until: Boolean, intervalMs: pollIntervalMs, timeoutMs: pauseMs, signal: this.#signal}
    await this.#io.withProgress({kind: 'wait', describe}, () => poll(async () => false, options))
    const check = createCheck()
    const checkAndCommit: Check = async (client) => {
      const blockers = await check(client)
      return blockers.length > 0 ? blockers : commit(client)
    }
    await this.until(goal, checkAndCommit, startedAt + pauseMs)
  }

  /** Throws StepFailed after a termination signal. */
  assertNotInterrupted(): void {
    if (this.#signal.aborted) throw new StepFailed(`it was interrupted by ${this.#signal.reason}`)
  }
}

/** Repeats a passed check that retries have delayed, because a node must not be stopped on an outdated result. */
async function observe(client: HttpClient, check: Check): Promise<string[]> {
  let blockers: string[] = []
  const guard = await runCheck(client, async () => (blockers = await check(client)))
  await sendWithCurrentChecks(client.delays, client.url, async () => blockers.length > 0 || guard(false))
  return blockers
}

/**
 * Most errors are a reason to keep waiting, because a node that starts or stops also responds with 401, 404 and 500.
 */
function toBlocker(error: unknown): string[] {
  const isFinal = [StepFailed, LeaseHeldError, InvalidName, LoginRefused].some(
    (errorClass) => error instanceof errorClass,
  )
  if (isFinal || !(error instanceof ToolError)) throw error
  return [`the management API failed (${error.summary})`]
}
