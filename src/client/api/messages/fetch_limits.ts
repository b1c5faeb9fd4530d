import {HttpError} from '../../../lib/errors.ts'
import {cachePerClient} from '../../http/cache.ts'
import type {HttpClient} from '../../http/client.ts'
import {nodeSupports} from '../versions.ts'

const getKnownLimit = cachePerClient(async () => ({count: Number.MAX_SAFE_INTEGER}))

/**
 * Calls `fetch` for `count` messages, or for as many as the broker allows in one request. The limit may be configured below or
 * above its default, and only a refusal reveals it to every user. A refused request has fetched nothing.
 */
export async function fetchWithinLimit<T>(
  client: HttpClient,
  count: number,
  fetch: (count: number) => Promise<T>,
): Promise<T> {
  const known = await getKnownLimit(client)
  const requested = Math.min(count, known.count)
  try {
    return await fetch(requested)
  } catch (error) {
    const limit = HttpError.is(error, 400) && /^Invalid count value.* between 1 and (\d+)/.exec(error.reason)?.[1]
    if (!limit || !(Number(limit) < requested)) throw error
    known.count = Number(limit)
    return fetch(known.count)
  }
}

/**
 * Counts the ready messages that the broker's limits have kept out of its reply to a fetch of `count`. Without such limits, a
 * reply is short only if the remaining messages have expired or been consumed meanwhile.
 */
export async function countCutOff(
  client: HttpClient,
  fetched: readonly {message_count?: unknown}[],
  count: number,
): Promise<number> {
  const missing = Math.min(count - fetched.length, Number(fetched.at(-1)?.message_count))
  return missing > 0 && (await nodeSupports(client, 'fetchLimits')) ? missing : 0
}

/** Says, as a clause, that `countCutOff` has found `count` messages. */
export const describeCutOff = (count: number, queue: string): string =>
  `the broker limits the messages and bytes of one request (management.polling_consumer), and has left out ${count} more of '${queue}'`
