import * as queues from '../../../client/api/queues/index.ts'
import {assertAvailable} from '../../../client/api/queues/unavailable.ts'
import * as session from '../../../client/api/session/index.ts'
import {VhostNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {ignoreError} from '../../../lib/errors.ts'
import {awaitInOrder} from '../../../lib/parallel.ts'
import {type Expiry, hasAmpleRoom} from '../../../model/risks/arrivals.ts'
import {isExempt} from '../../../model/risks/exemptions.ts'
import {describeRisk, type Risk} from '../../../model/risks/risk.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {loadVhost, type Needs} from '../../state/load.ts'
import {fetchMinCapacity, measureArrivalRisks} from '../../state/risks.ts'
import {chooseLastingExchange, inspectDeliveries} from '../lasting_exchange.ts'
import {checkDeadLetterKeys, type DeadLetterKeys, toKeyCheck} from './dead_letter_keys.ts'
import {dataLossError} from './errors.ts'
import {type ExpiryRules, fetchExpiryRules, isExpiryLoss, listExpiries, mayExpire} from './expiry.ts'
import {smallestSelection} from './header_filter.ts'
import {type FindLoss, Lookahead} from './lookahead.ts'
import {assertSurvivesNodeFailure} from './node_failures.ts'
import type {MoveRequest} from './request.ts'
import {refuseUnread} from './sample.ts'
import {mayHaveConsumers, mayMissAcknowledgements} from './source.ts'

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

/** How a move checks the messages beyond its sample. */
interface LaterChecks {
  lookahead?: Lookahead | undefined
  /** Set if the broker must sort the messages by their routing keys. */
  deadLetterKeys?: DeadLetterKeys | undefined
}

export interface MoveDestination extends ResourceRef, DestinationChecks, LaterChecks {
  /** Whether the queue may reject messages, which the shovel then requeues in the source. */
  mayReject: boolean
}

/**
 * Checks that a queue can keep the messages of a move. It may peek at the source, and changes nothing else.
 *
 * @param precondition a check that is under way, and must pass before the peek
 * @throws ToolError (65) if the queue does not exist, (69) if it is unavailable, (2) if messages would be lost
 */
export async function fetchMoveDestination(
  client: HttpClient,
  queueRef: ResourceRef,
  request: MoveRequest,
  precondition: Promise<unknown>,
): Promise<MoveDestination> {
  const {vhost, name} = queueRef
  const {total, backlog, routingKey, isLossAllowed} = request
  const [, {initial, rules, warnings}] = await awaitInOrder([precondition, inspectQueue(client, queueRef, request)])
  const isChecked = total > 0 && !isLossAllowed
  const expiries = rules ? listExpiries(rules, await backlog.fetchSample(), request) : [{routingKey}]
  const load = () => loadVhost(client, vhost, toNeeds(name, expiries))
  const isLoaded = expiries.every((each) => each.routingKey === routingKey && each.ttlMs === undefined)
  const state = isLoaded ? initial : await load()
  if (!state.findQueue(name)) throw queues.notFoundError(vhost, name)
  const findRisk = async (current: VhostState, messages: number, since: number) =>
    (await listMoveRisks(client, current, name, {...request, total: messages, expiries}, since))[0]
  const risk = isLossAllowed ? undefined : await findRisk(state, total, backlog.since)
  if (risk) await refuse(client, state, risk, {...request, expiries})
  if (isChecked) await assertSurvivesNodeFailure(client, request.source, queueRef)
  const keys = isChecked ? await checkDeadLetterKeys(client, state, name, request) : undefined
  for (const warning of warnings) client.warn(`${warning}.`)
  return {
    ...queueRef,
    ...((rules || keys) && (await planLaterChecks(client, queueRef, request, {rules, keys}))),
    mayReject: mayReject(state, name) && !hasAmpleRoom(state, name, total),
    fetchCapacity: (since) => fetchMinCapacity(client, state, [name], {since, arriving: total}),
    async findLoss(messages) {
      if (isLossAllowed) return undefined
      const current = await load()
      const currentRisk = current.findQueue(name) && (await findRisk(current, messages, clock.now()))
      return currentRisk && describeRisk(currentRisk)
    },
  }
}

/** Makes the checks that need no peek. */
async function inspectQueue(client: HttpClient, queueRef: ResourceRef, request: MoveRequest) {
  const {vhost, name} = queueRef
  const {source, total, routingKey, isLossAllowed} = request
  session.assertNoNewline(name)
  const [, initial, lasting] = await awaitInOrder([
    assertAvailable(client, vhost, [name]),
    loadVhost(client, vhost, toNeeds(name, [{routingKey}])).catch(ignoreError(VhostNotFound)),
    total > 0 && chooseLastingExchange(client, queueRef),
  ])
  if (!initial?.findQueue(name)) throw await queues.notFoundErrorWithHint(client, vhost, name)
  const [rules, warnings] = await awaitInOrder([
    total > 0 && !isLossAllowed ? fetchExpiryRules(client, initial, name, source) : undefined,
    lasting ? inspectDeliveries(client, vhost, [{queue: name, exchange: lasting.name, exists: lasting.exists}]) : [],
  ])
  return {initial, rules, warnings}
}

/** Peeks before each chunk where that shows its messages, and otherwise leaves the routing keys to the broker. */
async function planLaterChecks(
  client: HttpClient,
  queueRef: ResourceRef,
  request: MoveRequest,
  {rules, keys}: {rules: ExpiryRules | undefined; keys: DeadLetterKeys | undefined},
): Promise<LaterChecks> {
  const {source, backlog} = request
  const {messages, isComplete, isDryRun} = await backlog.fetchSample()
  if (isComplete || isDryRun) return {}
  if (source.type !== 'classic' || (await mayMissAcknowledgements(client, source))) return {deadLetterKeys: keys}
  // A consumer that takes peeked messages lets the shovel reach others.
  const isSorted = keys && (messages.length === 0 || (await mayHaveConsumers(client, source)))
  const findExpiry = rules && (await planExpiryCheck(client, queueRef, request, rules))
  const findKey = keys && !isSorted ? toKeyCheck(keys, request) : undefined
  const findLoss: FindLoss = async (peeked) => (await findExpiry?.(peeked)) ?? findKey?.(peeked)
  const lookahead = (findExpiry ?? findKey) && new Lookahead(client, request, findLoss, messages.length)
  return {lookahead, deadLetterKeys: isSorted ? keys : undefined}
}

/** Returns `undefined` if the queue would keep any message, however soon it expires. */
async function planExpiryCheck(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  request: MoveRequest,
  rules: ExpiryRules,
): Promise<FindLoss | undefined> {
  const state = await loadVhost(client, vhost, {queues: 'all', exchanges: 'all'})
  if (!state.findQueue(name) || !mayExpire(state, name, rules, request)) return undefined
  return async (messages = []) => {
    const move = {...request, expiries: listExpiries(rules, {messages, isComplete: true}, request)}
    const risk = (await listMoveRisks(client, state, name, move, request.backlog.since)).find(isExpiryLoss)
    return risk && explainRisk(state, risk, move)
  }
}

const mayReject = (state: VhostState, name: string): boolean =>
  state.possibleRetentions(name).some((each) => !each.dropsOldest)

type CheckedMove = MoveRequest & {expiries: readonly Expiry[]}

function toNeeds(name: string, expiries: readonly Expiry[]): Needs {
  // For a single queue, `loadVhost` reads its consumers and its dead-letter route only if it has a limit of its own.
  if (expiries.some(({ttlMs}) => ttlMs !== undefined)) return {queues: 'all', exchanges: 'all'}
  // A dead letter that is sent to the default exchange goes to the queue that its routing key names.
  return {queues: [name, ...expiries.flatMap(({routingKey}) => routingKey || [])]}
}

async function listMoveRisks(
  client: HttpClient,
  state: VhostState,
  name: string,
  {source, total, filter, selected, expiries}: CheckedMove,
  since: number,
): Promise<Risk[]> {
  const volume = filter ? {...smallestSelection, messages: selected ?? 1} : {messages: total}
  const risks = await measureArrivalRisks(client, state, [name], {source, expiries, ...volume}, since)
  return risks.filter((risk) => !isExempt('move', risk))
}

/** Refuses a move (2) for `risk`. */
async function refuse(client: HttpClient, state: VhostState, risk: Risk, request: CheckedMove): Promise<void> {
  const reason = explainRisk(state, risk, request)
  if (!dependsOnKeys(state, risk, request)) throw dataLossError(reason)
  refuseUnread(client, await request.backlog.fetchSample(), reason)
}

/** Describes a risk, and names the safe way if messages would expire. */
function explainRisk(state: VhostState, risk: Risk, request: CheckedMove): string {
  const reason = describeRisk(risk)
  if (risk.cause !== 'message-ttl') return reason
  const cycleQueue = findCycleQueue(state, risk.name, request.expiries)
  if (cycleQueue !== undefined)
    return `'${risk.name}' would drop the messages as a dead-letter cycle, because they have expired in '${cycleQueue}' before. Move them there directly`
  return dependsOnKeys(state, risk, request)
    ? `${reason}. Add --routing-key with a key that its dead-letter exchange routes`
    : `${reason}. Start its consumers first, or give it a dead-letter queue that keeps them`
}

function findCycleQueue(state: VhostState, name: string, expiries: readonly Expiry[]): string | undefined {
  const {deadLetterExchange: exchange, deadLetterKey} = state.retention(name)
  if (exchange === undefined) return undefined
  return expiries.flatMap(({routingKey, cycleQueues = []}) => {
    const targets = state.routing.findReachableQueues(exchange, {routingKey: deadLetterKey ?? routingKey})
    return cycleQueues.filter((queue) => targets.has(queue))
  })[0]
}

/** Whether the loss of a queue's expired messages depends on their routing keys. */
function dependsOnKeys(state: VhostState, {cause, name}: Risk, {routingKey}: MoveRequest): boolean {
  if (cause !== 'message-ttl' || routingKey !== undefined) return false
  return state.possibleRetentions(name).some((retention) => {
    const {deadLetterExchange: exchange, deadLetterKey} = retention
    if (exchange === undefined || deadLetterKey !== undefined) return false
    return exchange === '' || state.routing.reachesQueue(exchange) === 'possibly'
  })
}
