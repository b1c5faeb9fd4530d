import * as exchanges from '../../../client/api/exchanges/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {listUnavailable} from '../../../client/api/queues/unavailable.ts'
import type {Guard} from '../../../client/http/guards.ts'
import {runCheck} from '../../../client/http/revalidation.ts'
import {clock, sleepUntil} from '../../../lib/clock.ts'
import {groupBy} from '../../../lib/collections.ts'
import {awaitInOrder} from '../../../lib/parallel.ts'
import {pluralize} from '../../../lib/text.ts'
import {listLastingNames} from '../../../model/lasting_exchanges.ts'
import type {Queue} from '../../../model/queue.ts'
import {QueueUnavailable} from '../../../model/queue_counts.ts'
import type {Retention} from '../../../model/retention.ts'
import {findRefusal} from '../../../model/risks/exemptions.ts'
import {unknownVolume, type VhostState} from '../../../model/vhost_state.ts'
import {declareLastingExchange} from '../../messages/lasting_exchange.ts'
import {countReady, fetchDepth, fetchMovableCount} from '../../state/counts.ts'
import {loadVhost} from '../../state/load.ts'
import {measureArrivalRisks} from '../../state/risks.ts'
import {createBindings, moveBindings} from '../bindings.ts'
import {LeftoverMessagesError} from '../errors.ts'
import {isReplaced, toPlannedQueue} from './definition.ts'
import {limitsTemporaryQueue} from './delivery_limits.ts'
import type {QueueGroup, QueueReplacement} from './group.ts'
import {refreshQueues} from './inspect.ts'
import {moveMemberMessages} from './moves.ts'

/** `guard` runs before the shovel starts, and throws if the destination would lose messages. */
type BacklogMover = (member: QueueReplacement, guard: Guard) => Promise<unknown>

/** Says, as a clause, why a redeclared queue would lose returning messages; `undefined` if it would not, or may. */
type LossFinder = (member: QueueReplacement) => Promise<string | undefined>

/** Thrown to prevent the start of a shovel whose destination would lose messages. */
class LossPredicted extends Error {
  readonly reason: string

  constructor(reason: string) {
    super()
    this.reason = reason
  }
}

/**
 * Moves the messages and then the bindings back from each temporary queue. If a queue rejects messages, or would drop
 * some that `allowsLoss` does not cover, they stay, and it fails with LeftoverMessagesError (3) after getting its
 * bindings.
 */
export async function restoreQueues(
  group: QueueGroup,
  moveBacklog: BacklogMover = (member, guard) => moveMemberMessages(group, member, 'back', guard),
): Promise<void> {
  const {client, vhost} = group
  const unavailableQueues = await inspectDestinations(group)
  const findLoss = await loadDestinations(group, 'live')
  await group.forEach(group.members, async (member) => {
    const {item, queue, tempQueue} = member
    await sleepUntil(member.durableAt)
    if (!queue) throw queues.notFoundError(vhost, item.name)
    await restoreSavedBindings(group, member)
    if (!member.hasTempQueue) return
    const unavailableQueue = unavailableQueues.find(({name}) => name === item.name || name === tempQueue.name)
    if (unavailableQueue) throw new QueueUnavailable(unavailableQueue)
    const reason = await restoreBacklog(group, member, findLoss, moveBacklog)
    // Messages are moved before bindings, to preserve their order.
    await moveBindings(client, {...tempQueue, kind: 'queue'}, item.name, {limit: group.memberConcurrency})
    if (reason) throw createLeftoverError(group, member, reason, await fetchMovableCount(client, tempQueue))
    await moveRemainingMessages(group, member)
  })
}

/**
 * Calls `refreshQueues` once the first member is durable, and returns the unavailable queues. A queue that is not durable
 * yet may not be listed properly either, so anything unusual is read again when all are.
 */
async function inspectDestinations(group: QueueGroup): Promise<Queue[]> {
  const {client, vhost, members} = group
  const inspectAt = async (time: number) => {
    await sleepUntil(time)
    const unavailable = members.some(({hasTempQueue}) => hasTempQueue) ? listUnavailable(client, vhost) : []
    return (await awaitInOrder([refreshQueues(group), unavailable]))[1]
  }
  const times = members.map(({durableAt}) => durableAt)
  const isEarly = Math.max(...times) > Math.max(clock.now(), Math.min(...times))
  const unavailable = await inspectAt(Math.min(...times))
  return isEarly && (unavailable.length > 0 || !members.every(isReplaced)) ? inspectAt(Math.max(...times)) : unavailable
}

/** Returns why the messages were not moved, as a clause; `undefined` on success. */
async function restoreBacklog(
  group: QueueGroup,
  member: QueueReplacement,
  findLoss: LossFinder,
  moveBacklog: BacklogMover,
): Promise<string | undefined> {
  const {client} = group
  let isRepeated = false
  const assertNoLoss = async () => {
    // The policies that were loaded for the group may have changed while the shovel was held up.
    const findCurrentLoss = isRepeated ? await loadDestinations(group, 'live', [member]) : findLoss
    isRepeated = true
    const reason = await findCurrentLoss(member)
    if (reason) throw new LossPredicted(reason)
  }
  try {
    const guard = await runCheck(client, assertNoLoss)
    if (member.hasBacklog || (await countReady(client, member.tempQueue)) > 0) await moveBacklog(member, guard)
    return undefined
  } catch (error) {
    if (!(error instanceof LossPredicted)) throw error
    return error.reason
  }
}

