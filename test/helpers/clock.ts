import {subscribe, unsubscribe} from 'node:diagnostics_channel'
import timers from 'node:timers/promises'

import {onTestFinished, vi} from 'vitest'
import {clock} from '../../src/lib/clock.ts'

/**
 * Freezes the clock until the test ends, so that no timeout depends on machine load. Time advances only when the
 * program sleeps, which takes no real time, and with `vi.advanceTimersByTime`.
 *
 * The global `setTimeout` stays real, because undici and nock need it.
 *
 * @param minSleepMs lengthens shorter sleeps, which saves requests in tests that do not depend on the polling interval
 * @returns the durations of the program's sleeps, in milliseconds
 */
export function useFakeClock({minSleepMs = 0} = {}): number[] {
  const sleepsMs: number[] = []
  vi.useFakeTimers({toFake: ['Date', 'hrtime', 'setInterval', 'clearInterval']})
  const sleepSpy = vi.spyOn(clock, 'sleep').mockImplementation(async (ms) => {
    sleepsMs.push(ms)
    const end = Date.now() + Math.max(ms, minSleepMs)
    // Sleeps that start together overlap.
    await timers.setImmediate()
    if (vi.isFakeTimers()) vi.advanceTimersByTime(Math.max(0, end - Date.now()))
  })
  const deadlineSpy = vi.spyOn(clock, 'setTimer').mockImplementation((onEnd, ms) => {
    const cancel = () => clearInterval(timer)
    const timer = setInterval(
      () => {
        cancel()
        onEnd()
      },
      Math.max(1, ms),
    )
    return cancel
  })
  onTestFinished(() => {
    deadlineSpy.mockRestore()
    sleepSpy.mockRestore()
    vi.useRealTimers()
  })
  return sleepsMs
}

/**
 * Makes `setTimeout` call back at once until the test ends, for the delays of p-retry, which does not use the program's
 * clock. Only for a mocked network, because undici's timeouts would expire too.
 */
export function skipRetryDelays(): void {
  useFakeClock()
  const realSetTimeout = setTimeout
  const spy = vi.spyOn(globalThis, 'setTimeout').mockImplementation((onEnd) => realSetTimeout(onEnd))
  onTestFinished(() => spy.mockRestore())
}

/** Resolves when undici next publishes on a diagnostics channel, such as `undici:request:headers`. */
export function waitForDiagnostic(channel: string, matches = (_message: never) => true): Promise<void> {
  return new Promise((resolve) => {
    const listener = (message: unknown) => {
      if (matches(message as never)) resolve()
    }
    subscribe(channel, listener)
    onTestFinished(() => void unsubscribe(channel, listener))
  })
}
