import {clock} from './clock.ts'

interface PollOptions<T> {
  until: (value: T) => boolean
  /** The pause between two attempts, or a function that computes it from the number of pauses so far, for a backoff. */
  intervalMs: number | ((pauseCount: number) => number)
  /** How long to keep polling. An attempt that is running when the time expires is not cancelled. Unlimited by default. */
  timeoutMs?: number
  /** The result of the first attempt, if the caller has just made one. */
  initial?: T
  signal?: AbortSignal
}

/**
 * Calls `attempt` until its result satisfies `until`, the timeout expires or the signal is aborted.
 *
 * @param attempt may call `resetTimeout` when it sees progress
 * @returns the last result, so the caller must check it again if there is a timeout or a signal
 * @throws what `attempt` throws
 */
export async function poll<T>(
  attempt: (resetTimeout: () => void) => Promise<T>,
  {until, intervalMs, timeoutMs = Number.POSITIVE_INFINITY, initial, signal}: PollOptions<T>,
): Promise<T> {
  let startedAt = clock.now()
  const resetTimeout = () => {
    startedAt = clock.now()
  }
  let value = initial ?? (await attempt(resetTimeout))
  for (let pauseCount = 0; !until(value) && !signal?.aborted && clock.now() - startedAt < timeoutMs; pauseCount++) {
    await clock.sleep(typeof intervalMs === 'number' ? intervalMs : intervalMs(pauseCount))
    if (!signal?.aborted) value = await attempt(resetTimeout)
  }
  return value
}

/** An `until` for attempts that return `undefined` while there is no result yet. */
export const isDefined = (value: unknown): boolean => value !== undefined
