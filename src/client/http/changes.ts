import {HttpError, UnknownOutcome} from '../../lib/errors.js'
import type {HttpRequest} from './endpoint.js'

/** Tracks the mutating requests of a command, so that its progress can be reported if it is interrupted. */
export class ChangeTracker {
  completedCount = 0
  /** The total number of changes, if the command knows it in advance. */
  expectedCount: number | undefined
  /** The writes that have succeeded or whose outcome is unknown, less those that an operation has rolled back. */
  effectiveCount = 0
  readonly inFlight = new Set<HttpRequest>()
  /** Called once, before the first change is sent. */
  beforeFirstChange = () => {}
  #isFirstChange = true

  /** Whether the broker's state may already have changed. */
  get hasStarted(): boolean {
    return this.completedCount > 0 || this.inFlight.size > 0
  }

  /** Stops counting one successful write, which the broker turns out to have ignored. */
  discardIgnored(): void {
    this.completedCount--
    this.effectiveCount--
  }

  /**
   * Calls `send` and returns its result. Any request other than GET is tracked while in flight and counted if it
   * succeeds.
   */
  async track<T>(request: HttpRequest, send: () => Promise<T>): Promise<T> {
    if (request.method === 'GET') return send()
    if (this.#isFirstChange) this.beforeFirstChange()
    this.#isFirstChange = false
    this.inFlight.add(request)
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
