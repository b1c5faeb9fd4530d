import {clock} from '../../lib/clock.js'
import type {RetryDelays} from './delays.js'
import {type Guard, OutdatedCheck} from './guards.js'

/** The part of HttpClient that this module uses. Importing HttpClient would create a cycle. */
interface Client {
  readonly delays: Pick<RetryDelays, 'sumSince'>
}

/** The margin that is added to the tolerated delay between a check and its write. It covers one `Retry-After: 1`. */
const minToleranceMs = 1500

/** The longest tolerated delay between a check and its write. An older check proves too little. */
const maxToleranceMs = 15_000

/**
 * Creates a guard (see `HttpClient.withGuard`) for writes that are safe only right after a check. The guard has the
 * check repeated if any request has waited for a retry since the check began. Concurrent writes share a repetition.
 *
 * A steady rate limiter delays the repetitions too, like a slow link. Once that has happened, the guard tolerates as
 * much delay as the last two repetitions have both had, and 1.5 seconds more.
 *
 * @param check must send no write that has such a guard itself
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
  const repeat = () => (repetition ??= checkAgain().finally(() => (repetition = undefined)))
  return () => {
    if (client.delays.sumSince(startedAt) > toleranceMs) throw new OutdatedCheck(repeat)
  }
}

/**
 * Checks the precondition of a write, and returns a guard for `HttpClient.withGuard`. The guard has the check repeated if
 * retries delay the write; see `repeatAfterDelay`.
 */
export async function runCheck(client: Client, check: () => Promise<unknown>): Promise<Guard> {
  const guard = repeatAfterDelay(client, check, clock.now())
  await check()
  return guard
}

/**
 * Limits a guard, which is a check before each write of a client, to the first write. Use it if the check would mistake
 * the effect of that write for a change by another client.
 */
export const untilWritten =
  (guard: Guard): Guard =>
  (hasWritten) =>
    hasWritten ? undefined : guard(hasWritten)

/**
 * Sends a write only if a condition holds. The condition is tested again if retries delay the write; see
 * `repeatAfterDelay`.
 *
 * @param write must use the client that it is given
 * @returns whether the condition has held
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
