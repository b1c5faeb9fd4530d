import {clock} from '../../lib/clock.js'
import {ToolError} from '../../lib/errors.js'
import type {RetryDelays} from './delays.js'

/**
 * A check that runs immediately before each attempt of a write. If the guard throws, the request is not sent.
 *
 * @param hasWritten whether an earlier write of the guarded client may have taken effect. Lost attempts of the current
 *   write are not counted.
 */
export type Guard = (hasWritten: boolean) => Promise<void> | void

/** Thrown just before a write if the check of its precondition is too old. The client calls `repeat`, and tries again. */
export class OutdatedCheck extends Error {
  constructor(readonly repeat: () => Promise<void>) {
    super()
  }
}

/** Thrown by the check before a write if the broker already has the state that the write would bring about. */
export class AlreadyApplied extends Error {}

/** The maximum number of times that one check is repeated for one write. */
const maxRepetitions = 5

/** How long after it has delayed a request a rate limiter is assumed to be still at its limit. */
const recentMs = 5000

/**
 * Sends a request, and starts over whenever the check of a precondition is too old (OutdatedCheck), after repeating that
 * check. Behind a rate limiter, only one write at a time repeats its checks, because the checks of other writes would
 * delay it again.
 *
 * @param url for the error message
 * @throws ToolError (75) if a check is outdated after each repetition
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
        if (repeated.filter((each) => each === error.repeat).length === maxRepetitions)
          throw new ToolError(
            `requests to ${url} are rate limited or retried too often to check the change right before it is sent: raise the rate limit, or make fewer changes at once.`,
            'temporary',
          )
        repeated.push(error.repeat)
        await error.repeat()
      }
    }
  } finally {
    endTurn?.()
  }
}

/** Thrown in place of the first write of a dry run. */
export class DryRunEnd extends Error {}
