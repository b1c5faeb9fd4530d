import {listBySource} from '../../../client/api/bindings/index.js'
import * as exchanges from '../../../client/api/exchanges/index.js'
import {assertAvailable} from '../../../client/api/queues/unavailable.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import {ToolError} from '../../../lib/errors.js'
import {toCanonicalJson} from '../../../lib/json.js'
import type {VhostState} from '../../../model/vhost_state.js'
import type {ResourceRef} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {warnOfUnroutableDeadLetters} from './dead_letter_keys.js'
import {dataLossError} from './errors.js'
import {fetchSourceNodes, mayBecomeUnroutable} from './node_failures.js'
import {type MoveResult, TemporaryRoute} from './route.js'
import {
  assertNoLoss,
  describeReceivers,
  describeStaged,
  type MoveDestination,
  type MoveRequest,
  type MoveSource,
  openFilteredDestination,
  withKeyedQueue,
} from './source_destination.js'
import {type BindingPattern, StagedRoute} from './staged_route.js'
import {type TransferTarget, toExchangeTarget} from './staging_queues.js'

/**
 * Checks that no queue in `names` loses its bindings if a node stops during a move to an exchange, as an unmirrored classic
 * queue does before 3.13. The destination exchange would then drop that queue's messages as unroutable.
 *
 * @throws ToolError (2) if one of the queues may become unroutable
 */
async function assertStaysRoutable(client: HttpClient, source: MoveSource, vhost: string, names: Iterable<string>) {
  const name = await findUnguardedQueue(client, source, vhost, names)
  if (name !== undefined)
    throw dataLossError(`before 3.13, RabbitMQ drops the messages for '${name}' if its node stops during the move`)
}

async function findUnguardedQueue(client: HttpClient, source: MoveSource, vhost: string, names: Iterable<string>) {
  const nodes = await fetchSourceNodes(client, source)
  for (const name of names) if (await ignoreNotFound(mayBecomeUnroutable(client, {vhost, name}, nodes))) return name
  return undefined
}

/**
 * Returns a queue in `names` that may stop receiving messages during a move, or `undefined`. Either the queue may be deleted
 * automatically, as an exclusive one is, or it loses its bindings while its node is down (before 3.13).
 */
const findUnreliableQueue = async (
  client: HttpClient,
  source: MoveSource,
  state: VhostState,
  names: readonly string[],
) => names.find((name) => !state.isLongLived(name)) ?? findUnguardedQueue(client, source, state.facts.vhost, names)

/** The exchange types for which a copy with the same bindings routes identically. */
const copyableExchangeTypes = ['direct', 'fanout', 'topic', 'headers']

type Binding = VhostState['topology']['bindings'][number]

const listOutgoing = (state: VhostState, exchange: string) =>
  state.topology.bindings.filter(({source}) => source === exchange)

/** Whether every message that matches a binding reaches a queue. */
const leadsToQueue = ({routing}: VhostState, {destination, destination_type: type}: Binding) =>
  type === 'queue' || routing.reachesQueue(destination) === 'certainly'

/**
 * Whether every message published to `exchange` reaches a queue.
 *
 * @param routingKey if given, only messages with this routing key are considered
 */
function routesAll(state: VhostState, exchange: string, routingKey?: string): boolean {
  const {routing} = state
  if (routing.reachesQueue(exchange, {routingKey}, state.isLongLived) === 'certainly') return true
  const alternate = routing.findAlternateExchange(exchange)
  if (alternate === undefined || routing.reachesQueue(alternate) !== 'certainly') return false
  return listOutgoing(state, exchange).every((binding) => leadsToQueue(state, binding))
}

const toKey = (pattern: BindingPattern) => toCanonicalJson([pattern.routing_key, pattern.arguments])

/**
 * Whether `exchange` routes to a queue every message that matches one of `patterns` (routing keys and arguments of bindings).
 */
function routesPatterns(state: VhostState, exchange: string, patterns: readonly BindingPattern[]): boolean {
  const routed = listOutgoing(state, exchange).filter((binding) => leadsToQueue(state, binding))
  const keys = new Set(routed.map(toKey))
  return patterns.every((pattern) => keys.has(toKey(pattern))) || routesAll(state, exchange)
}

