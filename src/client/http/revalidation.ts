import {clock} from '../../lib/clock.ts'
import type {RetryDelays} from './delays.ts'
import {type Guard, OutdatedCheck} from './guards.ts'

/** The part of HttpClient that this module uses. Importing HttpClient would create a cycle. */
interface Client {
  readonly delays: Pick<RetryDelays, 'sumSince'>
}

/** The retry delay that a write may have beyond that of its check. It is enough for one `Retry-After: 1`. */
const minToleranceMs = 1500

/** The longest retry delay between a check and its write, even behind a rate limiter. */
const maxToleranceMs = 15_000

/**
 * Creates a guard (see `HttpClient.withGuard`) that keeps a write from relying on an outdated check, such as that a
 * queue is empty. If any request has waited for a retry since `check` began, `check` runs again before the write is
 * sent. Concurrent writes share that run.
 *
 * Behind a rate limiter, every run of `check` may be delayed too, and the write would never be sent. The guard then
 * accepts some retry delay: the smaller delay of the last two runs plus 1.5 seconds, up to 15 seconds.
 *
 * @param check throws if the precondition no longer holds. It must not itself send a write guarded by `repeatAfterDelay`.
 * @param checkedAt when the caller began to check, as returned by `clock.now()`
 */
export function repeatAfterDelay(client: Client, check: () => Promise<unknown>, checkedAt: number): Guard {
  let startedAt = checkedAt
  let toleranceMs = 0
  let previousDelayMs: number | undefined
  let isLimited = false
  let repetitionCount = 0
  let repetition: Promise<void> | undefined
  const measureCheck = async () => {
    const now = clock.now()
    await check()
    startedAt = now
    const delayMs = client.delays.sumSince(startedAt)
    isLimited ||= delayMs > 0
    if (isLimited && previousDelayMs !== undefined)
      toleranceMs = Math.min(maxToleranceMs, Math.min(previousDelayMs, delayMs) + minToleranceMs)
    previousDelayMs = delayMs
  }
  const checkAgain = async () => {
    await measureCheck()
    // The check may use up exactly what the limiter admits after each wait. Only running it twice in a row shows that.
    if (++repetitionCount === 2 && !isLimited) await measureCheck()
  }
  const repeat = (isLast: boolean) => {
    // A write that is delayed after every repetition also shows a rate limiter, even if the checks were never delayed.
    isLimited ||= isLast
    repetition ??= checkAgain().finally(() => (repetition = undefined))
    return repetition
  }
  return () => {
    if (client.delays.sumSince(startedAt) > toleranceMs) throw new OutdatedCheck(repeat)
  }
}

/** Checks the precondition of a write, and returns a guard that repeats the check if retries delay the write. */
export async function runCheck(client: Client, check: () => Promise<unknown>): Promise<Guard> {
  const guard = repeatAfterDelay(client, check, clock.now())
  await check()
  return guard
}

/** Skips a guard once its client has written. Use it if the check would mistake that write for someone else's. */
export const untilWritten =
  (guard: Guard): Guard =>
  (hasWritten) =>
    hasWritten ? undefined : guard(hasWritten)

/**
 * Sends a write only if a condition holds, and returns whether it did. The condition is tested again if retries delay
 * the write. `write` must use the client that it is given.
 */
export async function writeIf<C extends Client & {withGuard(guard: Guard): C}>(
  client: C,
  condition: () => Promise<boolean>,
  write: (client: C) => Promise<unknown>,
): Promise<boolean> {
  const failure = new Error('The condition does not hold.')
  const check = async () => {
    if (!(await condition())) throw failure
  }
  try {
    await write(client.withGuard(await runCheck(client, check)))
    return true
  } catch (error) {
    if (error === failure) return false
    throw error
  }
}
