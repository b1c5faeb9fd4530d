import {clock} from '../lib/clock.js'
import {ToolError} from '../lib/errors.js'
import type {HttpClient} from './http/client.js'

const maxAttempts = 5

/**
 * Creates a guard (see `HttpClient.withGuard`) for writes that are safe only right after a check. If a rate limiter has
 * paused the client, the guard repeats the check until one has run without a pause. Concurrent writes share it.
 *
 * @param check must send no write through the guarded client
 * @returns a function that throws the errors of `check`, and ToolError (75) if every check is paused too
 */
export function repeatAfterPause(client: HttpClient, check: () => Promise<void>): () => Promise<void> {
  let checkedAt = Number.NEGATIVE_INFINITY
  let repetition: Promise<void> | undefined
  const repeat = async () => {
    for (let attempt = 1; client.lastPauseEnd > checkedAt; attempt++) {
      if (attempt > maxAttempts)
        throw new ToolError(
          `the rate limit of ${client.url} is too low to check the change right before it is sent.`,
          'temporary',
        )
      const startedAt = clock.now()
      await check()
      checkedAt = startedAt
    }
  }
  return () => (repetition ??= repeat().finally(() => (repetition = undefined)))
}
