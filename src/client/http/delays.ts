import {clock} from '../../lib/clock.ts'
import {Mutex} from '../../lib/parallel.ts'

/** The times at which requests to one cluster have waited to be sent again: after a 429, a failure or a lost response. */
export class RetryDelays {
  /** The waits as `clock.now` times, sorted by `endMs`. They may overlap. */
  readonly #intervals: {startMs: number; endMs: number}[] = []
  /** Delayed writes hold this lock while they repeat their checks, so that these do not delay each other. */
  readonly checkLock = new Mutex()

  /** Records a wait that began at `startMs` and ends now. */
  add(startMs: number): void {
    this.#intervals.push({startMs, endMs: clock.now()})
  }

  /** Returns a function to call before each attempt of a request, which records the time since the previous one. */
  trackAttempts(): () => void {
    let previousMs: number | undefined
    return () => {
      if (previousMs !== undefined) this.add(previousMs)
      previousMs = clock.now()
    }
  }

  /** Returns the total milliseconds of the waits since `sinceMs`. Overlapping waits count once. */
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