const loadRoutes = (client: HttpClient, {vhost, name}: ResourceRef, request: MoveRequest) =>
  loadVhost(client, vhost, {exchanges: [name], queues: withKeyedQueue([], request)})

/**
 * Whether an exchange's bindings before a move (`earlier`) all led straight to queues, and each still has a
 * counterpart: a binding to any queue, with the same routing key and arguments. This is a quick test, with one request,
 * that the exchange still routes the moved messages.
 */
async function keepsQueueBindings(client: HttpClient, {vhost, name}: ResourceRef, earlier: readonly Binding[]) {
  const isToQueue = (binding: Binding) => binding.destination_type === 'queue'
  if (!earlier.every(isToQueue)) return false
  const keys = new Set((await listBySource(client, vhost, name)).filter(isToQueue).map(toKey))
  return earlier.every((binding) => keys.has(toKey(binding)))
}

/**
 * Checks the destination exchange of a move, and opens a `TemporaryRoute` to it, which the caller must close.
 *
 * Messages that the exchange cannot route return to the source queue if all of these hold:
 *
 * - The exchange is a direct, fanout, topic or headers exchange in the source's virtual host.
 * - Each of its bindings leads to a queue, or to an exchange that routes every message to a queue.
 * - --routing-key is not given.
 *
 * Otherwise the exchange drops them, which needs --allow-data-loss.
 *
 * @throws ToolError (65) if the exchange does not exist, (69) if it has no route (see `assertHasRoute`) or a queue
 *   behind it is unavailable, (2) if it or a queue behind it may drop messages and --allow-data-loss is not given
 */
export async function openExchangeDestination(
  client: HttpClient,
  exchangeRef: ResourceRef,
  request: MoveRequest,
): Promise<MoveDestination> {
  const {source, total, routingKey, isLossAllowed} = request
  const {vhost, name} = exchangeRef
  const exchange = await loadExchange(client, exchangeRef, request)
  const {state, receivers} = exchange
  await assertAvailable(client, vhost, receivers)
  assertHasRoute(exchange, routingKey)
  if (!isLossAllowed) await assertNoLoss(client, state, receivers, request)
  const route = new TemporaryRoute(client, source, vhost)
  const destination = {name, route, ...describeReceivers(client, state, receivers, request)}
  if (total === 0) return destination

  const unroutable = decideUnroutable(exchange, request)
  if (!isLossAllowed) await assertNothingDropped(client, source, exchange, unroutable)
  const bypassReason = await findBypassReason(client, source, exchange, unroutable)
  if (bypassReason) {
    const hasWaited = await request.acceptWarning(
      `the messages would arrive through a temporary exchange, because '${name}' ${bypassReason}. A consumer that republishes them there, as Celery does to retry a task, loses them. To avoid this, move them to a queue.`,
    )
    if (hasWaited) return openExchangeDestination(client, exchangeRef, {...request, since: clock.now()})
  }
  await warnOfUnroutableDeadLetters(client, state, receivers, {...request, exchange: name})
  const openSorting = bypassReason ? openExchangeCopy : openSortedDestination
  const open = unroutable === 'returned' ? openSorting : openUnsortedDestination
  const opened = await open(client, exchange, destination, request)
  return {...opened, mayDeliverRejected: receivers.length > 1 && destination.mayRequeue}
}

/** The destination exchange of a move, with the bindings and queues that it had before the move began. */
interface LoadedExchange extends ResourceRef {
  type: string
  internal: boolean
  /** The bindings whose source is the exchange. */
  bindings: readonly Binding[]
  /** The name of the alternate exchange, if there is one. */
  alternate: string | undefined
  /** All queues behind the exchange. A CC header can route a message to any of them, whatever its routing key is. */
  receivers: readonly string[]
  state: VhostState
}

