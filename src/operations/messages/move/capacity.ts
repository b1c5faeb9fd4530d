import {fetchRouting} from '../../../client/api/bindings/topology.js'
import * as overview from '../../../client/api/overview.js'
import {fetchPolicyRules} from '../../../client/api/policies/rules.js'
import * as queues from '../../../client/api/queues/index.js'
import {listUnavailable} from '../../../client/api/queues/unavailable.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {formatDuration, formatSize} from '../../../lib/numbers.js'
import {supports} from '../../../model/capabilities.js'
import {findDeadLetterRoute} from '../../../model/dead_letters.js'
import {resolveEffectivePolicy} from '../../../model/effective_policy.js'
import type {Queue} from '../../../model/queue.js'
import {type Count, describeOutage, sumOf} from '../../../model/queue_counts.js'
import {backlogLimits, Retention} from '../../../model/retention.js'
import type {Routing} from '../../../model/routing.js'
import {fetchFreshDepth} from '../../state/counts.js'
import {fetchPossibleDeliveryLimits} from './delivery_limit.js'

type QueueDefinition = Pick<Queue, 'name' | 'type' | 'arguments'>

/** A queue, which need not exist yet, with the limits that its arguments and policies set. */
export interface QueueLimits {
  vhost: string
  name: string
  retention: Retention
}

/**
 * Computes the limits of queues from their arguments and the policies of the virtual host, in the order of the input.
 * The broker may take several seconds to report the effective policy of a new queue.
 */
export async function fetchQueueLimits(
  client: HttpClient,
  vhost: string,
  queueDefinitions: readonly QueueDefinition[],
): Promise<QueueLimits[]> {
  const rules = await fetchPolicyRules(client, vhost)
  return queueDefinitions.map((queue) => {
    const policy = resolveEffectivePolicy({queue: queue.name, type: queue.type}, rules)
    return {vhost, name: queue.name, retention: new Retention(queue, policy, rules.version)}
  })
}

/** Like `fetchQueueLimits`, for one queue. */
export const fetchLimits = async (client: HttpClient, vhost: string, queue: QueueDefinition) =>
  (await fetchQueueLimits(client, vhost, [queue]))[0] as QueueLimits

/** The number and size of the messages in a queue, or of those to be moved to it. */
export interface MessageVolume {
  messages: Count
  /** Called only if the size matters, because it is slow. See `fetchMessageBytes`. */
  bytes: () => Promise<Count>
}

export const emptyVolume: MessageVolume = {messages: 0, bytes: async () => 0}

/**
 * Returns how many messages can be published before any of these queues rejects one; `Infinity` if there is no such
 * limit. A shovel requeues a rejected message, and a quorum queue counts that toward its delivery limit, at which it
 * drops the message.
 *
 * @param lossyQueues queues with `drop-head` overflow that must not overflow either
 */
export async function fetchMinCapacity(
  client: HttpClient,
  receivers: readonly QueueLimits[],
  lossyQueues: ReadonlySet<QueueLimits> = new Set(),
): Promise<number> {
  const limitedQueues = receivers.filter(
    (queue) =>
      (!queue.retention.dropsOldest || lossyQueues.has(queue)) && Number.isFinite(queue.retention.limit('max-length')),
  )
  const capacities = limitedQueues.map(async (queue) => {
    const {messages} = await fetchFreshDepth(client, queue)
    return Math.max(0, queue.retention.limit('max-length') - messages)
  })
  return Math.min(...(await Promise.all(capacities)))
}

/**
 * Returns the names of the queues that may receive the dead letters of a queue; empty if it has no dead-letter
 * exchange.
 *
 * @see https://www.rabbitmq.com/docs/dlx
 */
export const findDeadLetterQueues = (limits: QueueLimits, routing: Routing): Set<string> =>
  new Set(findDeadLetterRoute(limits, routing)?.queues)

/**
 * Checks that the dead-letter queues of a queue are available. The broker drops dead letters routed to a queue that is
 * down.
 *
 * @throws ToolError (69) if one of them is not
 */
export async function assertDeadLettersArrive(
  client: HttpClient,
  vhost: string,
  queue: QueueDefinition,
): Promise<void> {
  const unavailable = await listUnavailable(client, vhost)
  if (unavailable.length === 0) return
  const [limits, routing] = await Promise.all([fetchLimits(client, vhost, queue), fetchRouting(client, vhost)])
  const route = findDeadLetterRoute(limits, routing)
  if (!route) return
  // Messages that were moved to the queue can have any routing key.
  const receivers = new Set([
    ...route.queues,
    ...routing.findReachableQueues(route.exchange, {routingKey: route.routingKey}),
  ])
  const unavailableReceiver = unavailable.find(({name}) => receivers.has(name))
  if (unavailableReceiver)
    throw new ToolError(
      `dead-letter ${describeOutage(unavailableReceiver)}, so rejected messages would be dropped: try again when it is running.`,
      'unavailable',
    )
}

/**
 * Returns a predicate that tests whether the dead letters of a queue certainly reach a queue without limits, directly or
 * through other queues. Moved messages keep their routing keys, so these can be any, whatever the bindings of the queue.
 */
