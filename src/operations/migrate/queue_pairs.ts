import {fetchRouting} from '../../client/api/bindings/topology.js'
import {countByQueue} from '../../client/api/consumers.js'
import {fetchPolicyRules} from '../../client/api/policies/rules.js'
import * as queues from '../../client/api/queues/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {compareSettings, compareTypes} from '../../model/behaviour/compare.js'
import type {QueueState} from '../../model/behaviour/settings.js'
import {countOf, describeOutage, isAvailable} from '../../model/queue_counts.js'
import type {Routing} from '../../model/routing.js'
import {fetchQueueLimits, findDeadLetterQueues, type QueueLimits} from '../messages/move/capacity.js'
import {withoutTemporaryPolicies} from '../state/activity.js'
import {listReceiversByQueue} from '../state/clients.js'
import type {ResourceRef} from '../state/counts.js'
import {isRmqctlObject} from '../temporary.js'
import type {ClusterClients} from './sides.js'

/** A queue on one of the two clusters. */
interface PairedQueue extends QueueLimits {
  type: string
  /** Whether the queue may have messages, or has any consumer. */
  isUsed: boolean
  /** Why its message count is unknown; `undefined` if it is known. */
  outage: string | undefined
  /** Whether it is down or has lost quorum. */
  isDown: boolean
  /** Whether an application consumes from it. Shovels that run on the same cluster do not count. */
  hasConsumer: boolean
  /** Whether it must have at most one active consumer: it has a single active consumer or an exclusive one. */
  hasSoleConsumer: boolean
  deadLetterQueues: string[]
  /** `undefined` if no queue of the virtual host has a dead-letter exchange. */
  routing: Routing | undefined
  state: QueueState
}

/** Fetches the queues of a virtual host by name, excluding auto-delete and exclusive queues. */
async function fetchPairedQueues(client: HttpClient, vhost: string): Promise<Map<string, PairedQueue>> {
  const [allQueues, rules, consumingClients, consumerCounts] = await Promise.all([
    queues.listWithCounts(client, vhost, ['arguments', 'durable', 'auto_delete', 'exclusive']),
    fetchPolicyRules(client, vhost).then(withoutTemporaryPolicies),
    listReceiversByQueue(client, vhost),
    countByQueue(client, vhost),
  ])
  const longLivedQueues = allQueues.filter(({auto_delete, exclusive}) => !auto_delete && !exclusive)
  const names = new Set(longLivedQueues.map(({name}) => name))
  const allLimits = await fetchQueueLimits(client, vhost, longLivedQueues)
  const hasDeadLettering = allLimits.some(({retention}) => retention.get('dead-letter-exchange') !== undefined)
  const routing = hasDeadLettering ? await fetchRouting(client, vhost) : undefined
  // The bindings of these queues are unknown, so they are not compared.
  for (const name of routing?.queuesWithUnknownBindings ?? []) names.delete(name)
  return new Map(
    longLivedQueues.map((queue, index) => {
      const {name, type} = queue
      const limits = allLimits[index] as QueueLimits
      const deadLetterQueues = routing
        ? [...findDeadLetterQueues(limits, routing)].filter((queueName) => names.has(queueName))
        : []
      const messages = countOf(queue)
      const isUsed = messages !== 0 || consumerCounts.has(name)
      const outage = messages === 'unknown' ? describeOutage(queue) : undefined
      const isDown = !isAvailable(queue)
      const hasConsumer = consumingClients.has(name)
      const hasSoleConsumer =
        queue.arguments['x-single-active-consumer'] === true ||
        consumingClients.get(name)?.some(({consumer}) => consumer?.exclusive) === true
      const state = {queue, rules}
      return [
        name,
        {...limits, type, isUsed, outage, isDown, hasConsumer, hasSoleConsumer, deadLetterQueues, routing, state},
      ]
    }),
  )
}

/** A queue that exists on both clusters. */
export interface QueuePair extends ResourceRef {
  old: PairedQueue
  new: PairedQueue
}

/**
 * Lists the queues that exist on both clusters and can be linked. Excludes streams, whose messages are not moved, and
 * auto-delete, exclusive, `amq.*` and rmqctl's temporary queues.
 */
