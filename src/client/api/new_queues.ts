import {ignoreError, TimedOut} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'
import type {HttpClient} from '../http/client.js'
import type {Queue} from './queue.js'
import {hasStatistics} from './statistics.js'

/** Statistics are collected every 5 seconds, and quorum queues report at the same interval. */
const statisticsTimeoutMs = 10_000
const pollIntervalMs = 500

/** The fields that `isLongLived` reads. One of the two listings must have them. */
export const lifetimeFields = ['state', 'exclusive', 'auto_delete'] as const

/** Temporary queues are not waited for: if clients create them continuously, every listing would be delayed. */
const isLongLived = ({state = 'running', exclusive, auto_delete: isAutoDelete}: Queue) =>
  state === 'running' && !exclusive && !isAutoDelete

/**
 * `live` is reported by the queues themselves. `counted` comes from the statistics database, which is the only source
 * of counts for streams.
 */
export interface QueueListings {
  live: Queue[]
  counted: Queue[]
}

/**
 * Fills in missing fields of queues. Polls for up to ten seconds for the statistics of new queues, because only the
 * statistics contain the consumer count. Does not poll if `GET /api/overview` reports that statistics are disabled.
 *
 * @param isComplete whether a queue has all requested fields
 * @param fetchStatistics lists the queues with statistics again
 */
export async function fillMissingFields(
  client: HttpClient,
  queues: Queue[],
  listings: QueueListings,
  isComplete: (queue: Queue) => boolean,
  fetchStatistics: () => Promise<Queue[]>,
): Promise<Queue[]> {
  const live = indexByName(listings.live)
  const fill = (statisticsByKey: Map<string, Queue>) =>
    queues.flatMap((queue) => {
      if (isComplete(queue)) return [queue]
      const statistics = statisticsByKey.get(getKey(queue))
      // The queue may have been deleted in the meantime.
      if (!statistics) return []
      return isComplete(statistics) ? [statistics] : [{...statistics, ...live.get(getKey(queue))}]
    })
  const isPending = (queue: Queue) => !isComplete(queue) && isLongLived(queue)
  let result = fill(indexByName(listings.counted))
  if (!result.some(isPending) || !(await hasStatistics(client))) return result
  const refill = async () => {
    result = fill(indexByName(await fetchStatistics()))
    return result
  }
  const until = (queues: Queue[]) => !queues.some(isPending)
  const polling = client.waitFor('the statistics of new queues', () =>
    poll(refill, {initial: result, until, intervalMs: pollIntervalMs, timeoutMs: statisticsTimeoutMs}),
  )
  // When --timeout expires, an incomplete list is better than none.
  return (await polling.catch(ignoreError(TimedOut))) ?? result
}

const getKey = ({vhost, name}: Queue) => JSON.stringify([vhost, name])

const indexByName = (queues: Queue[]) => new Map(queues.map((queue) => [getKey(queue), queue]))
