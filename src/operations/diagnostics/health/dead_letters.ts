import {groupBy, groupValues} from '../../../lib/collections.ts'
import {formatCount, formatQuantity} from '../../../lib/numbers.ts'
import type {Messages} from '../../../model/binding_match.ts'
import type {DeadLetterRoute} from '../../../model/dead_letters.ts'
import {countPolls} from '../../../model/polling.ts'
import {describeState, isAvailable} from '../../../model/queue_counts.ts'
import type {QueueSnapshot} from '../../snapshot/history.ts'
import {
  expiresToItself,
  hasHadConsumer,
  isConsumed,
  isReceiving,
  isSustained,
  listRecentIncreases,
  maxUsualDelayMs,
} from '../activity.ts'
import {type ClusterView, healthRule, warningRule} from '../cluster_view.ts'
import {type FindingSubject, findingsByVhost, queueCommandArgs, queueFinding, type Severity} from '../finding.ts'
import {findReachedLimit} from './limits.ts'

/** Why dead letters reach no queue. */
interface DeadEnd {
  object: FindingSubject
  /** The problem, as a clause that follows the name of `object`, such as `does not exist`. */
  problem: string
  /**
   * Which dead letters are unroutable:
   * - `all`: every one.
   * - `some`: those with certain routing keys, which publishers may never use.
   * - `all-without-cc`: every one, unless an extra routing key in its `CC` header routes it.
   * - `some-without-cc`: as `some`, but the unroutable key may occur only in `CC` headers, where it does no harm.
   */
  affects: 'all' | 'all-without-cc' | 'some' | 'some-without-cc'
}

/** Reports dead-letter routes that lead to no queue, grouped by target, since one policy can set it for many queues. */
export const deadLettersRule = healthRule('unroutable-dead-letters', 'data-loss', (cluster) => {
  const deadEnds = cluster.queues.flatMap((queue) => {
    // A delayed will is dead-lettered to its MQTT topic, which need not have subscribers.
    if (queue.name.startsWith('mqtt-will-')) return []
    // The dead letters that a queue still holds are not lost. See `stuckDeadLettersRule`.
    const deadEnd = queue.messages_dlx ? undefined : findDeadEnd(cluster, queue)
    const verdict = deadEnd && judgeDeadEnd(cluster, queue, deadEnd)
    return verdict ? [{deadEnd, verdict, queue}] : []
  })
  return groupValues(deadEnds, ({deadEnd, verdict}) => JSON.stringify([deadEnd, verdict])).map((group) => {
    const [{deadEnd, verdict, queue}] = group
    const [firstName = '', ...otherNames] = group.map(({queue: {name}}) => name).sort()
    const othersSuffix = otherNames.length > 0 ? ` and ${formatCount(otherNames.length)} more` : ''
    return {
      severity: verdict.severity,
      objects: [deadEnd.object],
      message: `${deadEnd.problem}, so dead-lettered messages from queue ${JSON.stringify(firstName)}${othersSuffix} ${verdict.outcome}`,
      command: queueCommandArgs('describe_queue', {vhost: queue.vhost, name: firstName}),
    }
  })
})

const exceptions: Partial<Record<DeadEnd['affects'], string>> = {
  'all-without-cc': ', unless a CC header routes them',
  'some-without-cc': ', unless that key is used only in CC headers',
}

/** The finding is an error if dead letters are being lost now, and otherwise a warning. */
function judgeDeadEnd(
  cluster: ClusterView,
  queue: QueueSnapshot,
  {affects}: DeadEnd,
): {severity: Severity; outcome: string} | undefined {
  const verb = affects.startsWith('some') ? 'may' : 'would'
  const exception = exceptions[affects] ?? ''
  if (cluster.retention(queue).deadLettersAtLeastOnce) {
    const isUnused = queue.messages === 0 && queue.consumers === 0 && countPolls(queue) === 0
    return isUnused ? undefined : {severity: 'warning', outcome: `${verb} be stuck${exception}`}
  }
  const isBroken = affects === 'all' || (affects === 'all-without-cc' && hasCcRoutedNothing(cluster, queue))
  // A rejected message survives a cycle.
  const hasDeadLetters =
    hasExpiringMessages(cluster, queue) || (isRejecting(cluster, queue) && !expiresToItself(cluster, queue))
  if (isBroken && hasDeadLetters) return {severity: 'error', outcome: 'are lost'}
  return {severity: 'warning', outcome: `${verb} be lost${exception}`}
}