export async function listQueuePairs(clusters: ClusterClients, vhost: string): Promise<QueuePair[]> {
  const [oldQueues, newQueues] = await Promise.all([
    fetchPairedQueues(clusters.old, vhost),
    fetchPairedQueues(clusters.new, vhost),
  ])
  return [...oldQueues].flatMap(([name, oldQueue]) => {
    const newQueue = newQueues.get(name)
    if (!newQueue || [oldQueue.type, newQueue.type].includes('stream')) return []
    if (name.startsWith('amq.') || isRmqctlObject(name)) return []
    return [{vhost, name, old: oldQueue, new: newQueue}]
  })
}

/**
 * Returns whether a queue only delays messages and expires unless its publishers redeclare it. Such a queue is not
 * linked: publishers redeclare it only on their own cluster, so its counterpart would expire with the messages. Without
 * a shovel, each instance forwards its own messages.
 */
export const isExpiringDelayQueue = ({old: {retention, hasConsumer}}: QueuePair): boolean =>
  retention.isDelayQueue && Number.isFinite(retention.limit('expires')) && !hasConsumer

/**
 * Returns, as a clause, what goes wrong when a shovel requeues messages, or `undefined` if they just wait. It requeues
 * them whenever it restarts, and for as long as its target is full or down.
 */
export function findRejectionRisk(
  source: PairedQueue,
  {retention, deadLetterQueues: [deadLetterQueue]}: PairedQueue,
): string | undefined {
  if (deadLetterQueue !== undefined && retention.get('overflow') === 'reject-publish-dlx' && !retention.dropsOldest)
    return `has overflow reject-publish-dlx, so a shovel would flood '${deadLetterQueue}' with copies whenever it is full`
  // The migration disables only the default limit.
  const isConfigured = source.type === 'quorum' && source.retention.get('delivery-limit') !== undefined
  const limit = source.retention.limit('delivery-limit')
  if (!isConfigured || !Number.isFinite(limit) || source.deadLetterQueues.length > 0) return undefined
  return `has no dead-letter queue on the other cluster, which may drop requeued messages at delivery-limit ${limit}`
}

/**
 * Returns, as a clause, why the target would lose messages that the source keeps, or `undefined` if it would not.
 * Current message counts are irrelevant, because all future messages take the same path.
 *
 * @param isGradual whether the consumers of the source keep running, so that the target may not get a consumer soon
 */
export function findSwitchBlocker(source: PairedQueue, target: PairedQueue, isGradual: boolean): string | undefined {
  if (target.isDown) return 'is not running'
  const deadLetterQueue = source.deadLetterQueues.find((name) => !target.deadLetterQueues.includes(name))
  if (deadLetterQueue !== undefined) return `does not dead-letter to '${deadLetterQueue}'`
  const routingKey = findUnroutableDeadLetterKey(source, target)
  if (routingKey !== undefined) return `has no dead-letter route for the routing key '${routingKey}'`
  const changes = [
    ...compareSettings(source.state, target.state),
    ...compareTypes(source.state, target.state, source.hasConsumer),
  ]
  // The same dead-letter queues may be reached through another exchange.
  const loss = changes.find(
    ({feature, impact}) => impact === 'loss' && !/^dead-letter-(exchange|routing-key)$/.test(feature),
  )
  if (loss) return `may lose messages: ${loss.message}`
  const limits = source.hasConsumer && !target.hasConsumer ? target.retention.listDroppingLimits() : []
  // Until the switch, the shovel's consumer keeps the target from expiring.
  const limit = limits.find((each) => isGradual || each === 'expires')
  return limit
    ? `has no consumer yet, and drops messages with ${limit} ${target.retention.limit(limit)}`
    : findRejectionRisk(source, target)
}

/** Tries the binding keys of the source's dead-letter exchange, and returns one that only the source routes. */
function findUnroutableDeadLetterKey(source: PairedQueue, target: PairedQueue): string | undefined {
  if (source.deadLetterQueues.length === 0 || source.retention.get('dead-letter-routing-key') !== undefined)
    return undefined
  const getExchange = ({retention}: PairedQueue) => String(retention.get('dead-letter-exchange'))
  const routes = (queue: PairedQueue, key: string) => {
    const routingKey = queue.retention.get('dead-letter-routing-key')?.toString() ?? key
    return (
      queue.routing?.reachesQueue(getExchange(queue), {routingKey}, (name) =>
        source.deadLetterQueues.includes(name),
      ) !== 'never'
    )
  }
  const keys = source.routing?.trace(getExchange(source)).flatMap(({binding}) => binding?.routing_key ?? [])
  return keys?.find((key) => routes(source, key) && !routes(target, key))
}