export async function fetchDeadLetterPredicate(
  client: HttpClient,
  vhost: string,
): Promise<(queue: QueueLimits) => boolean> {
  const [routing, allQueues, unavailable] = await Promise.all([
    fetchRouting(client, vhost),
    queues.list(client, vhost, ['name', 'type', 'arguments']),
    listUnavailable(client, vhost),
  ])
  const limitsByName = new Map((await fetchQueueLimits(client, vhost, allQueues)).map((queue) => [queue.name, queue]))
  // The broker drops dead letters routed to a queue that is down.
  for (const {name} of unavailable) limitsByName.delete(name)
  const retainsDeadLetters = (
    {name, retention}: QueueLimits,
    key: string | undefined,
    visited: readonly string[],
  ): boolean => {
    const exchange = retention.get('dead-letter-exchange')
    if (exchange === undefined || visited.includes(name)) return false
    const routingKey = retention.get('dead-letter-routing-key')?.toString() ?? key
    const retains = (receiver: string) => {
      const next = limitsByName.get(receiver)
      return next !== undefined && (!hasLimits(next) || retainsDeadLetters(next, routingKey, [...visited, name]))
    }
    return routing.reachesQueue(String(exchange), {routingKey}, retains) === 'certainly'
  }
  return (queue) => retainsDeadLetters(queue, undefined, [])
}

/** Returns whether a queue has any limit that can make it reject or drop messages. */
export const hasLimits = ({retention}: QueueLimits): boolean =>
  backlogLimits.some((limit) => Number.isFinite(retention.limit(limit)))

/**
 * Returns, as a clause, why a queue would lose messages that are moved to it, or `undefined` if it would keep them. A
 * dead-lettered message does not count as lost if another queue retains it.
 *
 * @param isIdle whether the queue has no consumers
 * @param fetchPredicate lets the checks of many queues share one `fetchDeadLetterPredicate`
 */
export async function findLossReason(
  client: HttpClient,
  queue: QueueLimits,
  incoming: MessageVolume,
  {isIdle, ...current}: MessageVolume & {isIdle: boolean},
  fetchPredicate = () => fetchDeadLetterPredicate(client, queue.vhost),
): Promise<string | undefined> {
  const {name, retention} = queue
  if (isIdle && Number.isFinite(retention.limit('expires'))) return describeExpiry(queue)
  const ttl = retention.limit('message-ttl')
  const reason =
    isIdle && Number.isFinite(ttl)
      ? `'${name}' has no consumer and deletes messages after ${formatDuration(ttl)}`
      : await findDropReason(queue, incoming, current)
  if (reason === undefined || (await fetchPredicate())(queue)) return undefined
  return reason
}

/** Describes, as a clause, what happens to a queue that has `expires` and no consumers. */
export const describeExpiry = ({name, retention}: QueueLimits): string =>
  `'${name}' is deleted with its messages after being unused for ${formatDuration(retention.limit('expires'))}`

/**
 * Returns, as a clause, why a queue would drop or dead-letter its oldest messages, or `undefined` if it would keep all
 * of them.
 *
 * @see https://www.rabbitmq.com/docs/maxlength
 */
export async function findDropReason(
  {name, retention}: QueueLimits,
  incoming: MessageVolume,
  current: MessageVolume,
): Promise<string | undefined> {
  if (!retention.dropsOldest) return undefined
  const [maxLength, total] = [retention.limit('max-length'), sumOf([incoming.messages, current.messages])]
  if (mayExceed(total, maxLength)) {
    const effect =
      total === 'unknown' ? ', and the message count is unknown' : ` and would drop ${total - maxLength} of ${total}`
    return `'${name}' keeps at most ${maxLength} messages${effect}`
  }
  const [maxBytes, bytes] = [retention.limit('max-length-bytes'), await sumBytesIfLimited(retention, incoming, current)]
  if (!mayExceed(bytes, maxBytes)) return undefined
  const effect = bytes === 'unknown' ? ', and their size is unknown' : ' and would drop the rest'
  return `'${name}' keeps at most ${formatSize(maxBytes)} of messages${effect}`
}

/** Returns whether the incoming and current messages together may exceed `max-length-bytes`. */
export const mayExceedByteLimit = async (retention: Retention, ...volumes: MessageVolume[]): Promise<boolean> =>
  mayExceed(await sumBytesIfLimited(retention, ...volumes), retention.limit('max-length-bytes'))

/** Returns whether these messages together may exceed `max-length` or `max-length-bytes`. */
export const mayOverflow = async (retention: Retention, ...volumes: MessageVolume[]): Promise<boolean> =>
  mayExceed(sumOf(volumes.map(({messages}) => messages)), retention.limit('max-length')) ||
  mayExceedByteLimit(retention, ...volumes)

const mayExceed = (count: Count, limit: number): boolean =>
  count === 'unknown' ? Number.isFinite(limit) : count > limit

/**
 * Counting bytes takes seconds, so it is done only if the queue has a byte limit. Empty queues are skipped: they may
 * have no statistics yet.
 */
async function sumBytesIfLimited(retention: Retention, ...volumes: MessageVolume[]): Promise<Count> {
  if (!Number.isFinite(retention.limit('max-length-bytes'))) return 'unknown'
  return sumOf(await Promise.all(volumes.filter(({messages}) => messages !== 0).map(({bytes}) => bytes())))
}

/**
 * Returns whether a requeued message goes to the tail of the queue, so that the next get returns a different one. This
 * applies to quorum queues without a delivery limit (seen on 3.13.7, and on 4.0.5 and 4.2.5 with a limit of -1; not on
 * 3.10.8).
 */
export async function requeuesAtTail(client: HttpClient, queue: Queue): Promise<boolean> {
  if (queue.type !== 'quorum') return false
  const {rabbitmq_version: version} = await overview.get(client)
  return (
    supports(version, 'requeueAtTail') && !(await fetchPossibleDeliveryLimits(client, queue)).every(Number.isFinite)
  )
}