/** The exchange of a saved binding may no longer exist, for example if it was auto-delete. */
async function restoreSavedBindings({client, vhost}: QueueGroup, {item}: QueueReplacement): Promise<void> {
  for (const [source, saved] of groupBy(item.bindings ?? [], (binding) => binding.source)) {
    if (await exchanges.find(client, vhost, source)) await createBindings(client, saved)
    else if (listLastingNames(item.name).includes(source)) await declareLastingExchange(client, item)
    else client.warn(`'${item.name}' is no longer bound to '${source}', because that exchange does not exist.`)
  }
}

/** Moves the messages that arrived between the move of the backlog and that of the bindings. */
async function moveRemainingMessages(group: QueueGroup, member: QueueReplacement): Promise<void> {
  for (let previousCount = Number.POSITIVE_INFINITY; ;) {
    const remainingCount = await countReady(group.client, member.tempQueue)
    if (remainingCount === 0) return
    if (remainingCount >= previousCount)
      throw createLeftoverError(
        group,
        member,
        `'${member.item.name}' was replaced, but it rejects publishes`,
        remainingCount,
      )
    previousCount = remainingCount
    await moveMemberMessages(group, member, 'back')
  }
}

/** Returns the error (3) for messages that stay in a temporary queue. `reason` is a clause. */
export function createLeftoverError(
  {client}: QueueGroup,
  {item, tempQueue}: QueueReplacement,
  reason: string,
  remainingCount: number,
) {
  const command = client.formatCommand(['move_messages', '--vhost', item.vhost, tempQueue.name, item.name])
  return new LeftoverMessagesError(
    `${reason}: ${pluralize(remainingCount, 'is', 'are')} still in '${tempQueue.name}'. To move them later, run: rmqctl ${command}`,
    'partial',
  )
}

/**
 * Loads the current state of the virtual host, because messages, arguments and policies may have changed since
 * planning.
 *
 * @param destination whether to check the queues' new definitions (`planned`), or the queues as last listed (`live`)
 */
export async function loadDestinations(
  group: QueueGroup,
  destination: 'planned' | 'live',
  candidates = group.members,
): Promise<LossFinder> {
  const {client, vhost} = group
  const members = candidates.filter(({hasTempQueue}) => hasTempQueue)
  if (members.length === 0) return async () => undefined
  const declaredQueues = members.map(
    ({item, queue}) => (destination === 'live' && queue) || toPlannedQueue(item.name, item.to),
  )
  const state = await loadVhost(client, vhost, {declaredQueues})
  const oldState = state.withChanges({declaredQueues: members.map(({item}) => toPlannedQueue(item.name, item.from))})
  return (member) => findRestoreLoss(group, member, {destination, state, oldState})
}

interface Destinations {
  destination: 'planned' | 'live'
  state: VhostState
  /** The virtual host as it would be with the old definitions of the replaced queues, for comparing their limits. */
  oldState: VhostState
}

async function findRestoreLoss(
  group: QueueGroup,
  member: QueueReplacement,
  {destination, state, oldState}: Destinations,
): Promise<string | undefined> {
  const {client} = group
  const {item, tempQueue, hasTempQueue} = member
  const isPlanned = destination === 'planned' || isReplaced(member)
  if (!hasTempQueue || (item.allowsLoss && isPlanned)) return undefined
  // A shovel requeues rejected messages, and an operator policy can limit how often the temporary queue allows that.
  const hasDeliveryLimit = limitsTemporaryQueue(item.name, state.facts.rules)
  const isStricter = (retention: Retention) =>
    (hasDeliveryLimit && retention.mayReject) || retention.listDroppingLimits(oldState.retention(item.name)).length > 0
  if (!state.possibleRetentions(item.name).some(isStricter)) return undefined
  // `countReady` is faster, but requeues a message too.
  const messages = await (hasDeliveryLimit ? fetchMovableCount : countReady)(client, tempQueue)
  if (messages === 0) return undefined
  const present = destination === 'live' ? (await fetchDepth(client, item)).messages : 0
  const volumes = new Map(state.facts.volumes).set(item.name, {messages: present, bytes: present && 'unknown'})
  const ifRejected = hasDeliveryLimit ? 'dropped' : undefined
  const incoming = {source: tempQueue, messages, mustFit: isPlanned, ifRejected, elsewhere: unknownVolume} as const
  const since = present > 0 ? clock.now() : member.movedAt
  const risks = await measureArrivalRisks(client, state.withFacts({volumes}), [item.name], incoming, since)
  if (risks.some(({cause}) => cause === 'rejection'))
    return `'${item.name}' lacks capacity for all messages, and the delivery-limit of an operator policy would drop those that it rejects`
  // The plan has weighed the time limits of the new queue, but not for the messages of an interrupted run, and not
  // those of a queue that another client has declared.
  const isWeighed = isPlanned && !group.context.run.isRecovered
  return findRefusal(
    'move',
    risks.filter(({when}) => when === 'now' || !isWeighed),
  )
}
