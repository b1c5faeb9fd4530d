import {clock} from '../../lib/clock.js'
import {Mutex} from '../../lib/parallel.js'

/** The times at which requests to one cluster have waited to be sent again: after a 429, a failure or a lost response. */
export class RetryDelays {
  /**
   * The periods in which requests have waited for a retry, as `clock.now` times, sorted by `endMs`. They may overlap.
   */
  readonly #intervals: {startMs: number; endMs: number}[] = []
  /**
   * The lock that a delayed write holds while it checks its precondition again, such as that a queue is empty. It is
   * used if any request has recently waited for a retry, as behind a rate limiter, so that the checks do not delay each
   * other.
   */
  readonly checkLock = new Mutex()

  /**
   * Records a wait for a retry that ends now.
   *
   * @param startMs when the wait began, as returned by `clock.now()`
   */
  add(startMs: number): void {
    this.#intervals.push({startMs, endMs: clock.now()})
  }

  /**
   * Returns a function to call before each attempt of a request. That function records the time since the previous attempt
   * as a wait for a retry.
   */
  trackAttempts(): () => void {
    let previousMs: number | undefined
    return () => {
      if (previousMs !== undefined) this.add(previousMs)
      previousMs = clock.now()
    }
  }

  /**
   * Returns the total milliseconds that requests have waited for retries since `sinceMs`. Overlapping waits count once.
   *
   * @param sinceMs the start of the period to measure, as returned by `clock.now()`
   */
  sumSince(sinceMs: number): number {
    let sumMs = 0
    let countedFromMs = Number.POSITIVE_INFINITY
    const first = this.#intervals.findLastIndex(({endMs}) => endMs <= sinceMs) + 1
    for (const {startMs, endMs} of this.#intervals.slice(first).reverse()) {
      sumMs += Math.max(0, Math.min(endMs, countedFromMs) - Math.max(startMs, sinceMs))
      countedFromMs = Math.min(countedFromMs, startMs)
    }
    return sumMs
  }
}