const hasExpiringMessages = (cluster: ClusterView, queue: QueueSnapshot) =>
  cluster.retention(queue).limit('message-ttl') <= maxUsualDelayMs &&
  (Boolean(queue.messages_ready) || isReceiving(queue)) &&
  queue.consumers === 0 &&
  !isConsumed(cluster, queue)

/** The broker does not count rejections, so they are inferred from deliveries not acknowledged, requeued or held. */
function isRejecting(cluster: ClusterView, queue: QueueSnapshot): boolean {
  const {message_stats: stats} = queue
  if (!queue.consumers || stats?.deliver_no_ack || stats?.get_no_ack) return false
  const acknowledged = listRecentIncreases(stats?.ack_details)
  const redelivered = listRecentIncreases(stats?.redeliver_details)
  const unsettled = listRecentIncreases(stats?.deliver_get_details).map(
    (delivered, index) => delivered - Number(acknowledged[index]) - Number(redelivered[index]),
  )
  // The counters are older than the number of unacknowledged messages, so the consumers may have held more.
  const prefetchLimit = cluster.findConsumers(queue).reduce((sum, consumer) => sum + consumer.prefetch_count, 0)
  const maxHeld = Math.max(prefetchLimit, Number(queue.messages_unacknowledged))
  return isSustained(unsettled) && unsettled.reduce((sum, count) => sum + count, 0) > maxHeld
}

/** Whether publishers seem to omit the `CC` header that a delay queue needs to route its expired messages. */
function hasCcRoutedNothing(cluster: ClusterView, queue: QueueSnapshot): boolean {
  const targets = cluster.findCcQueues(queue)
  const hasHadNoMessage = (target: QueueSnapshot) =>
    target.messages === 0 &&
    target.message_bytes_ready === 0 &&
    !hasHadConsumer(target) &&
    countPolls(target) === 0 &&
    !cluster.retention(target).isDelayQueue
  return (
    Number(queue.message_stats?.publish) > Number(queue.messages) &&
    targets.length > 0 &&
    targets.every(hasHadNoMessage)
  )
}

/**
 * Reports queues that cannot deliver their dead letters. With the `at-least-once` strategy, a quorum queue holds its
 * dead letters until every target has confirmed them, and retries every few minutes.
 *
 * @see https://www.rabbitmq.com/docs/quorum-queues#dead-lettering
 */
export const stuckDeadLettersRule = healthRule('stuck-dead-letters', 'stuck', (cluster) =>
  cluster.queues.flatMap((queue) => {
    if (!queue.messages_dlx) return []
    const mayBeInFlight = mayHaveInFlight(queue, queue.messages_dlx)
    const obstacle = findObstacle(cluster, queue, mayBeInFlight)
    if (!obstacle && mayBeInFlight) return []
    const held = `holds ${formatQuantity(queue.messages_dlx, 'dead letter')}`
    const message = obstacle
      ? `${held} that it cannot deliver: ${obstacle}`
      : `${held} that no target has confirmed yet`
    return {...queueFinding(queue, message), severity: obstacle ? 'error' : 'warning'}
  }),
)

/** The most dead letters that a quorum queue has in flight. The default of `dead_letter_worker_consumer_prefetch`. */
const maxInFlight = 32

/**
 * Whether `count` unconfirmed dead letters may be in flight rather than stuck. A queue that is fed by dead-lettering
 * has no publish rate, so its length is considered too.
 */
function mayHaveInFlight(queue: QueueSnapshot, count: number): boolean {
  if (Number(queue.message_stats?.publish_details?.avg_rate ?? 0) >= count) return true
  const wasShorter = queue.messages_details?.samples?.some(({sample}) => sample < count)
  return count <= maxInFlight && Boolean(queue.messages_ready || wasShorter)
}

