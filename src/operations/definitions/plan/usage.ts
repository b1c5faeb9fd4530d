/** Determines what would be lost by deleting a queue or a virtual host. */

import * as consumers from '../../../client/api/consumers.js'
import {type Count, countOf, describeOutage, isAvailable} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'

export interface QueueUsage {
  type: string
  messages: Count
  consumers: number
  /** Set if the queue is unavailable: see `describeOutage`. */
  outage?: string
}

/**
 * Whether deleting a queue may lose messages or cancel consumers. A queue whose message count is stale or unknown
 * counts as non-empty.
 */
export const mayLoseData = ({type, messages, consumers}: QueueUsage) =>
  queues.hasStaleCounts({type}) || messages !== 0 || consumers > 0

/** Fetches the message and consumer counts of all queues in a virtual host, indexed by queue name. */
export async function fetchQueueUsage(client: HttpClient, vhost: string): Promise<Map<string, QueueUsage>> {
  const [liveQueues, liveConsumers] = await Promise.all([
    queues.listWithCounts(client, vhost),
    consumers.list(client, vhost, ['queue.name']),
  ])
  const consumersByQueue = groupBy(liveConsumers, ({queue}) => queue.name)
  const toUsage = (queue: queues.Queue): QueueUsage => ({
    type: queue.type,
    messages: countOf(queue),
    consumers: consumersByQueue.get(queue.name)?.length ?? 0,
    ...(!isAvailable(queue) && {outage: describeOutage(queue)}),
  })
  return new Map(liveQueues.map((queue) => [queue.name, toUsage(queue)]))
}