/** Loads an exchange with its routes and queues. @throws ToolError (65) if the exchange does not exist */
async function loadExchange(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  request: MoveRequest,
): Promise<LoadedExchange> {
  const exchange = await exchanges.find(client, vhost, name)
  if (!exchange) throw new ToolError(`there is no exchange '${name}' in vhost '${vhost}'.`, 'dataError')
  const state = await loadRoutes(client, {vhost, name}, request)
  return {
    vhost,
    name,
    type: exchange.type,
    internal: exchange.internal,
    bindings: listOutgoing(state, name),
    alternate: state.routing.findAlternateExchange(name),
    receivers: state.findReceivers(name),
    state,
  }
}

/**
 * Checks that the destination exchange can route messages.
 *
 * @throws ToolError (69) if it has neither bindings nor an alternate exchange, or routes `routingKey` to no queue
 */
function assertHasRoute({name, bindings, alternate, state}: LoadedExchange, routingKey: string | undefined): void {
  if (bindings.length === 0 && alternate === undefined)
    throw new ToolError(
      `exchange '${name}' has no bindings and would drop all messages: bind a queue to it with declare_binding.`,
      'unavailable',
    )
  if (routingKey !== undefined && state.routing.reachesQueue(name, {routingKey}) === 'never')
    throw new ToolError(`unroutable: no binding on '${name}' matches the routing key '${routingKey}'.`, 'unavailable')
}

/**
 * What happens to moved messages that the destination exchange cannot route. `none`: it routes all of them. `returned`:
 * rmqctl separates them beforehand and puts them back into the source queue. `dropped`: the exchange discards them.
 */
type Unroutable = 'none' | 'returned' | 'dropped'

function decideUnroutable(
  {vhost, name, type, bindings, state}: LoadedExchange,
  {source, routingKey}: MoveRequest,
): Unroutable {
  if (routesAll(state, name, routingKey)) return 'none'
  // Unroutable messages must not return to the source with another key.
  const isCopyable =
    routingKey === undefined &&
    vhost === source.vhost &&
    copyableExchangeTypes.includes(type) &&
    bindings.every((binding) => leadsToQueue(state, binding))
  return isCopyable ? 'returned' : 'dropped'
}

/**
 * Checks that the destination exchange would drop no message.
 *
 * @throws ToolError (2) if an exchange may drop messages as unroutable, now or when a node stops
 */
async function assertNothingDropped(
  client: HttpClient,
  source: MoveSource,
  {vhost, name, bindings, receivers, state}: LoadedExchange,
  unroutable: Unroutable,
): Promise<void> {
  if (unroutable === 'dropped') throw dataLossError(`exchange '${name}' drops unroutable messages`)
  const indirectReceivers = bindings.flatMap(({destination, destination_type: type}) =>
    type === 'queue' ? [] : [...state.routing.findReachableQueues(destination)],
  )
  await assertStaysRoutable(client, source, vhost, unroutable === 'returned' ? indirectReceivers : receivers)
}

/** Returns why a shovel must publish to a temporary exchange instead of the destination, such as `is internal`. */
async function findBypassReason(
  client: HttpClient,
  source: MoveSource,
  {internal, state, receivers}: LoadedExchange,
  unroutable: Unroutable,
): Promise<string | undefined> {
  const queue = unroutable === 'returned' ? await findUnreliableQueue(client, source, state, receivers) : undefined
  if (internal) return 'is internal'
  return queue === undefined ? undefined : `would drop them if '${queue}' went away`
}

/** Opens a route that publishes messages to an exchange without first setting aside those that it cannot route. */
async function openUnsortedDestination(
  client: HttpClient,
  {vhost, name, internal, bindings, alternate, receivers, state}: LoadedExchange,
  destination: MoveDestination,
  request: MoveRequest,
): Promise<MoveDestination> {
  const {source, routingKey} = request
  const entry = {vhost, name, internal}
  const stillRoutesAll = async () =>
    (alternate === undefined && (await keepsQueueBindings(client, entry, bindings))) ||
    routesAll(await loadRoutes(client, entry, request), name, routingKey)
  const stillRoutes = routesAll(state, name, routingKey) ? stillRoutesAll : undefined
  if (!request.filter)
    return {...destination, stillRoutes, route: await TemporaryRoute.toExchange(client, source, entry)}
  const openRoute: TransferTarget['openRoute'] = (each, from) => TemporaryRoute.toExchange(each, from, entry, from.name)
  return openFilteredDestination(client, {vhost, name, receivers, openRoute, stillRoutes}, request)
}

