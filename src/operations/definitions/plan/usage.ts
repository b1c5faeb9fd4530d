/** What would go with a queue or with a virtual host. */

import * as consumers from '../../../client/api/consumers.js'
import {type Count, countOf, describeOutage, isAvailable} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {groupBy} from '../../../lib/text.js'
import {kinds} from '../kinds/index.js'
import type {Kind} from '../kinds/kind.js'
import {readLive} from './live_state.js'

export interface Usage {
  type: string
  messages: Count
  consumers: number
  /** Set if the queue is unavailable: see `describeOutage`. */
  outage?: string
}

/** Whether something may be lost with a queue. One whose count is old or unknown counts as holding messages. */
export const isLoss = ({type, messages, consumers}: Usage) =>
  queues.hasOldCounts({type}) || messages !== 0 || consumers > 0

/** How much each queue of a virtual host is used, by its name. */
export async function usageOf(client: HttpClient, name: string): Promise<Map<string, Usage>> {
  const [all, consuming] = await Promise.all([
    queues.listCounted(client, name),
    consumers.list(client, name, ['queue.name']),
  ])
  const counts = groupBy(consuming, ({queue}) => queue.name)
  const usage = (queue: queues.Queue): Usage => ({
    type: queue.type,
    messages: countOf(queue),
    consumers: counts.get(queue.name)?.length ?? 0,
    ...(!isAvailable(queue) && {outage: describeOutage(queue)}),
  })
  return new Map(all.map((queue) => [queue.name, usage(queue)]))
}

/** All objects in a virtual host that people have made. */
export async function contentsOf(client: HttpClient, name: string): Promise<[Kind, JsonObject][]> {
  const live = await readLive(client, kinds, [name])
  return kinds
    .filter(({identity}) => identity[0] === 'vhost')
    .flatMap((kind) => live.all(kind).map((item): [Kind, JsonObject] => [kind, item]))
    .filter(([kind, item]) => !kind.isBuiltIn?.(item) && item.exclusive !== true)
}
