import {setTimeout} from 'node:timers/promises'

import {TimedOut} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import {now} from '../http/deadline.js'
import type {Queue} from './queue.js'

/** Statistics are collected every 5 seconds, and quorum queues report at the same interval. */
const patienceMs = 10_000
const pauseMs = 500

/** The members that `isLasting` reads. One of the two lists must have them. */
export const signs = ['state', 'exclusive', 'auto_delete'] as const

/** Temporary queues are not worth waiting for: if clients create them all the time, every list would be delayed. */
const isLasting = ({state = 'running', exclusive, auto_delete: isTemporary}: Queue) =>
  state === 'running' && !exclusive && !isTemporary

/**
 * `live` comes from the queues themselves, `counted` from the statistics. For streams only the statistics have the
 * counts.
 */
export interface Lists {
  live: Queue[]
  counted: Queue[]
}

/**
 * Adds missing members to queues. Waits for the statistics of new queues, because only the statistics contain the
 * number of consumers.
 *
 * @param isWhole whether a queue has all members that were asked for
 * @param count fetches the statistics again
 */
export async function fillMissing(
  client: HttpClient,
  queues: Queue[],
  lists: Lists,
  isWhole: (queue: Queue) => boolean,
  count: () => Promise<Queue[]>,
): Promise<Queue[]> {
  const live = indexByName(lists.live)
  const fill = (counted: Map<string, Queue>) =>
    queues.flatMap((queue) => {
      if (isWhole(queue)) return [queue]
      const own = counted.get(getKey(queue))
      // The queue may have been deleted in the meantime.
      if (!own) return []
      return isWhole(own) ? [own] : [{...own, ...live.get(getKey(queue))}]
    })
  const isAwaited = (queue: Queue) => !isWhole(queue) && isLasting(queue)
  let all = fill(indexByName(lists.counted))
  if (!all.some(isAwaited) || !(await hasStatistics(client))) return all
  const end = now() + patienceMs
  try {
    while (all.some(isAwaited) && now() < end) {
      await setTimeout(pauseMs)
      all = fill(indexByName(await count()))
    }
  } catch (error) {
    // When --timeout is over, an incomplete list is better than none.
    if (!(error instanceof TimedOut)) throw error
  }
  return all
}

const getKey = ({vhost, name}: Queue) => JSON.stringify([vhost, name])

const indexByName = (queues: Queue[]) => new Map(queues.map((queue) => [getKey(queue), queue]))

/** The broker may be configured without statistics, like the plain Docker image. */
export const hasStatistics = async (client: HttpClient) =>
  !(await client.get<{disable_stats?: boolean}>('/overview', {columns: 'disable_stats'})).disable_stats
