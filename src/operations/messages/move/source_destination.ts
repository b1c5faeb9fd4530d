import * as queues from '../../../client/api/queues/index.js'
import {assertAvailable} from '../../../client/api/queues/unavailable.js'
import * as session from '../../../client/api/session/index.js'
import {QueueNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import {ToolError} from '../../../lib/errors.js'
import type {Queue} from '../../../model/queue.js'
import {findRefusal, isExempt} from '../../../model/risks/exemptions.js'
import {describeRisk} from '../../../model/risks/risk.js'
import type {VhostState} from '../../../model/vhost_state.js'
import type {ResourceRef} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {fetchMinCapacity, measureArrivalRisks, selectRejecting} from '../../state/risks.js'
import {warnOfDeniedConsumers} from '../lasting_exchange.js'
import {warnOfUnroutableDeadLetters} from './dead_letter_keys.js'
import {
  type DeliveryLimitPlan,
  describeDeadLettering,
  fetchDeadLetterQueues,
  planDeliveryLimit,
} from './delivery_limit.js'
import {dataLossError} from './errors.js'
import type {HeaderFilter} from './header_filter.js'
import {smallestSelection} from './header_filter.js'
import {type MoveResult, TemporaryRoute} from './route.js'
import {StagedRoute} from './staged_route.js'
import {type TransferTarget, toQueueTarget} from './staging_queues.js'

const fields = ['name', 'type', 'auto_delete', 'arguments']

/** The queue that messages are moved from. */
export interface MoveSource extends ResourceRef, DeliveryLimitPlan {
  type: string
}

/**
 * Fetches the definition of a queue that must be running.
 *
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
 *   may drop messages during the move and `isLossAllowed` is false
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
  if (plan.risk && !isLossAllowed) {
    const targets = await fetchDeadLetterQueues(client, {...queue, ...queueRef}, {mayWait: true})
    if (targets.length === 0)
      throw dataLossError(`${describeRisk(plan.risk)}, and no dead-letter queue is certain to keep them`)
    client.warn(`${describeDeadLettering(queueRef.name, targets)}.`)
  }
  return {...queueRef, type, ...plan}
}

/** The queue or exchange that messages are moved to. */
export interface MoveDestination {
  name: string
  route: TemporaryRoute
  /** The destination queue. Not set for a move to an exchange or through staging queues. */
  queue?: ResourceRef | undefined
  /**
   * The names of all queues that may receive the moved messages, in the destination's virtual host. Empty if the
   * messages reach them through staging queues.
   */
  receivers: readonly string[]
  /**
   * Returns how many more messages fit within the `max-length` of the receiving queues that reject publishes when full;
   * `Infinity` if there are no such queues.
   *
   * @param since a `clock.now()` time, by default now. Queue lengths measured before it are too old to use.
   */
  fetchCapacity: (since?: number) => Promise<number>
  /**
   * Reloads the receiving queues, and returns why they would lose messages if they got this many more. Returns `undefined`
   * if they would lose none, or with --allow-data-loss.
   */
  findLoss: (messages: number) => Promise<string | undefined>
  /**
   * Checks whether the destination exchange still routes every message to a queue. Only set if the shovel publishes straight
   * to that exchange, without a staging queue.
   */
  stillRoutes?: TransferTarget['stillRoutes']
  /** Whether a receiving queue may reject messages, which the shovel then requeues in the source queue. */
  mayRequeue: boolean
  /**
   * Whether one queue of the destination exchange may accept a message that another rejects. The message then also stays in
   * the source. A move stops before a queue reaches `max-length`, but cannot foresee `max-length-bytes` or other publishers.
   */
  mayDeliverRejected?: boolean
  /** Returns how many unroutable messages have been returned to the source so far. */
  countUnroutable?: () => number
  /**
   * Corrects the counts of a move that passes through temporary staging queues. The result says how many messages have
   * really reached the destination, and how many went back to the source queue.
   */
  recount?: (result: MoveResult) => MoveResult
  /** Adds to the error of a failed move how many messages were delivered before it. */
  explainFailure?: (error: unknown) => unknown
}

/** The source, the message count and the options of a move, for which its destination is checked and opened. */
export interface MoveRequest {
  source: MoveSource
  /** The number of messages to take from the source. For 0, no temporary objects are declared. */
  total: number
  /** Selects the messages to move. The other messages return to the source. */
  filter?: HeaderFilter | undefined
  /** The number of messages that match `filter` (--header), if it is known before the move. */
  selected?: number | undefined
  /**
   * A `clock.now()` time. Lengths of the destination queues that were measured before it are too old to prove that the
   * messages fit.
   */
  since: number
  /** Replaces the routing keys of the messages. */
  routingKey?: string | undefined
  isLossAllowed: boolean
  /**
   * Shows a warning before the move changes anything, and throws if the user declines to continue. Only the first call
   * of a move has an effect.
   *
   * @returns whether the user was asked. If so, the caller must check the destination again, since it may have changed
   *   meanwhile.
   */
  acceptWarning: (warning: string) => Promise<boolean>
}

/**
 * Checks that a queue can keep the messages of a move, and declares the exchanges through which they reach it. The caller
 * must close the `TemporaryRoute` in the result.
 *
 * @throws ToolError (65) if the queue does not exist, (69) if it is unavailable, (2) if messages would be lost
 */
export async function openQueueDestination(
  client: HttpClient,
  queueRef: ResourceRef,
  request: MoveRequest,
): Promise<MoveDestination> {
  const {vhost, name} = queueRef
  const {source, total, isLossAllowed} = request
  await fetchAvailableQueue(client, queueRef)
  const state = await loadVhost(client, vhost, {queues: withKeyedQueue([name], request)})
  if (!state.findQueue(name)) throw queues.notFoundError(vhost, name)
  if (!isLossAllowed) await assertNoLoss(client, state, [name], request)
  const destination = {name, queue: queueRef, ...describeReceivers(client, state, [name], request)}
  if (total === 0) return {...destination, route: new TemporaryRoute(client, source, vhost)}
  await warnOfUnroutableDeadLetters(client, state, [name], request)
  await warnOfDeniedConsumers(client, queueRef)
  if (request.filter) return openFilteredDestination(client, toQueueTarget(queueRef), request)
  return {...destination, route: await TemporaryRoute.toQueue(client, source, queueRef)}
}

/**
 * Opens the destination of a move that selects messages with --header. The matching messages first go to a temporary
 * queue. There they can be counted, to check that the destination can take that many.
 */
export async function openFilteredDestination(
  client: HttpClient,
  target: TransferTarget,
  request: MoveRequest,
): Promise<MoveDestination> {
  const route = new StagedRoute(client, request.source, request)
  await route.openStaged({type: 'fanout', queueCount: target.stillRoutes ? 2 : 1}, () =>
    route.addOnlyTarget({...target, routingKey: request.routingKey}, [{routing_key: '', arguments: {}}]),
  )
  return {...describeStaged(target.name, route), explainFailure: (error) => route.withDeliveries(error, 'moved')}
}

/**
 * Returns the `MoveDestination` for a move through staging queues. Its checks for capacity and loss always pass, because the
 * `StagedRoute` makes them itself.
 */
export const describeStaged = (name: string, route: StagedRoute): MoveDestination => ({
  name,
  route,
  receivers: [],
  mayRequeue: false,
  fetchCapacity: async () => Number.POSITIVE_INFINITY,
  findLoss: async () => undefined,
  recount: (result) => route.recount(result),
})

/**
 * Returns the names of the queues to load for a move's message loss check: `names`, plus the value of `--routing-key`. If a
 * moved message is later dead-lettered to the default exchange, it goes to the queue that has this key as its name.
 */
export const withKeyedQueue = (names: readonly string[], {routingKey}: MoveRequest) =>
  routingKey ? [...names, routingKey] : names

function measureMoveRisks(client: HttpClient, state: VhostState, names: readonly string[], request: MoveRequest) {
  const {source, total, filter, selected, routingKey, since} = request
  const volume = filter ? {...smallestSelection, messages: selected ?? 1} : {messages: total}
  return measureArrivalRisks(client, state, names, {source, routingKey, ...volume}, since)
}

/** Builds the part of a `MoveDestination` that checks the queues in `receivers` for free capacity and message loss. */
export const describeReceivers = (
  client: HttpClient,
  state: VhostState,
  receivers: readonly string[],
  request: MoveRequest,
) => ({
  receivers,
  async findLoss(total: number) {
    if (request.isLossAllowed) return undefined
    const current = await loadVhost(client, state.facts.vhost, {queues: withKeyedQueue(receivers, request)})
    const existing = receivers.filter((name) => current.findQueue(name))
    const remainder = {...request, total, since: clock.now()}
    return findRefusal('move', await measureMoveRisks(client, current, existing, remainder))
  },
  fetchCapacity: (since?: number) => fetchMinCapacity(client, state, receivers, {since}),
  mayRequeue: selectRejecting(state, receivers).length > 0,
})

/**
 * Checks that the destination queues would keep the messages.
 *
 * @throws ToolError (2) if a move to these queues needs `--allow-data-loss`
 */
export async function assertNoLoss(
  client: HttpClient,
  state: VhostState,
  names: readonly string[],
  request: MoveRequest,
) {
  const risk = (await measureMoveRisks(client, state, names, request)).find((each) => !isExempt('move', each))
  if (!risk) return
  const dependsOnKeys =
    risk.cause === 'message-ttl' && request.routingKey === undefined && routesSomeKeys(state, risk.name)
  const advice = dependsOnKeys
    ? '. The keys of the messages are not known in advance: use --routing-key with one that its dead-letter exchange routes'
    : ''
  throw dataLossError(`${describeRisk(risk)}${advice}`)
}

/**
 * Whether the queue `name` may lose expired messages, depending on their routing keys. That is the case if it has a
 * `message-ttl`, dead-letters messages with their own keys, and its dead-letter exchange routes only some keys.
 */
function routesSomeKeys(state: VhostState, name: string): boolean {
  return state.possibleRetentions(name).some((retention) => {
    const {deadLetterExchange: exchange, deadLetterKey} = retention
    const expires = Number.isFinite(retention.limit('message-ttl'))
    if (!expires || exchange === undefined || deadLetterKey !== undefined) return false
    return exchange === '' || state.routing.reachesQueue(exchange) === 'possibly'
  })
}
