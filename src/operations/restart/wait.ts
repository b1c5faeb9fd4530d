import type {HttpClient} from '../../client/http/client.js'
import {sendWithCurrentChecks} from '../../client/http/guards.js'
import {runCheck} from '../../client/http/revalidation.js'
import {clock} from '../../lib/clock.js'
import {InvalidName, isAccessDenied, LoginRefused, ToolError} from '../../lib/errors.js'
import {formatDuration} from '../../lib/numbers.js'
import {poll} from '../../lib/poll.js'
import type {Io} from '../../output/io.js'
import {LeaseHeldError} from './journal.js'

/** Observes the cluster once. Resolves to what is still in the way, as clauses. */
export type Check = (client: HttpClient) => Promise<string[]>

/** Stops a rolling restart, because waiting cannot help. The message is a clause. */
export class StepFailed extends ToolError {
  constructor(reason: string) {
    super(reason, 'partial')
  }
}

/** How long the cluster gets for the replication whose lag the API does not show, and for clients to reconnect. */
export const settlingTimeMs = 10_000
const pollIntervalMs = 1000
/** The shortest timeout of one check, even if the wait is about to time out. */
const minCheckTimeoutMs = 15_000

/** How long the broker may deny access, as a starting node does, before the access counts as revoked. */
const maxDeniedMs = 30_000

/** Returns the first of several clauses, and how many follow. */
export const summarize = ([first, ...others]: readonly string[]): string =>
  `${first}${others.length > 0 ? ` (and ${others.length} more)` : ''}`

/** Waits for conditions of the cluster, and shows what it waits for. A request that fails counts as not safe. */
export class Waiter {
  /** Begins the text of each wait, such as `rabbit@mq2 (2 of 3)`. */
  label = ''
  /** The earliest end of the next settling time, by `clock.now`. */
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
   * Repeats a check until nothing is in the way.
   *
   * @param goal completes "waiting until …"
   * @param startedAt when the timeout began, by `clock.now`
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
   * Waits until a check passes, and until it passes again after the settling time, which does not count towards the timeout.
   *
   * @param commit the last part of the second check, which runs only if nothing else is in the way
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

  /** @throws StepFailed after SIGINT or SIGTERM */
  assertNotInterrupted(): void {
    if (this.#signal.aborted) throw new StepFailed(`it was interrupted by ${this.#signal.reason}`)
  }
}

/** Runs a check, and again if it has passed but waited for a retry: the next step may stop a node. */
async function observe(client: HttpClient, check: Check): Promise<string[]> {
  let blockers: string[] = []
  const guard = await runCheck(client, async () => (blockers = await check(client)))
  await sendWithCurrentChecks(client.delays, client.url, async () => blockers.length > 0 || guard(false))
  return blockers
}

/**
 * Turns the error of a request into a reason to keep waiting, because a node that starts or stops also responds with
 * 401, 404 and 500. Rethrows the errors that waiting cannot resolve.
 */
function toBlocker(error: unknown): string[] {
  const isFinal = [StepFailed, LeaseHeldError, InvalidName, LoginRefused].some(
    (errorClass) => error instanceof errorClass,
  )
  if (isFinal || !(error instanceof ToolError)) throw error
  return [`the management API failed (${error.summary})`]
}
