import * as bindings from '../../../client/api/bindings/index.js'
import {fetchRouting} from '../../../client/api/bindings/topology.js'
import * as exchanges from '../../../client/api/exchanges/index.js'
import * as queues from '../../../client/api/queues/index.js'
import {assertAvailable} from '../../../client/api/queues/unavailable.js'
import * as session from '../../../client/api/session/index.js'
import {hasStatistics} from '../../../client/api/statistics.js'
import {ignoreNotFound, QueueNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {Queue} from '../../../model/queue.js'
import {fetchCountIfKnown, fetchMessageBytes, type ResourceRef} from '../../state/counts.js'
import * as capacity from './capacity.js'
import {type DeliveryLimitPlan, planDeliveryLimit} from './delivery_limit.js'
import {fetchSourceNodes, mayBecomeUnroutable} from './node_failures.js'
import {TemporaryRoute} from './route.js'

const fields = ['name', 'type', 'auto_delete', 'arguments', 'messages', 'consumers']

/** The queue that messages are moved from. */
export interface MoveSource extends ResourceRef, DeliveryLimitPlan {
  type: string
}

/**
 * @throws ToolError (65) if the queue does not exist
 * @throws QueueUnavailable
 */
async function fetchAvailableQueue(client: HttpClient, {vhost, name}: ResourceRef): Promise<Queue> {
  session.assertNoNewline(name)
  await assertAvailable(client, vhost, [name])
  return queues.get(client, vhost, name, fields).catch(async (error) => {
    throw error instanceof QueueNotFound ? await queues.notFoundErrorWithHint(client, vhost, name) : error
  })
}

/**
 * Fetches the source queue of a move and checks that a shovel can consume from it.
 *
 * @throws ToolError (65) if it does not exist, (69) if it is unavailable, a stream or an auto-delete queue, (2) if it
 *   may drop messages during the move
 */
export async function fetchMoveSource(
  client: HttpClient,
  queueRef: ResourceRef,
  isLossAllowed: boolean,
): Promise<MoveSource> {
  const queue = await fetchAvailableQueue(client, queueRef)
  const {type, auto_delete: isAutoDelete} = queue
  if (type === 'stream')
    throw new ToolError(`'${queueRef.name}' is a stream: its messages can be read, but not moved.`, 'unavailable')
  if (isAutoDelete)
    throw new ToolError(
      `'${queueRef.name}' is an auto-delete queue: it would be deleted after the move, with any remaining messages.`,
      'unavailable',
    )
  const plan = await planDeliveryLimit(client, {...queue, ...queueRef})
  if (plan.dropReason && !isLossAllowed) throw dataLossError(plan.dropReason)
  return {...queueRef, type, ...plan}
}

/** The queue or exchange that messages are moved to. */
export interface MoveDestination {
  name: string
  route: TemporaryRoute
  /** The destination queue, if there is exactly one. */
  queue?: ResourceRef | undefined
  /** The names of all queues that may receive messages, in the virtual host of the route. */
  receivers: readonly string[]
  /** Returns how many messages the destination can accept now. */
  fetchCapacity: () => Promise<number>
  /** Whether messages may return to the source, because they are rejected or unroutable. */
  mayRequeue: boolean
}

/**
 * Checks a destination queue and opens a route to it. The caller must close the route.
 *
 * @param total the number of messages to move
 * @throws ToolError (65) if the queue does not exist, (69) if it is unavailable, (2) if messages would be lost
 */
export async function openQueueDestination(
  client: HttpClient,
  queueRef: ResourceRef,
  source: MoveSource,
  total: number,
  isLossAllowed: boolean,
): Promise<MoveDestination> {
  const {vhost, name} = queueRef
  const queue = await fetchAvailableQueue(client, queueRef)
  const limits = await capacity.fetchLimits(client, vhost, queue)
  if (!isLossAllowed) await assertCapacity(client, limits, queue, source, total)
  return {
    name,
    queue: queueRef,
    receivers: [name],
    fetchCapacity: () => capacity.fetchMinCapacity(client, [limits]),
    mayRequeue: !limits.retention.dropsOldest,
    route: await TemporaryRoute.toQueue(client, source, queueRef),
  }
}

/** @throws ToolError (2) if the queue would lose incoming messages */
async function assertCapacity(
  client: HttpClient,
  limits: capacity.QueueLimits,
  queue: Queue,
  source: MoveSource,
  total: number,
): Promise<void> {
  if (!capacity.hasLimits(limits)) return
  const messages = await fetchCountIfKnown(client, limits)
  const incoming = {messages: total, bytes: () => fetchMessageBytes(client, source)}
  const current = {messages, bytes: () => fetchMessageBytes(client, limits), isIdle: !queue.consumers}
  const reason = await capacity.findLossReason(client, limits, incoming, current)
  if (reason !== undefined) throw dataLossError(reason)
}

/** Creates the error (2) that refuses a move. */
export const dataLossError = (reason: string) =>
  new ToolError(`nothing was moved: ${reason}. To move them anyway, add --allow-data-loss.`, 'differs')

/**
 * A route cannot guard queues behind an exchange that it does not own.
 *
 * @throws ToolError (2) if one of the queues needs a guard
 */
async function assertStaysRoutable(client: HttpClient, source: MoveSource, vhost: string, names: Iterable<string>) {
  const nodes = await fetchSourceNodes(client, source)
  for (const name of names)
    if (await ignoreNotFound(mayBecomeUnroutable(client, {vhost, name}, nodes)))
      throw dataLossError(`before 3.13, RabbitMQ drops the messages for '${name}' if its node stops during the move`)
}

/** The exchange types for which a copy with the same bindings routes identically. */
const copyableExchangeTypes = ['direct', 'fanout', 'topic', 'headers']

/**
 * Checks a destination exchange and opens a route to it. Unroutable messages stay in the source. The caller must close
 * the route.
 *
 * @param total the number of messages to move
 * @throws ToolError (65) if the exchange does not exist, (69) if it has no bindings or a queue behind it is
 *   unavailable, (2) if it or a queue behind it may drop messages
 */
export async function openExchangeDestination(
  client: HttpClient,
  exchangeRef: ResourceRef,
  source: MoveSource,
  total: number,
  isLossAllowed: boolean,
): Promise<MoveDestination> {
  const {vhost, name} = exchangeRef
  const exchange = await exchanges.find(client, vhost, name)
  if (!exchange) throw new ToolError(`there is no exchange '${name}' in vhost '${vhost}'.`, 'dataError')
  const outgoingBindings = (
    await bindings.list(client, vhost, ['source', 'destination', 'destination_type', 'routing_key', 'arguments'])
  ).filter((binding) => binding.source === name)
  const alternate = await exchanges.findAlternateExchange(client, vhost, exchange)
  const routing = await fetchRouting(client, vhost)
  const receiverNames = routing.findReachableQueues(name)
  await assertAvailable(client, vhost, [...receiverNames])
  if (outgoingBindings.length === 0 && alternate === undefined)
    throw new ToolError(
      `exchange '${name}' has no bindings and would drop all messages: bind a queue to it with declare_binding.`,
      'unavailable',
    )
  // A queue whose consumers are unknown counts as having none.
  const consumerFields = (await hasStatistics(client)) ? ['consumers'] : []
  const receiverQueues = (
    await queues.list(client, vhost, ['name', 'type', 'auto_delete', 'exclusive', 'arguments', ...consumerFields])
  ).filter((queue) => receiverNames.has(queue.name))
  const receiverLimits = await capacity.fetchQueueLimits(client, vhost, receiverQueues)
  if (!isLossAllowed)
    await Promise.all(
      receiverLimits.map((limits, index) =>
        assertCapacity(client, limits, receiverQueues[index] as Queue, source, total),
      ),
    )
  const route = new TemporaryRoute(client, source, vhost)

  const destination = {
    name,
    route,
    receivers: [...receiverNames],
    fetchCapacity: () => capacity.fetchMinCapacity(client, receiverLimits),
    mayRequeue: receiverLimits.some(({retention}) => !retention.dropsOldest),
  }
  const doDownstreamExchangesRouteAll = outgoingBindings.every(
    ({destination: target, destination_type: type}) => type === 'queue' || routing.routesEveryMessage(target),
  )
  const isCaughtByAlternate =
    alternate !== undefined && routing.routesEveryMessage(alternate) && doDownstreamExchangesRouteAll
  // An auto-delete or exclusive queue can disappear with its consumer during the move.
  const isLongLived = (receiver: string) =>
    receiverQueues.some((queue) => queue.name === receiver && !queue.auto_delete && !queue.exclusive)
  const isAlwaysRouted = routing.reachesQueue(name, {}, isLongLived) === 'certainly'
  if (isCaughtByAlternate || isAlwaysRouted || isLossAllowed) {
    if (!isLossAllowed) await assertStaysRoutable(client, source, vhost, receiverNames)
    await route.open(async () => route.bind(await route.addExchange('fanout'), {name, type: 'exchange'}))
    return destination
  }
  if (vhost !== source.vhost || !copyableExchangeTypes.includes(exchange.type) || !doDownstreamExchangesRouteAll)
    throw dataLossError(`exchange '${name}' drops unroutable messages`)
  const indirectReceivers = outgoingBindings.flatMap(({destination: target, destination_type: type}) =>
    type === 'queue' ? [] : [...routing.findReachableQueues(target)],
  )
  await assertStaysRoutable(client, source, vhost, indirectReceivers)
  await route.open(async () => {
    const fallbackExchange = await route.addExchange('fanout', {suffix: 'rest'})
    await route.bind(fallbackExchange, {name: source.name, type: 'queue'})
    const exchangeCopy = await route.addExchange(exchange.type, {alternateExchange: fallbackExchange})
    for (const {destination: target, destination_type: type, routing_key: key, arguments: args} of outgoingBindings)
      await route.bind(exchangeCopy, {name: target, type}, key, args)
  })
  return {...destination, mayRequeue: true}
}
