import {clock} from '../../lib/clock.js'

/** The time for one request, in milliseconds. */
export interface Time {
  /** For this endpoint. */
  share: number
  /** For all endpoints that are still to be tried. */
  left: number
  /** The value of --timeout. */
  total: number
}

export function subtractElapsed(start: number, time: Time | undefined): Time | undefined {
  const passed = clock.now() - start
  return time && {...time, share: time.share - passed, left: time.left - passed}
}

/** Ends one request when its time is over. Without a time, the request may take forever. */
export class Deadline {
  isOver = false
  /** In milliseconds, for messages. */
  limit: number
  onEnd = () => {}
  readonly #time: Time | undefined
  readonly #start: number
  #cancel: (() => void) | undefined

  constructor(time: Time | undefined) {
    this.#time = time
    this.#start = time ? clock.now() : 0
    this.limit = time && time.share < time.left ? time.share : (time?.total ?? 0)
    if (time) this.#run(time.share)
  }

  /** Gives the request the time of the other endpoints too. */
  extend(): void {
    if (!this.#time || this.#cancel === undefined) return
    this.limit = this.#time.total
    this.#run(this.#time.left)
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  #run(ms: number): void {
    this.#cancel?.()
    const end = () => {
      this.isOver = true
      this.onEnd()
    }
    this.#cancel = clock.setTimer(end, ms - (clock.now() - this.#start))
  }
}
