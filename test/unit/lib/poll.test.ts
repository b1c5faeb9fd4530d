import {describe, expect, it, vi} from 'vitest'

import {clock} from '../../../src/lib/clock.ts'
import {isDefined, poll} from '../../../src/lib/poll.ts'
import {useFakeClock} from '../../helpers/clock.ts'

/** Freezes the clock, and returns an attempt whose result is the time at which it is made. */
function setUp() {
  useFakeClock()
  const start = Date.now()
  const now = () => Date.now() - start
  const times: number[] = []
  const attempt = async () => {
    times.push(now())
    return now()
  }
  return {now, times, attempt}
}

describe('poll', () => {
  it('returns the first result that satisfies the condition, without a pause after it', async () => {
    const {now, times, attempt} = setUp()
    expect(await poll(attempt, {until: (time) => time >= 200, intervalMs: 100})).toBe(200)
    expect([times, now()]).toEqual([[0, 100, 200], 200])
  })

  it('makes a last attempt at the timeout, and returns its result', async () => {
    const {attempt} = setUp()
    expect(await poll(attempt, {until: () => false, intervalMs: 100, timeoutMs: 250})).toBe(300)
  })

  it('starts the timeout again when an attempt sees progress', async () => {
    const {now, attempt} = setUp()
    const progressing = (resetTimeout: () => void) => {
      if (now() === 200) resetTimeout()
      return attempt()
    }
    expect(await poll(progressing, {until: () => false, intervalMs: 100, timeoutMs: 300})).toBe(500)
  })

  it('pauses first if it is given the first result, and may back off', async () => {
    const {times, attempt} = setUp()
    await poll(attempt, {initial: 0, until: (time) => time > 50, intervalMs: (count) => 10 * 2 ** count})
    expect(times).toEqual([10, 30, 70])
  })

  it('makes no attempt after the signal was aborted during a pause', async () => {
    const {times, attempt} = setUp()
    const controller = new AbortController()
    vi.mocked(clock.sleep).mockImplementation(async () => controller.abort())
    await poll(attempt, {until: () => false, intervalMs: 100, signal: controller.signal})
    expect(times).toEqual([0])
  })

  it('ends with the error of an attempt', async () => {
    await expect(poll(() => Promise.reject(new Error('refused')), {until: isDefined, intervalMs: 1})).rejects.toThrow(
      'refused',
    )
  })
})
