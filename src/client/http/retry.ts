import pRetry from 'p-retry'
import {clock} from '../../lib/clock.js'
import type {RequestAttempt} from './response.js'

interface RetryOptions {
  retries: number
  isRetryable: (attempt: RequestAttempt) => boolean
  /** Returns the longest `Retry-After` to wait for. A longer one ends the retries. */
  maxWaitMs: () => number
}

/**
 * Retries a request with exponential backoff and jitter, starting at 50 to 100 ms. Honors the `Retry-After` header.
 *
 * @param attempt the first attempt, which failed
 * @returns the first attempt that is not retryable, or the last one
 */
export async function retryRequest(
  attempt: RequestAttempt,
  resend: () => Promise<RequestAttempt>,
  options: RetryOptions,
): Promise<RequestAttempt> {
  const retrySignal = new Error('Retry the request.')
  let lastAttempt = attempt
  await pRetry(
    async (attemptNumber) => {
      if (attemptNumber > 1) lastAttempt = await resend()
      if (options.isRetryable(lastAttempt)) throw retrySignal
    },
    {
      retries: options.retries,
      minTimeout: 50,
      randomize: true,
      shouldRetry: async ({error}) => {
        const waitMs = parseRetryAfterMs(lastAttempt.response?.header('retry-after') ?? '')
        if (error !== retrySignal || waitMs >= options.maxWaitMs()) return false
        await clock.sleep(waitMs)
        return true
      },
    },
  ).catch((error) => {
    if (error !== retrySignal) throw error
  })
  return lastAttempt
}

/** Parses a `Retry-After` header, which holds seconds or a date. Returns 0 if it is absent or invalid. */
function parseRetryAfterMs(header: string): number {
  if (/^\d+$/.test(header)) return Number(header) * 1000
  return Math.max(Date.parse(header) - Date.now(), 0) || 0
}
