import {createRequest, indexByKey} from '../../client/api/queues/request.ts'
import {listWithAndWithoutTotals} from '../../client/api/queues/totals.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {needsQuorum, type Queue} from '../../model/queue.ts'
import {availabilityFields, isAvailable} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'

/** A queue with its current count and replicas. `statistics` lag by seconds, and are absent for a new queue. */
export type ObservedQueue = Queue & {statistics: Partial<Queue>}

const replicaFields = ['members', 'online', 'slave_nodes', 'synchronised_slave_nodes']
const currentFields = ['vhost', 'name', 'durable', 'messages', ...availabilityFields, ...replicaFields]
const statisticsFields = [
  'messages',
  'messages_persistent',
  'messages_ram',
  'message_bytes',
  'message_bytes_persistent',
  'consumers',
  'sync_messages',
  'effective_policy_definition',
  'members',
  'online',
]

/**
 * Fetches the queues of all virtual hosts, sorted, with three `GET /api/queues` requests. The mirrors need their own,
 * because the response with totals has outdated ones (seen on 3.13.7).
 */
export async function fetchObservedQueues(client: HttpClient): Promise<ObservedQueue[]> {
  const request = createRequest(client, '/queues')
  const [[withTotals, declared], withStatistics] = await Promise.all([
    listWithAndWithoutTotals(client, request, currentFields),
    request(['vhost', 'name', ...statisticsFields], {}),
  ])
  const [totalsByKey, statisticsByKey] = [indexByKey(withTotals), indexByKey(withStatistics)]
  return declared
    .sort((a, b) => compareBytes(a.vhost, b.vhost) || compareBytes(a.name, b.name))
    .flatMap((queue) => {
      const {messages, state} = totalsByKey.get(keyOf(queue)) ?? {}
      // Clients delete temporary queues all the time.
      if (!totalsByKey.has(keyOf(queue)) && (queue.exclusive || queue.auto_delete)) return []
      const statistics: Partial<Queue> = statisticsByKey.get(keyOf(queue)) ?? {}
      // Old versions have the members of a stream only in its statistics.
      const members = queue.members ?? statistics.members
      const online = queue.online ?? statistics.online
      return {
        ...queue,
        ...(messages !== undefined && {messages}),
        ...(state !== undefined && isAvailable(queue) && {state}),
        ...(members && {members}),
        ...(online && {online}),
        statistics,
      }
    })
}

/**
 * Returns how many mirrors a queue's policy asks for; `undefined` if its statistics lack that policy so far.
 *
 * @param nodeNames all cluster members
 * @see https://www.rabbitmq.com/docs/3.13/ha#mirroring-arguments
 */
export function countRequiredMirrors(queue: ObservedQueue, nodeNames: readonly string[]): number | undefined {
  if (!queue.slave_nodes || queue.exclusive) return 0
  const {'ha-mode': mode, 'ha-params': params} = queue.statistics.effective_policy_definition ?? {}
  if (mode === 'all') return nodeNames.length - 1
  if (mode === 'exactly') return Math.min(Number(params), nodeNames.length) - 1
  if (mode === 'nodes' && Array.isArray(params))
    return Math.max(0, nodeNames.filter((name) => params.includes(name)).length - 1)
  return undefined
}

/** Whether a queue has no mirrors, and its policy asks for none. False for any quorum queue or stream. */
export const hasSingleCopy = (queue: ObservedQueue, nodeNames: readonly string[]): boolean =>
  !needsQuorum(queue) && !queue.slave_nodes?.length && countRequiredMirrors(queue, nodeNames) === 0

/** Names a queue in a message, such as `queue 'orders' in vhost '/'`. */
export const formatQueueName = ({type, vhost, name}: Pick<Queue, 'type' | 'vhost' | 'name'>): string =>
  `${type === 'stream' ? 'stream' : 'queue'} '${name}' in vhost '${vhost}'`