/** Reports queues whose dead-letter queue is unavailable, except those that `stuckDeadLettersRule` reports. */
export const deadLetterTargetDownRule = warningRule('dead-letter-target-down', 'down', (cluster) => {
  const sources = cluster.queues.filter((queue) => isAvailable(queue) && !queue.messages_dlx)
  const findDownTarget = (queue: QueueSnapshot) =>
    cluster.findDeadLetterQueues(queue).find((next) => !isAvailable(next))
  return [...groupBy(sources, findDownTarget)].flatMap(([target, queues]) => {
    if (!target) return []
    const message = `cannot dead-letter to queue ${JSON.stringify(target.name)}, which ${describeState(target)}: dead letters may be lost unless the strategy is at-least-once`
    return findingsByVhost('queue', queues, () => ({message, command: ['cluster_status']}))
  })
})

/** Returns why a quorum queue cannot deliver its dead letters, such as `queue "failed" is full`, or `undefined`. */
function findObstacle(cluster: ClusterView, queue: QueueSnapshot, mayBeInFlight: boolean): string | undefined {
  const deadEnd = findDeadEnd(cluster, queue)
  if (deadEnd && (deadEnd.affects === 'all' || !mayBeInFlight))
    return `${deadEnd.object.kind} ${JSON.stringify(deadEnd.object.name)} ${deadEnd.problem}`
  for (const target of cluster.findDeadLetterQueues(queue)) {
    const subject = `queue ${JSON.stringify(target.name)}`
    if (!isAvailable(target)) return `${subject} ${describeState(target)}`
    if (findReachedLimit(cluster, target) && !cluster.retention(target).dropsOldest) return `${subject} is full`
  }
  return undefined
}

function findDeadEnd(cluster: ClusterView, queue: QueueSnapshot): DeadEnd | undefined {
  const route = cluster.deadLetterRoute(queue)
  if (!route) return undefined
  const {vhost} = queue
  const object = {kind: 'exchange', vhost, name: route.exchange} as const
  if (route.arrival === 'never')
    return {...explainNoArrival(cluster, queue, route), affects: route.ccQueues.length > 0 ? 'all-without-cc' : 'all'}
  if (expiresToItself(cluster, queue))
    return {
      object: {kind: 'queue', vhost, name: queue.name},
      problem: 'dead-letters expired messages to itself, which is a cycle',
      affects: route.arrival === 'certainly' ? 'all' : 'some',
    }
  // Other exchange types filter on purpose, but a direct exchange needs a binding for every key.
  const isDirect = cluster.state(vhost).routing.findExchange(object.name)?.type === 'direct'
  const uncertainRoute = route.uncertainRoutes.find(({arrival}) => arrival === 'never' || isDirect)
  if (!uncertainRoute) return undefined
  const problem =
    uncertainRoute.arrival === 'never'
      ? `sends ${describeKeys(uncertainRoute.messages)} to no queue`
      : 'matches only some routing keys'
  // rascal returns a retry to its queue by the additional key QUEUE.ROUTING_KEY.
  const {routingKey, keyPattern = ''} = uncertainRoute.messages
  const mayBeCcKey = uncertainRoute.arrival === 'never' && (routingKey ?? keyPattern).startsWith(`${queue.name}.`)
  return {object, problem, affects: mayBeCcKey ? 'some-without-cc' : 'some'}
}

function explainNoArrival(cluster: ClusterView, {vhost, name}: QueueSnapshot, route: DeadLetterRoute) {
  const {exchange, routingKey, uncertainRoutes} = route
  if (exchange === '')
    return {object: {kind: 'queue', vhost, name: routingKey ?? name} as const, problem: 'does not exist'}
  const object = {kind: 'exchange', vhost, name: exchange} as const
  if (!cluster.state(vhost).routing.findExchange(object.name)) return {object, problem: 'does not exist'}
  if (cluster.state(vhost).routing.reachesQueue(exchange) === 'never') return {object, problem: 'routes to no queue'}
  return {
    object,
    problem: `sends ${describeKeys(uncertainRoutes[0]?.messages ?? {routingKey: routingKey ?? name})} to no queue`,
  }
}

const describeKeys = ({routingKey, keyPattern = '#'}: Messages) =>
  routingKey === undefined ? `routing keys ${JSON.stringify(keyPattern)}` : `routing key ${JSON.stringify(routingKey)}`