/**
 * Opens a route to an exchange that may be unable to route some of the moved messages. Messages that match none of its
 * bindings return to the source queue. The others are collected in a staging queue, and then published to the exchange
 * itself, so that consumers see its name instead of that of a temporary exchange.
 */
async function openSortedDestination(
  client: HttpClient,
  {type, bindings}: LoadedExchange,
  {name, receivers, fetchCapacity, findLoss}: MoveDestination,
  request: MoveRequest,
): Promise<MoveDestination> {
  const route = new StagedRoute(client, request.source, request)
  const {vhost} = route
  const entry = {vhost, name, internal: false}
  const stillRoutes = async () =>
    (await keepsQueueBindings(client, entry, bindings)) ||
    routesPatterns(await loadRoutes(client, entry, request), name, bindings)
  const openRoute: TransferTarget['openRoute'] = (each, from) => TemporaryRoute.toExchange(each, from, entry, from.name)
  await route.openStaged({type, alternate: 'unmatched', queueCount: 3}, async () => {
    await route.addReturnPath('unmatched')
    await route.addOnlyTarget({vhost, name, receivers, openRoute, stillRoutes}, bindings)
  })
  return {
    ...describeStaged(name, route),
    // Without a filter, the messages that do not fit need not leave the source.
    ...(!request.filter && {fetchCapacity, findLoss}),
    countUnroutable: () => route.returned.unmatched,
    recount: (result) => recountRouted(route, result, route.delivered.get(name) ?? 0),
    explainFailure: (error) => route.withDeliveries(error, 'moved'),
  }
}

/**
 * Corrects the result of a move to an exchange, in which the shovel has also counted the messages that went back to the
 * source queue. Unroutable messages become `rejected`, and those that --header did not select become `returned`.
 */
function recountRouted({returned}: StagedRoute, result: MoveResult, moved: number): MoveResult {
  const total = result.total - returned.unselected
  const rejected = result.isBlocked ? total - moved : Math.max(result.rejected, returned.unmatched)
  return {...result, total, moved, returned: returned.unselected, rejected}
}

/**
 * Opens a `StagedRoute` that publishes to a temporary copy of the destination exchange, with the same type and bindings. The
 * copy's alternate exchange collects unroutable messages, which return to the source queue.
 */
async function openExchangeCopy(
  client: HttpClient,
  {type, bindings}: LoadedExchange,
  destination: MoveDestination,
  request: MoveRequest,
): Promise<MoveDestination> {
  const route = new StagedRoute(client, request.source, request)
  const copyBindings = async (copy: string) => {
    await route.addReturnPath('unmatched')
    for (const each of bindings)
      await route.bind(copy, {name: each.destination, type: each.destination_type}, each.routing_key, each.arguments)
  }
  const countUnroutable = () => route.returned.unmatched
  if (!request.filter) {
    await route.openStaged({type, alternate: 'unmatched', queueCount: 1}, () => copyBindings(route.sortingExchange))
    return {...destination, route, countUnroutable}
  }
  const {name, receivers} = destination
  await route.openStaged({type: 'fanout', queueCount: 2}, async () => {
    const copy = await route.addExchange(type, {suffix: 'copy', alternateExchange: `${route.name}-unmatched`})
    await copyBindings(copy)
    const target = {...toExchangeTarget({vhost: route.vhost, name: copy}, receivers), name}
    await route.bind(route.sortingExchange, await route.addTarget(target, {isChecked: false}))
  })
  // The copy accepts unroutable messages too, so the route counts them as both delivered and returned.
  const recount = (result: MoveResult) =>
    recountRouted(route, result, (route.delivered.get(name) ?? 0) - countUnroutable())
  return {...describeStaged(name, route), countUnroutable, recount}
}
