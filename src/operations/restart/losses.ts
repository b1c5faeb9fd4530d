import {createRequest, indexByKey} from '../../client/api/queues/request.ts'
import {hasRates} from '../../client/api/statistics.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {supports} from '../../model/capabilities.ts'
import {type Count, countOf, describeMessages, isAvailable} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'
import {listVersions, type NodeState} from './nodes.ts'
import {formatQueueName, hasSingleCopy, type ObservedQueue} from './queues.ts'

/** Messages that a restart would lose. */
export interface MessageLoss {
  queue: ObservedQueue
  messages: Count
  cause: keyof typeof causeTexts
}

const causeTexts = {
  exclusive: 'the queue is exclusive to a connection',
  'auto-delete': 'the queue is deleted when its last consumer disconnects',
  'not-durable': 'the queue is not durable',
  transient: 'transient messages are not recovered after a restart',
  publishes: 'RabbitMQ before 3.13 can confirm and drop what is published to the queue while its node is down',
} as const

/**
 * Lists the messages that are lost when the `stopping` nodes restart. Transient ones are known only from the
 * statistics.
 *
 * @param nodeNames all cluster members
 * @see https://www.rabbitmq.com/docs/queues#durability
 */
export function listLosses(
  queues: readonly ObservedQueue[],
  nodeNames: readonly string[],
  stopping: readonly string[],
): MessageLoss[] {
  if (stopping.length === 0) return []
  return queues.flatMap((queue) => findLoss(queue, nodeNames, stopping) ?? [])
}

/**
 * Lists the durable queues on the `stopping` nodes that were published to in the last minute, if the broker may confirm and
 * drop such messages while a node is down: `GET /api/queues`. Without message rates, any queue may have publishers.
 */
export async function listDroppedPublishes(
  client: HttpClient,
  queues: readonly ObservedQueue[],
  states: readonly NodeState[],
  stopping: readonly string[],
): Promise<MessageLoss[]> {
  const nodeNames = states.map(({name}) => name)
  const isLasting = ({durable, exclusive, auto_delete}: ObservedQueue) => durable && !exclusive && !auto_delete
  const exposed = queues.filter(
    (queue) => isLasting(queue) && hasSingleCopy(queue, nodeNames) && stopping.includes(queue.node ?? ''),
  )
  if (exposed.length === 0 || supports(listVersions(states), 'bindingsOfDownQueues')) return []
  const columns = ['vhost', 'name', 'message_stats.publish_details.avg_rate']
  const rates =
    (await hasRates(client)) &&
    indexByKey(await createRequest(client, '/queues')(columns, {msg_rates_age: '60', msg_rates_incr: '5'}))
  return exposed
    .filter((queue) => !rates || rates.get(keyOf(queue))?.message_stats?.publish_details?.avg_rate)
    .map((queue) => ({queue, messages: 'unknown', cause: 'publishes'}))
}

function findLoss(
  queue: ObservedQueue,
  nodeNames: readonly string[],
  stopping: readonly string[],
): MessageLoss | undefined {
  const messages = countOf(queue)
  if (queue.type !== 'classic' || messages === 0 || !isAvailable(queue)) return undefined
  // Its consumers may be connected to any node, and mirrors do not help.
  if (queue.auto_delete && !queue.exclusive && queue.statistics.consumers !== 0)
    return {queue, messages, cause: 'auto-delete'}
  if (!stopping.includes(queue.node ?? '') || !hasSingleCopy(queue, nodeNames)) return undefined
  if (queue.exclusive) return {queue, messages, cause: 'exclusive'}
  if (!queue.durable) return {queue, messages, cause: 'not-durable'}
  const transientCount = countTransient(queue)
  return transientCount === 0 ? undefined : {queue, messages: transientCount, cause: 'transient'}
}

/**
 * The broker collects `messages` and `messages_persistent` on separate timers (seen on 3.10.8 and 4.2.5), so their
 * difference is reliable only for a queue whose length does not change.
 */
function countTransient(queue: ObservedQueue): Count {
  const {messages, messages_persistent: persistent, consumers} = queue.statistics
  if (messages === undefined || persistent === undefined) return 'unknown'
  if (reportsTransient(queue)) return messages > persistent ? messages - persistent : 'unknown'
  const isIdle = consumers === 0 && messages === queue.messages
  return isIdle ? Math.max(0, messages - persistent) : 0
}

/**
 * Whether the statistics prove that there are transient messages. `messages_ram` also reveals those with an empty body.
 */
const reportsTransient = ({statistics}: ObservedQueue): boolean =>
  statistics.message_bytes !== statistics.message_bytes_persistent ||
  Number(statistics.messages_ram) > Number(statistics.messages_persistent)

/** Whether the statistics of a classic queue may not describe the messages that it holds now. */
export function hasOutdatedStatistics(queue: ObservedQueue): boolean {
  const {type, messages, statistics} = queue
  if (type !== 'classic' || !isAvailable(queue) || messages === 0) return false
  return messages !== statistics.messages || (messages !== statistics.messages_persistent && !reportsTransient(queue))
}

/** Says, as a clause, how many messages a queue would lose in the rolling restart, and why. */
export const describeLoss = ({queue, messages, cause}: MessageLoss): string =>
  `${formatQueueName(queue)} on ${queue.node} would lose ${describeMessages(messages)}, because ${causeTexts[cause]}`

/** Like `describeLoss`, with the ways to proceed. */
export const describeRefusedLoss = (loss: MessageLoss): string =>
  `${describeLoss(loss)}: ${loss.cause === 'publishes' ? 'stop its publishers and wait a minute' : 'move them'}, or add --allow-data-loss`
