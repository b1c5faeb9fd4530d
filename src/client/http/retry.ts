import pRetry from 'p-retry'
import {clock} from '../../lib/clock.js'
import {type RequestAttempt, readRetryAfterMs} from './response.js'

interface RetryOptions {
  retries: number
  isRetryable: (attempt: RequestAttempt) => boolean
  /** Returns the longest `Retry-After` to wait for. A longer one ends the retries. */
  maxWaitMs: () => number
}

/**
 * Retries a request with exponential backoff and jitter, starting at 50 to 100 ms. Honours the `Retry-After` header.
 *
 * @param attempt the first attempt, which failed
 * @returns the first attempt for which `options.isRetryable` is false, or the last one when the retries end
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
        const waitMs = readRetryAfterMs(lastAttempt)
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
