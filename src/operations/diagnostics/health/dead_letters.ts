import {groupBy, groupValues} from '../../../lib/collections.js'
import {formatCount, formatQuantity} from '../../../lib/numbers.js'
import type {Messages} from '../../../model/binding_match.js'
import type {DeadLetterRoute} from '../../../model/dead_letters.js'
import {describeState, isAvailable} from '../../../model/queue_counts.js'
import type {QueueSnapshot} from '../../snapshot/history.js'
import {type ClusterView, healthRule} from '../cluster_view.js'
import {type FindingSubject, findingsByVhost, queueCommandArgs, queueFinding} from '../finding.js'
import {findReachedLimit} from './limits.js'

/** Why dead letters reach no queue. */
interface DeadEnd {
  object: FindingSubject
  /** A clause that follows the object. */
  problem: string
  /** Whether it affects every dead letter, or only those with routing keys that may not be in use. */
  isCertain: boolean
}

/**
 * One policy can set the same dead-letter target for many queues, so findings are grouped by target instead of by
 * queue.
 */
export const deadLettersRule = healthRule('unroutable-dead-letters', 'data-loss', (cluster) => {
  const deadEnds = cluster.queues.flatMap((queue) => {
    // Those that a queue still holds are not lost. See `stuckDeadLettersRule`.
    const deadEnd = queue.messages_dlx ? undefined : findDeadEnd(cluster, queue)
    return deadEnd ? [{deadEnd, queue}] : []
  })
  return groupValues(deadEnds, ({deadEnd}) => JSON.stringify(deadEnd)).map((group) => {
    const [{deadEnd, queue}] = group
    const [firstName = '', ...otherNames] = group.map(({queue: {name}}) => name).sort()
    const othersSuffix = otherNames.length > 0 ? ` and ${formatCount(otherNames.length)} more` : ''
    return {
      severity: deadEnd.isCertain ? 'error' : 'warning',
      objects: [deadEnd.object],
      message: `${deadEnd.problem}, so dead-lettered messages from queue ${JSON.stringify(firstName)}${othersSuffix} ${deadEnd.isCertain ? 'are' : 'may be'} lost`,
      command: queueCommandArgs('describe_queue', {vhost: queue.vhost, name: firstName}),
    }
  })
})

/**
 * With the `at-least-once` strategy, a quorum queue holds its dead letters until every target has confirmed them, and
 * retries every few minutes.
 *
 * @see https://www.rabbitmq.com/docs/quorum-queues#dead-lettering
 */
export const stuckDeadLettersRule = healthRule('stuck-dead-letters', 'stuck', (cluster) =>
  cluster.queues.flatMap((queue) => {
    if (!queue.messages_dlx) return []
    const obstacle = findObstacle(cluster, queue)
    // A busy queue always has some in flight.
    if (!obstacle && Number(queue.message_stats?.publish_details?.avg_rate ?? 0) >= queue.messages_dlx) return []
    const held = `holds ${formatQuantity(queue.messages_dlx, 'dead letter')}`
    const message = obstacle
      ? `${held} that it cannot deliver: ${obstacle}`
      : `${held} that no target has confirmed yet`
    return {...queueFinding(queue, message), severity: obstacle ? 'error' : 'warning'}
  }),
)

/** `stuckDeadLettersRule` reports the queues that already hold dead letters. */
export const deadLetterTargetDownRule = healthRule('dead-letter-target-down', 'down', (cluster) => {
  const sources = cluster.queues.filter((queue) => isAvailable(queue) && !queue.messages_dlx)
  const findDownTarget = (queue: QueueSnapshot) =>
    cluster.findDeadLetterQueues(queue).find((next) => !isAvailable(next))
  return [...groupBy(sources, findDownTarget)].flatMap(([target, queues]) => {
    if (!target) return []
    const message = `cannot dead-letter to queue ${JSON.stringify(target.name)}, which ${describeState(target)}: dead letters may be lost unless the strategy is at-least-once`
    return findingsByVhost('queue', queues, () => ({severity: 'warning', message, command: ['cluster_status']}))
  })
})

/** Returns, as a sentence, what keeps the dead letters of a queue from being confirmed. */
function findObstacle(cluster: ClusterView, queue: QueueSnapshot): string | undefined {
  const deadEnd = findDeadEnd(cluster, queue)
  if (deadEnd) return `${deadEnd.object.kind} ${JSON.stringify(deadEnd.object.name)} ${deadEnd.problem}`
  for (const target of cluster.findDeadLetterQueues(queue)) {
    const subject = `queue ${JSON.stringify(target.name)}`
    if (!isAvailable(target)) return `${subject} ${describeState(target)}`
    if (findReachedLimit(cluster, target) && !cluster.retention(target).dropsOldest) return `${subject} is full`
  }
  return undefined
}

/** Returns `undefined` if a queue has no dead-letter exchange, or if nothing suggests that dead letters are unroutable. */
function findDeadEnd(cluster: ClusterView, queue: QueueSnapshot): DeadEnd | undefined {
  const route = cluster.deadLetterRoute(queue)
  if (!route) return undefined
  const {vhost} = queue
  const object = {kind: 'exchange', vhost, name: route.exchange} as const
  if (route.arrival === 'never') return {...explainNoArrival(cluster, queue, route), isCertain: true}
  // The broker drops a message that returns to a queue without having been rejected in between.
  if (route.queues.length === 1 && route.queues[0] === queue.name && cluster.retention(queue).isDelayQueue)
    return {
      object: {kind: 'queue', vhost, name: queue.name},
      problem: 'dead-letters expired messages to itself, which is a cycle',
      isCertain: route.arrival === 'certainly',
    }
  // Other exchange types filter on purpose, but a direct exchange needs a binding for every key.
  const isDirect = cluster.state(vhost).routing.findExchange(object.name)?.type === 'direct'
  const uncertainRoute = route.uncertainRoutes.find(({arrival}) => arrival === 'never' || isDirect)
  if (!uncertainRoute) return undefined
  const problem =
    uncertainRoute.arrival === 'never'
      ? `sends ${describeKeys(uncertainRoute.messages)} to no queue`
      : 'matches only some routing keys'
  return {object, problem, isCertain: false}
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
