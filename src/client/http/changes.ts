import {HttpError, UnknownOutcome} from '../../lib/errors.js'
import type {HttpRequest} from './endpoint.js'

/** Tracks the mutating requests of a command, so that its progress can be reported if it is interrupted. */
export class ChangeTracker {
  completedCount = 0
  /** The total number of changes, if the command knows it in advance. */
  expectedCount: number | undefined
  /**
   * The number of writes that have succeeded or whose outcome is unknown, less those that rmqctl has undone, as after a
   * failed queue replacement.
   */
  effectiveCount = 0
  /** The writes that may be taking effect. A write that waits for its turn or after a 429 is not among them. */
  readonly inFlight = new Set<HttpRequest>()
  /** Called once, before the first change is sent. */
  beforeFirstChange = () => {}
  #isFirstChange = true

  /** Whether the broker's state may already have changed. */
  get hasStarted(): boolean {
    return this.completedCount > 0 || this.effectiveCount > 0 || this.inFlight.size > 0
  }

  /** Stops counting one successful write, which the broker turns out to have ignored. */
  discardIgnored(): void {
    this.completedCount--
    this.effectiveCount--
  }

  /**
   * Calls `send` and returns its result. The write is counted if it succeeds.
   *
   * @param send adds the request to `inFlight` once the broker may have it
   */
  async track<T>(request: HttpRequest, send: () => Promise<T>): Promise<T> {
    if (this.#isFirstChange) this.beforeFirstChange()
    this.#isFirstChange = false
    try {
      const result = await send()
      this.completedCount++
      this.effectiveCount++
      return result
    } catch (error) {
      // The broker may have crashed halfway through the request.
      if (UnknownOutcome.findInCauses(error) || HttpError.is(error, 500)) this.effectiveCount++
      throw error
    } finally {
      this.inFlight.delete(request)
    }
  }
}
