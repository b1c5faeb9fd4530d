import {setTimeout as sleep} from 'node:timers/promises'

/** The system clock. Tests replace its methods, not the timers, since undici needs the real `setTimeout`. */
export const clock = {
  /**
   * Returns the monotonic time in milliseconds. It may stand still while the machine is suspended: use `Date.now` where
   * that matters. `performance.now` would load another module of Node.js at startup.
   */
  now: (): number => Number(process.hrtime.bigint()) / 1e6,
  sleep: (ms: number): Promise<void> => sleep(ms),
  /** Calls `onEnd` after a delay, and returns a function that cancels the timer. */
  setTimer(onEnd: () => void, ms: number): () => void {
    // setTimeout accepts at most 2^31 - 1 ms.
    const timer = setTimeout(onEnd, Math.min(ms, 2 ** 31 - 1))
    return () => clearTimeout(timer)
  },
}

/** Waits until `clock.now()` has reached a time. */
export async function sleepUntil(time: number): Promise<void> {
  if (time > clock.now()) await clock.sleep(time - clock.now())
}
