import {clock} from '../../lib/clock.ts'
import type {RetryDelays} from './delays.ts'
import {type RequestAttempt, readRetryAfterMs} from './response.ts'

/** The wait after a request's first 429, doubled for each further 429. A longer `Retry-After` takes precedence. */
const minWaitMs = 100
/** The shortest wait after a 429 that uses up one of the request's --retries. */
const countedWaitMs = 1000
/** A rate limiter rejects at once, so a request without a response after this time no longer holds up the next. */
const admissionMs = 1000

interface RetryLimits {
  retries: number
  /** Returns the longest permitted wait. If a longer wait is needed, the retries end. */
  maxWaitMs: () => number
}

const isRejected = ({response}: RequestAttempt) => response?.status === 429

/**
 * Retries the requests that a rate limiter in front of one URL rejects with 429. Even a write can be retried, because the
 * broker never processed it. While a retry is pending, all requests are sent one at a time. Otherwise they would compete for
 * the few requests that the limiter admits, and run out of retries.
 */
export class RateLimitQueue {
  readonly #delays: RetryDelays
  /** Resolves when the last request in the queue ends its turn, to true if it has given up on a 429. */
  #lastTurn: Promise<boolean> | undefined
  #resumesAt = Number.NEGATIVE_INFINITY

  constructor(delays: RetryDelays) {
    this.#delays = delays
  }

  /** Whether a rejected request is waiting for its retry, and so holds up the others. */
  get isWaiting(): boolean {
    return clock.now() < this.#resumesAt
  }

  /** Repeats a request while it is rejected with 429, and returns the last attempt. */
  async send(send: () => Promise<RequestAttempt>, {retries, maxWaitMs}: RetryLimits): Promise<RequestAttempt> {
    let attempt = this.#lastTurn && retries > 0 ? undefined : await send()
    if (attempt && (!isRejected(attempt) || retries === 0)) return attempt
    let rejectedAt = clock.now()
    const {hasPreviousFailed, endTurn} = await this.#takeTurn()
    const sendInTurn = async () => {
      const result = await send().finally(clock.setTimer(() => endTurn(false), admissionMs))
      rejectedAt = clock.now()
      return result
    }
    try {
      attempt ??= await sendInTurn()
      let retriesLeft = hasPreviousFailed ? 0 : retries
      for (let backoffMs = minWaitMs; isRejected(attempt) && retriesLeft > 0; backoffMs *= 2) {
        const waitMs = Math.max(readRetryAfterMs(attempt), backoffMs)
        if (waitMs >= maxWaitMs()) break
        if (waitMs >= countedWaitMs) retriesLeft--
        const resumesAt = rejectedAt + waitMs
        this.#resumesAt = resumesAt
        await clock.sleep(Math.max(0, resumesAt - clock.now()))
        this.#delays.add(rejectedAt)
        attempt = await sendInTurn()
      }
      endTurn(isRejected(attempt))
      return attempt
    } finally {
      // A guard may have thrown, which says nothing about the rate limiter.
      endTurn(false)
    }
  }

  async #takeTurn() {
    const previous = this.#lastTurn
    const {promise: turn, resolve: resolveTurn} = Promise.withResolvers<boolean>()
    this.#lastTurn = turn
    const endTurn = (hasFailed: boolean) => {
      if (this.#lastTurn === turn) this.#lastTurn = undefined
      resolveTurn(hasFailed)
    }
    return {hasPreviousFailed: await previous, endTurn}
  }
}
