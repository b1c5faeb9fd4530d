import pRetry from 'p-retry'
import {clock} from '../../lib/clock.js'
import type {Attempt} from './endpoint.js'

interface Patience {
  retries: number
  mayRepeat: (attempt: Attempt) => boolean
  /** The longest `retry-after` to wait for, in milliseconds. */
  patienceMs: () => number
}

/**
 * Repeats a request after 50 to 100 ms, then after twice as long each time, and never before the `retry-after` of the server.
 * @param attempt the first attempt, which failed
 * @returns the first attempt that need not be repeated, or else the last one
 */
export async function repeatRequest(
  attempt: Attempt,
  again: () => Promise<Attempt>,
  patience: Patience,
): Promise<Attempt> {
  const failed = new Error('Repeat the request.')
  let latest = attempt
  await pRetry(
    async (number) => {
      if (number > 1) latest = await again()
      if (patience.mayRepeat(latest)) throw failed
    },
    {
      retries: patience.retries,
      minTimeout: 50,
      randomize: true,
      shouldRetry: async ({error}) => {
        const waitMs = retryAfterMs(latest.answer?.header('retry-after') ?? '')
        if (error !== failed || waitMs >= patience.patienceMs()) return false
        await clock.sleep(waitMs)
        return true
      },
    },
  ).catch((error) => {
    if (error !== failed) throw error
  })
  return latest
}

/** Reads the header `retry-after`: seconds, or a date. */
function retryAfterMs(header: string): number {
  if (/^\d+$/.test(header)) return Number(header) * 1000
  return Math.max(Date.parse(header) - Date.now(), 0) || 0
}
