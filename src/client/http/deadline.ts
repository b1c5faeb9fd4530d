import {clock} from '../../lib/clock.ts'

/** The time available to one request. */
export interface TimeBudget {
  /** The part of `remainingMs` that the request may spend on the current URL. */
  endpointMs: number
  /** What is left of --timeout. It must cover the current URL and all URLs that the request may still fail over to. */
  remainingMs: number
  /** The full --timeout. */
  totalMs: number
}

/** How long to wait for a response to begin. */
export interface ResponseTimeout {
  ms: number
  /** Called once `ms` have passed. Returns how much longer to wait. */
  fetchExtraMs?: (() => Promise<number>) | undefined
}

/** Reduces a budget by the time elapsed since `startMs`, a value of `clock.now()`. */
export function subtractElapsed(startMs: number, budget: TimeBudget | undefined): TimeBudget | undefined {
  const elapsedMs = clock.now() - startMs
  return budget && {...budget, endpointMs: budget.endpointMs - elapsedMs, remainingMs: budget.remainingMs - elapsedMs}
}

/** Calls `onExpire` when a request has used up its budget, if it has one, or the limit of `limitResponse`. */
export class Deadline {
  isExpired = false
  /** The duration that a timeout error quotes: this URL's share of --timeout, all of it, or 0 without a timeout. */
  limitMs: number
  /** Whether the deadline has expired because the response did not begin in time; see `limitResponse`. */
  isResponseOverdue = false
  onExpire = () => {}
  readonly #budget: TimeBudget | undefined
  readonly #startMs = clock.now()
  #cancel: (() => void) | undefined
  #cancelResponseLimit: (() => void) | undefined
  #hasResponse = false

  constructor(budget: TimeBudget | undefined) {
    this.#budget = budget
    this.limitMs = budget && budget.endpointMs < budget.remainingMs ? budget.endpointMs : (budget?.totalMs ?? 0)
    if (budget) this.#schedule(budget.endpointMs)
  }

  /** Gives the request all that remains of --timeout, including the time that was reserved for failover. */
  extend(): void {
    if (!this.#budget || this.#cancel === undefined) return
    this.limitMs = this.#budget.totalMs
    this.#schedule(this.#budget.remainingMs)
  }

  /**
   * Also limits the wait for the response to begin. The deadline expires unless `endResponseLimit` is called in time.
   */
  limitResponse({ms, fetchExtraMs}: ResponseTimeout): void {
    if (this.#hasResponse) return
    this.#cancelResponseLimit = clock.setTimer(async () => {
      if (fetchExtraMs) return this.limitResponse({ms: await fetchExtraMs().catch(() => 0)})
      this.isResponseOverdue = !this.isExpired
      this.#expire()
    }, ms)
  }

  endResponseLimit(): void {
    this.#hasResponse = true
    this.#cancelResponseLimit?.()
  }

  stop(): void {
    this.endResponseLimit()
    this.#cancel?.()
    this.#cancel = undefined
  }

  #schedule(ms: number): void {
    this.#cancel?.()
    this.#cancel = clock.setTimer(this.#expire, Math.max(0, ms - (clock.now() - this.#startMs)))
  }

  #expire = () => {
    this.isExpired = true
    this.onExpire()
  }
}
