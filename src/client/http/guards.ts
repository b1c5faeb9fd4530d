import {clock} from '../../lib/clock.ts'
import {ToolError} from '../../lib/errors.ts'
import type {RetryDelays} from './delays.ts'

/**
 * A check that runs immediately before each attempt of a write. If the guard throws, the request is not sent.
 *
 * @param hasWritten whether the client with this guard has already sent another write that may have taken effect.
 *   Earlier attempts of the current write do not count, even if their responses were lost.
 */
export type Guard = (hasWritten: boolean) => Promise<void> | void

/** Thrown if retries have delayed a write since its check. The client calls `repeat`, and tries the write again. */
export class OutdatedCheck extends Error {
  readonly repeat: (isLast: boolean) => Promise<void>

  /** @param repeat checks again; `isLast` is true for the last check before the client gives up */
  constructor(repeat: (isLast: boolean) => Promise<void>) {
    super()
    this.repeat = repeat
  }
}

/** Thrown by the precondition check of a write if the write is needless, as when the object to delete is already gone. */
export class AlreadyApplied extends Error {}

const maxRepetitions = 5

/** How long after the last retry delay a rate limiter is assumed to be still rejecting requests. */
const recentMs = 5000

/**
 * Sends a write, and repeats its check and the write if `send` throws `OutdatedCheck`. Behind a rate limiter, only one
 * write at a time does this, so that the checks do not delay each other.
 *
 * @throws ToolError (75) if a check is outdated even after five repetitions
 */
export async function sendWithCurrentChecks<T>(delays: RetryDelays, url: string, send: () => Promise<T>): Promise<T> {
  const repeated: unknown[] = []
  let endTurn: (() => void) | undefined
  try {
    for (;;) {
      try {
        return await send()
      } catch (error) {
        if (!(error instanceof OutdatedCheck)) throw error
        if (!endTurn && delays.sumSince(clock.now() - recentMs) > 0) {
          endTurn = await delays.checkLock.acquire()
          // Another write may have repeated the check in the meantime.
          continue
        }
        repeated.push(error.repeat)
        const repetitionNumber = repeated.filter((each) => each === error.repeat).length
        if (repetitionNumber > maxRepetitions)
          throw new ToolError(
            `requests to ${url} are rate limited or retried too often to check the change right before it is sent: raise the rate limit, or make fewer changes at once.`,
            'temporary',
          )
        await error.repeat(repetitionNumber === maxRepetitions)
      }
    }
  } finally {
    endTurn?.()
  }
}

/** Thrown instead of sending the first write of a dry run (`RMQCTL_DRY_RUN`), to end the command. */
export class DryRunEnd extends Error {}
