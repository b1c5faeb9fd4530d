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

/** Thrown by a guard to have the client repeat a check, and then try the write again. */
export class OutdatedCheck extends Error {
  constructor(readonly repeat: () => Promise<void>) {
    super()
  }
}

/** Thrown by a guard if the broker already has the state that the write would bring about. */
export class AlreadyApplied extends Error {}

/** The maximum number of times that one check is repeated for one write. */
const maxRepetitions = 5

/** A rate limiter that has delayed a request within this time is probably still at its limit. */
const recentMs = 5000

/**
 * Calls `send` until it no longer throws OutdatedCheck, and repeats each outdated check. Behind a rate limiter, only
 * one write at a time repeats its checks, because the checks of other writes would delay it again.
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
