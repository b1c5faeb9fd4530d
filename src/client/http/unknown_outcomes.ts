import {
  ConfigError,
  HttpError,
  isTimeoutOrRateLimit,
  isTransient,
  ResponseOverdue,
  ToolError,
  UnknownOutcome,
} from '../../lib/errors.ts'
import type {ChangeTracker} from './changes.ts'
import {AlreadyApplied} from './guards.ts'
import type {RequestLine} from './response.ts'

/**
 * The outcome of a write whose response was lost. `done`: it has taken effect. `undone`: it has not, or is idempotent, so it
 * is sent again. `unknown`: there is no telling, as when another client may have made the same change.
 */
export type ChangeOutcome = 'done' | 'undone' | 'unknown'

/**
 * Converts the ToolError, unless a ConfigError, of a write that was sent but got no response to an UnknownOutcome.
 *
 * @param isSettled false if the broker or a proxy may still be processing the request, as after a timeout
 */
export function toUnknownOutcome(error: unknown, request: RequestLine, isSettled: boolean): unknown {
  // A certificate or configuration error stops a request before it is sent.
  if (!(error instanceof ToolError) || error instanceof ConfigError) return error
  const pending = error instanceof ResponseOverdue ? ' It can also take effect later.' : ''
  return new UnknownOutcome(error, `${describeLostResponse(request)}${pending}`, isSettled)
}

/** A stopping node needs time to hand over its work, and a reverse proxy needs time to notice that it is down. */
const backoffDelaysMs = [100, 200, 400, 800, 1600]

export interface RecoveryOptions {
  method: string
  /** Default: `undone` for PUT and DELETE, and `unknown` for POST. */
  outcomeIfLost?: ChangeOutcome | (() => Promise<ChangeOutcome>) | undefined
  /** Returns the HTTP status. */
  resend: () => Promise<number>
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

/** The HTTP status if the write has taken effect, `tryAgain` after a temporary failure, or else `unknown`. */
type RecoveryResult = number | 'unknown' | 'tryAgain'

async function attemptRecovery(delayMs: number, options: RecoveryOptions): Promise<RecoveryResult> {
  const {method, outcomeIfLost = method === 'POST' ? 'unknown' : 'undone', resend, backOff} = options
  await backOff(delayMs)
  const outcome = typeof outcomeIfLost === 'string' ? outcomeIfLost : await outcomeIfLost()
  if (outcome === 'done') return 201
  if (outcome === 'unknown') return 'unknown'
  return resend()
}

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
 * Creates the error for concurrent changes of which some have failed. The exit code is 3 if any has succeeded, and
 * otherwise that of the first failure named. The message names every lost response or else the first failure.
 *
 * @param progress starts the message with what has succeeded, if anything has. It must include its final punctuation.
 * @returns one of `failures` unchanged if no change has succeeded and at most one response was lost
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

/** Returns the advice after an unknown outcome. `verifyWith` is the command that shows whether a change took effect. */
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
