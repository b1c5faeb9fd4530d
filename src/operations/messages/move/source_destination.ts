import * as queues from '../../../client/api/queues/index.js'
import {assertAvailable} from '../../../client/api/queues/unavailable.js'
import * as session from '../../../client/api/session/index.js'
import {QueueNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import {ToolError} from '../../../lib/errors.js'
import type {Queue} from '../../../model/queue.js'
import {isExempt} from '../../../model/risks/exemptions.js'
import {describeRisk, type Risk} from '../../../model/risks/risk.js'
import type {VhostState} from '../../../model/vhost_state.js'
import type {ResourceRef} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {fetchMinCapacity, measureArrivalRisks} from '../../state/risks.js'
import {warnOfDeniedConsumers} from '../lasting_exchange.js'
import type {Backlog} from './backlog.js'
import {warnOfUnroutableDeadLetters} from './dead_letter_keys.js'
import {
  type DeliveryLimitPlan,
  describeDeadLettering,
  fetchDeadLetterQueues,
  planDeliveryLimit,
} from './delivery_limit.js'
import {dataLossError} from './errors.js'
import {smallestSelection} from './header_filter.js'
import {assertSurvivesNodeFailure} from './node_failures.js'
import type {StagingOptions} from './staging_plan.js'

const fields = ['name', 'type', 'auto_delete', 'arguments']

export interface MoveSource extends ResourceRef, DeliveryLimitPlan {
  type: string
}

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

/** The checks of the destination queues, which a move repeats as it goes on. */
export interface DestinationChecks {
  /**
   * Returns how many more messages fit into the queues that reject publishes when full; `Infinity` if none does.
   *
   * @param since a `clock.now()` time, by default now. Queue lengths measured before it are too old to use.
   */
  fetchCapacity: (since?: number) => Promise<number>
  /** Reloads the queues, and says why they would lose this many more messages. Always `undefined` with --allow-data-loss. */
  findLoss: (messages: number) => Promise<string | undefined>
}

export interface MoveDestination extends ResourceRef, DestinationChecks {
  /** Whether the queue may reject messages, which the shovel then requeues in the source. */
  mayReject: boolean
}

export interface MoveRequest extends StagingOptions {
  source: MoveSource
  backlog: Backlog
  /** Replaces the routing keys of the moved messages. */
  routingKey?: string | undefined
}

/**
 * Checks that a queue can keep the messages of a move, and warns of what may happen to them afterwards. Changes nothing.
 *
 * @throws ToolError (65) if the queue does not exist, (69) if it is unavailable, (2) if messages would be lost
 */
export async function fetchMoveDestination(
  client: HttpClient,
  queueRef: ResourceRef,
  request: MoveRequest,
): Promise<MoveDestination> {
  const {vhost, name} = queueRef
  const {total, backlog, routingKey, isLossAllowed} = request
  await fetchAvailableQueue(client, queueRef)
  // A dead letter that is sent to the default exchange goes to the queue that its routing key names.
  const load = () => loadVhost(client, vhost, {queues: routingKey ? [name, routingKey] : [name]})
  const state = await load()
  if (!state.findQueue(name)) throw queues.notFoundError(vhost, name)
  const risk = isLossAllowed ? undefined : await findMoveRisk(client, state, name, request, backlog.since)
  if (risk) throw dataLossError(describeWithAdvice(state, risk, request))
  if (total > 0) {
    if (!isLossAllowed) await assertSurvivesNodeFailure(client, request.source, queueRef)
    await warnOfUnroutableDeadLetters(client, state, name, request)
    await warnOfDeniedConsumers(client, queueRef)
  }
  return {
    ...queueRef,
    mayReject: state.possibleRetentions(name).some((each) => !each.dropsOldest),
    fetchCapacity: (since) => fetchMinCapacity(client, state, [name], {since}),
    async findLoss(messages) {
      if (isLossAllowed) return undefined
      const current = await load()
      if (!current.findQueue(name)) return undefined
      const currentRisk = await findMoveRisk(client, current, name, {...request, total: messages}, clock.now())
      return currentRisk && describeRisk(currentRisk)
    },
  }
}

async function findMoveRisk(client: HttpClient, state: VhostState, name: string, request: MoveRequest, since: number) {
  const {source, total, filter, selected, routingKey} = request
  const volume = filter ? {...smallestSelection, messages: selected ?? 1} : {messages: total}
  const risks = await measureArrivalRisks(client, state, [name], {source, routingKey, ...volume}, since)
  return risks.find((risk) => !isExempt('move', risk))
}

function describeWithAdvice(state: VhostState, risk: Risk, {routingKey}: MoveRequest): string {
  const dependsOnKeys = risk.cause === 'message-ttl' && routingKey === undefined && routesSomeKeys(state, risk.name)
  const advice = dependsOnKeys
    ? '. The keys of the messages are not known in advance: use --routing-key with one that its dead-letter exchange routes'
    : ''
  return `${describeRisk(risk)}${advice}`
}

/** Whether the loss of a queue's expired messages depends on their routing keys. */
function routesSomeKeys(state: VhostState, name: string): boolean {
  return state.possibleRetentions(name).some((retention) => {
    const {deadLetterExchange: exchange, deadLetterKey} = retention
    const expires = Number.isFinite(retention.limit('message-ttl'))
    if (!expires || exchange === undefined || deadLetterKey !== undefined) return false
    return exchange === '' || state.routing.reachesQueue(exchange) === 'possibly'
  })
}
