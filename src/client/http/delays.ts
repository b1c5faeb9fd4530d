import {clock} from '../../lib/clock.js'
import {Mutex} from '../../lib/parallel.js'

/** The times at which requests to one cluster have waited to be sent again: after a 429, a failure or a lost response. */
export class RetryDelays {
  /** The waits, timed by `clock.now` and sorted by their ends. They overlap if several requests have waited at once. */
  readonly #intervals: {startMs: number; endMs: number}[] = []
  /**
   * A delayed write checks its precondition again, such as that a queue is empty. While requests are rate limited (429),
   * this lock lets only one write at a time do so.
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
