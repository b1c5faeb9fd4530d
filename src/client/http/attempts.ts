import {clock} from '../../lib/clock.ts'
import type {RetryDelays} from './delays.ts'
import type {HttpRequest} from './endpoint.ts'
import type {Guard} from './guards.ts'
import {type HttpResponse, isFailedLogin, type RequestAttempt} from './response.ts'

export interface GuardState {
  guard: Guard
  /** The first write that `guard` has let through and that may have taken effect. Later ones get `hasWritten`. */
  firstWrite?: HttpRequest
}

interface AttemptOptions {
  delays: RetryDelays
  /** The checks to run in order before each attempt, such as that a queue is still empty. */
  guards?: readonly GuardState[] | undefined
  /** The set `ChangeTracker.inFlight`. */
  inFlight?: Set<HttpRequest>
}

/** The HTTP statuses that prove that the broker has not applied a write. */
const refusalStatuses = [401, 403, 404, 412, 429]

/** The API reports a missing permission to publish with 400 (4.2.5). */
const isRefusal = ({status, text}: HttpResponse) =>
  refusalStatuses.includes(status) || (status === 400 && text.includes('"403 ACCESS_REFUSED'))

const mayHaveTakenEffect = (attempt: RequestAttempt) =>
  attempt.response ? !isRefusal(attempt.response) : attempt.wasSent

/** Returns a copy of a write that runs its guards before each attempt, and records the time between attempts. */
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
