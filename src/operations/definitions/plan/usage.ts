import {ignoreError, StatisticsDisabled} from '../../../lib/errors.js'

/** Determines what would be lost by deleting a queue or a virtual host. */

import * as consumers from '../../../client/api/consumers.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import {type Count, countOf, describeOutage, isAvailable} from '../../../model/queue_counts.js'

export interface QueueUsage {
  /** Whether the message count may be seconds old. */
  isStale: boolean
  messages: Count
  /** Unknown if statistics are disabled. */
  consumers: Count
  /** Set if the queue is unavailable: see `describeOutage`. */
  outage?: string
}

/**
 * Whether deleting a queue may lose messages or cancel consumers. A queue whose message count is stale or unknown
 * counts as non-empty.
 */
export const mayLoseData = ({isStale, messages, consumers}: QueueUsage) => isStale || messages !== 0 || consumers !== 0

/** Fetches the message and consumer counts of all queues in a virtual host, indexed by queue name. */
export async function fetchQueueUsage(client: HttpClient, vhost: string): Promise<Map<string, QueueUsage>> {
  const [liveQueues, liveConsumers] = await Promise.all([
    queues.listWithCounts(client, vhost),
    consumers.list(client, vhost, ['queue.name']).catch(ignoreError(StatisticsDisabled)),
  ])
  const consumersByQueue = liveConsumers && groupBy(liveConsumers, ({queue}) => queue.name)
  const toUsage = (queue: queues.Queue): QueueUsage => ({
    isStale: queues.hasStaleCounts(queue),
    messages: countOf(queue),
    consumers: consumersByQueue ? (consumersByQueue.get(queue.name)?.length ?? 0) : 'unknown',
    ...(!isAvailable(queue) && {outage: describeOutage(queue)}),
  })
  return new Map(liveQueues.map((queue) => [queue.name, toUsage(queue)]))
}
