import {describe, expect, it} from 'vitest'

import type {Clock} from '../../../src/lib/clock.js'
import {isDefined, poll} from '../../../src/lib/poll.js'

/** A clock that advances only by its sleeps, and an attempt that returns the time at which it is made. */
function setUp() {
  let now = 0
  const clock: Clock = {
    now: () => now,
    sleep: async (ms) => {
      now += ms
    },
    setTimer: () => () => {},
  }
  const times: number[] = []
  const attempt = async () => {
    times.push(now)
    return now
  }
  return {clock, times, attempt}
}

describe('poll', () => {
  it('returns the first result that satisfies the condition, without a pause after it', async () => {
    const {clock, times, attempt} = setUp()
    expect(await poll(attempt, {until: (time) => time >= 200, intervalMs: 100, clock})).toBe(200)
    expect([times, clock.now()]).toEqual([[0, 100, 200], 200])
  })

  it('makes a last attempt at the timeout, and returns its result', async () => {
    const {clock, attempt} = setUp()
    expect(await poll(attempt, {until: () => false, intervalMs: 100, timeoutMs: 250, clock})).toBe(300)
  })

  it('starts the timeout again when an attempt sees progress', async () => {
    const {clock, attempt} = setUp()
    const progressing = (resetTimeout: () => void) => {
      if (clock.now() === 200) resetTimeout()
      return attempt()
    }
    expect(await poll(progressing, {until: () => false, intervalMs: 100, timeoutMs: 300, clock})).toBe(500)
  })

  it('pauses first if it is given the first result, and may back off', async () => {
    const {clock, times, attempt} = setUp()
    await poll(attempt, {initial: 0, until: (time) => time > 50, intervalMs: (count) => 10 * 2 ** count, clock})
    expect(times).toEqual([10, 30, 70])
  })

  it('makes no attempt after the signal was aborted during a pause', async () => {
    const {clock, times, attempt} = setUp()
    const controller = new AbortController()
    clock.sleep = async () => controller.abort()
    await poll(attempt, {until: () => false, intervalMs: 100, signal: controller.signal, clock})
    expect(times).toEqual([0])
  })

  it('ends with the error of an attempt', async () => {
    await expect(poll(() => Promise.reject(new Error('refused')), {until: isDefined, intervalMs: 1})).rejects.toThrow(
      'refused',
    )
  })
})
