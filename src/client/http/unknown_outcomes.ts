import {
  ConfigError,
  HttpError,
  isTimeoutOrRateLimit,
  isTransient,
  ResponseOverdue,
  ToolError,
  UnknownOutcome,
} from '../../lib/errors.js'
import type {ChangeTracker} from './changes.js'
import {AlreadyApplied} from './guards.js'
import type {RequestLine} from './response.js'

/**
 * The outcome of a write whose response was lost. `done`: it has taken effect. `undone`: it has not, or is idempotent, so it
 * is sent again. `unknown`: there is no telling, as when another client may have made the same change.
 */
export type ChangeOutcome = 'done' | 'undone' | 'unknown'

/**
 * Converts the error of a write that was sent but got no response to an UnknownOutcome. A ConfigError, which occurs before
 * sending, and anything other than a ToolError are returned unchanged.
 *
 * @param isSettled false if the broker or a proxy may still be processing the request, as after a timeout
 */
export function toUnknownOutcome(error: unknown, request: RequestLine, isSettled: boolean): unknown {
  // A certificate or configuration error stops a request before it is sent.
  if (!(error instanceof ToolError) || error instanceof ConfigError) return error
  const pending = error instanceof ResponseOverdue ? ' It can also take effect later.' : ''
  return new UnknownOutcome(error, `${describeLostResponse(request)}${pending}`, isSettled)
}

/**
 * The delay before each attempt to recover a write whose response was lost. A stopping node needs time to hand over its
 * work, and a reverse proxy needs time to notice that the node is down.
 */
const backoffDelaysMs = [100, 200, 400, 800, 1600]

/**
 * What `recoverChange` needs to find out whether a write whose response was lost has taken effect, and to resend it if not.
 */
export interface RecoveryOptions {
  method: string
  /**
   * Whether the write whose response was lost has taken effect, or a function that finds out. Default: `undone` (send it
   * again) for PUT and DELETE, and `unknown` (fail) for POST.
   */
  outcomeIfLost?: ChangeOutcome | (() => Promise<ChangeOutcome>) | undefined
  /** Resends the write whose response was lost, and returns the HTTP status. */
  resend: () => Promise<number>
  /** Waits `ms` before each attempt to verify or resend the write whose response was lost. */
  backOff: (ms: number) => Promise<void>
}

/**
 * Determines whether a change whose response was lost has taken effect, and retries it if not. Makes up to five
 * attempts with backoff. Throws `error` at once if the broker may still be processing the change, as after a timeout.
 *
 * @returns the status of the retry, 201 if the change had taken effect, or 204 if a retried DELETE finds nothing to
 *   delete or a precondition check throws `AlreadyApplied`
 * @throws UnknownOutcome if the outcome cannot be determined
 * @throws HttpError if the broker rejects the retry
 */
export async function recoverChange(error: UnknownOutcome, options: RecoveryOptions): Promise<number> {
  if (!error.isSettled) throw error
  for (const delayMs of backoffDelaysMs) {
    const result = await attemptRecovery(delayMs, options).catch((retryError) =>
      interpretRetryError(retryError, options.method),
    )
    if (result === 'unknown') break
    if (result !== 'tryAgain') return result
  }
  throw error
}

/**
 * The result of one attempt to verify or resend a write whose response was lost: its HTTP status if it has taken effect,
 * `tryAgain` after a temporary failure, or `unknown` if there is no telling.
 */
type RecoveryResult = number | 'unknown' | 'tryAgain'

/**
 * Makes one attempt to recover a write whose response was lost: waits `delayMs`, consults `outcomeIfLost`, and sends the
 * write again if it has not taken effect.
 */
async function attemptRecovery(delayMs: number, options: RecoveryOptions): Promise<RecoveryResult> {
  const {method, outcomeIfLost = method === 'POST' ? 'unknown' : 'undone', resend, backOff} = options
  await backOff(delayMs)
  const outcome = typeof outcomeIfLost === 'string' ? outcomeIfLost : await outcomeIfLost()
  if (outcome === 'done') return 201
  if (outcome === 'unknown') return 'unknown'
  return resend()
}

/**
 * Interprets an error from verifying or resending a write whose response was lost. Returns 204 if the error shows that
 * the write has taken effect, such as a 404 for a DELETE, `tryAgain` if it is temporary but not a timeout, and
 * otherwise `unknown`.
 *
 * @throws `error` itself, if the broker has rejected the retry
 */
function interpretRetryError(error: unknown, method: string): RecoveryResult {
  if (error instanceof AlreadyApplied) return 204
  if (mayRetrySucceed(error)) return 'tryAgain'
  // A 401 may mean that the first request changed or deleted the current user.
  if (!(error instanceof HttpError) || error.status === 401) return 'unknown'
  // The first request deleted the object.
  if (method === 'DELETE' && error.status === 404) return 204
  throw error
}

/** Whether a retry may succeed, later or on another endpoint. */
function mayRetrySucceed(error: unknown): boolean {
  if (error instanceof UnknownOutcome) return error.isSettled
  if (error instanceof HttpError) return [429, 502, 503].includes(error.status)
  return isTransient(error) && !isTimeoutOrRateLimit(error)
}

const describeLostResponse = ({method, path}: RequestLine) =>
  `${method} ${path} was sent but got no response, so it may have taken effect.`

/**
 * Creates the error for concurrent changes of which some have failed. The exit code is 3 if any change has succeeded,
 * and otherwise that of the first failure named. The message names every change whose response was lost or, if there is
 * none, the first failure.
 *
 * @param progress the start of the error message, which says what has succeeded. It must include its final punctuation.
 *   It is omitted if `doneCount` is 0.
 * @returns the combined error. If no change has succeeded and at most one response was lost, there is nothing to
 *   combine, and one of `failures` is returned unchanged.
 */
export function toPartialFailure(progress: string, doneCount: number, failures: readonly ToolError[]): ToolError {
  const unknown = failures.filter((failure) => UnknownOutcome.findInCauses(failure))
  const [cause, ...others] = (unknown.length > 0 ? unknown : failures.slice(0, 1)) as [ToolError, ...ToolError[]]
  if (doneCount === 0 && others.length === 0) return cause
  const details = [cause.message, ...others.map((failure) => UnknownOutcome.findInCauses(failure)?.description)].join(
    ' ',
  )
  return doneCount === 0
    ? new ToolError(details, cause.exit, {cause})
    : new ToolError(`${progress} ${details}`, 'partial', {cause})
}

/**
 * Returns a sentence that advises the user to check whether a write with an unknown outcome has taken effect, before
 * retrying it.
 *
 * @param verifyWith the command that shows whether the change took effect
 */
export const formatRetryAdvice = (verifyWith = "the broker's state") => `Check ${verifyWith} before you retry.`

/** Describes, for an interrupted command, which changes were completed, in flight or not sent. */
export function summarizeChanges({completedCount, expectedCount, inFlight}: ChangeTracker): string {
  const count = `${completedCount}${expectedCount === undefined ? '' : ` of ${expectedCount}`}`
  const sentences = [`Interrupted: ${count} ${count === '1' ? 'change is' : 'changes are'} done.`]
  for (const request of inFlight) sentences.push(describeLostResponse(request))
  if (expectedCount !== undefined && completedCount + inFlight.size < expectedCount)
    sentences.push('The remaining requests were not sent.')
  return sentences.join(' ')
}
