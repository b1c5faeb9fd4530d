import {clock} from '../../lib/clock.js'
import type {RetryDelays} from './delays.js'
import type {HttpRequest} from './endpoint.js'
import type {Guard} from './guards.js'
import {isFailedLogin, type RequestAttempt} from './response.js'

/**
 * A precondition check that runs before each write request (see `HttpClient.withGuard`), with a record of whether a
 * write has passed it yet.
 */
export interface GuardState {
  guard: Guard
  /**
   * The first write request that `guard` has let through and that may have changed the broker. For all later writes, `guard`
   * is called with `hasWritten` set to true.
   */
  firstWrite?: HttpRequest
}

interface AttemptOptions {
  delays: RetryDelays
  /** The precondition checks, such as that a queue is still empty, to run in order before each attempt to send a write. */
  guards?: readonly GuardState[] | undefined
  /**
   * The write requests that the broker may be applying right now (`ChangeTracker.inFlight`). If the command is
   * interrupted, it reports their outcome as unknown.
   */
  inFlight?: Set<HttpRequest>
}

/** The HTTP statuses that prove that the broker has not applied a write. */
const refusalStatuses = [401, 403, 404, 429]

const mayHaveTakenEffect = (attempt: RequestAttempt) =>
  attempt.response ? !refusalStatuses.includes(attempt.response.status) : attempt.wasSent

/**
 * Returns a copy of a write request that runs its guards (precondition checks) before each attempt, and records the time
 * between attempts.
 */
export function observeAttempts(original: HttpRequest, {delays, guards = [], inFlight}: AttemptOptions): HttpRequest {
  let previousAttemptAt: number | undefined
  let isUncertain = false
  const refusingUrls = new Set<string>()
  const request: HttpRequest = {
    ...original,
    refusingUrls,
    async intercept(attempt) {
      if (previousAttemptAt !== undefined) delays.add(previousAttemptAt)
      previousAttemptAt = undefined
      for (const {guard, firstWrite = request} of guards) await guard(firstWrite !== request)
      previousAttemptAt = clock.now()
      inFlight?.add(request)
      const result = await attempt()
      if (result.response && isFailedLogin(result.response)) refusingUrls.add(result.response.url)
      isUncertain ||= mayHaveTakenEffect(result)
      if (isUncertain) for (const state of guards) state.firstWrite ??= request
      else inFlight?.delete(request)
      return result
    },
  }
  return request
}
