import {HttpError, UnknownOutcome} from '../../lib/errors.ts'
import type {HttpRequest} from './endpoint.ts'

/** Tracks the mutating requests of a command, so that its progress can be reported if it is interrupted. */
export class ChangeTracker {
  completedCount = 0
  /** The total number of changes, if the command knows it in advance. */
  expectedCount: number | undefined
  /** The writes that have succeeded or may have taken effect, less those that rmqctl has undone. */
  effectiveCount = 0
  /**
   * The writes that the broker may be applying right now. A write that is held back because of a rate limiter (429) is not
   * among them.
   */
  readonly inFlight = new Set<HttpRequest>()
  /** Called once, before the first change is sent. */
  beforeFirstChange = () => {}
  #isFirstChange = true

  /** Whether the broker's state may already have changed. */
  get hasStarted(): boolean {
    return this.completedCount > 0 || this.effectiveCount > 0 || this.inFlight.size > 0
  }

  /** Subtracts a write for which the broker reported success but did nothing, as when it skips an import. */
  discardIgnored(): void {
    this.completedCount--
    this.effectiveCount--
  }

  /** Runs and counts one write. `send` must add `request` to `inFlight` as soon as the broker may have received it. */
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
