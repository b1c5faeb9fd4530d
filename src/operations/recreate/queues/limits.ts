import type {Queue} from '../../../model/queue.js'
import {
  emptyVolume,
  fetchDeadLetterPredicate,
  fetchQueueLimits,
  findDropReason,
  findLossReason,
  mayOverflow,
  type QueueLimits,
} from '../../messages/move/capacity.js'
import {fetchDepth, fetchMessageBytes, fetchMovableCount} from '../../state/counts.js'
import {isReplaced, toPlannedQueue} from './definition.js'
import type {QueueGroup, QueueReplacement} from './group.js'
import {countReady} from './moves.js'
import {deliveryLimit} from './temporary_policy.js'

type QueueDefinition = Pick<Queue, 'name' | 'type' | 'arguments'>

/** Computes the limits of one queue for each of some members, with one listing of the policies. */
export async function fetchLimitsOf(
  {client, vhost}: QueueGroup,
  members: readonly QueueReplacement[],
  toQueue: (member: QueueReplacement) => QueueDefinition,
): Promise<(member: QueueReplacement) => QueueLimits> {
  const limits = members.length > 0 ? await fetchQueueLimits(client, vhost, members.map(toQueue)) : []
  return (member) => limits[members.indexOf(member)] as QueueLimits
}

/** Returns a function that calls `fetchDeadLetterPredicate` at most once, since that lists all queues and bindings. */
export function shareDeadLetterPredicate({client, vhost}: QueueGroup) {
  let predicate: ReturnType<typeof fetchDeadLetterPredicate> | undefined
  return () => (predicate ??= fetchDeadLetterPredicate(client, vhost))
}

/** Returns, as a clause, why a queue would drop messages of the temporary queue that the old queue retained. */
export type CapacityCheck = (member: QueueReplacement) => Promise<string | undefined>

/**
 * Reads the policies for checking the limits again: messages may have arrived since the plan, especially after an
 * interruption, and arguments or policies may have changed.
 *
 * @param destination whether to check the queues that the plan has, or those that were last listed
 */
export async function prepareCapacityCheck(group: QueueGroup, destination: 'planned' | 'live'): Promise<CapacityCheck> {
  const {client} = group
  const members = group.members.filter(({hasTempQueue}) => hasTempQueue)
  const oldLimits = await fetchLimitsOf(group, members, ({item}) => toPlannedQueue(item.name, item.from))
  const newLimits = await fetchLimitsOf(
    group,
    members,
    ({item, queue}) => (destination === 'live' && queue) || toPlannedQueue(item.name, item.to),
  )
  const tempLimits = await fetchLimitsOf(group, members, ({tempQueue: {name}}) => ({
    name,
    type: 'quorum',
    arguments: {'x-delivery-limit': deliveryLimit},
  }))
  const fetchPredicate = shareDeadLetterPredicate(group)
  return async (member) => {
    const {item, tempQueue, hasTempQueue} = member
    const isPlanned = destination === 'planned' || isReplaced(member)
    if (!hasTempQueue || (item.allowsLoss && isPlanned)) return undefined
    const limits = newLimits(member)
    // A shovel requeues rejected messages, and an operator policy can limit how often the temporary queue allows that.
    const hasDeliveryLimit = tempLimits(member).retention.limit('delivery-limit') < deliveryLimit
    const dropsRejected = hasDeliveryLimit && limits.retention.mayReject
    if (!dropsRejected && limits.retention.listDroppingLimits(oldLimits(member).retention).length === 0)
      return undefined
    const bytes = () => fetchMessageBytes(client, tempQueue, member.movedAt)
    // `countReady` is faster, but requeues a message too.
    const messages = await (hasDeliveryLimit ? fetchMovableCount : countReady)(client, tempQueue)
    const incoming = {messages, bytes}
    if (incoming.messages === 0) return undefined
    const current =
      destination === 'planned'
        ? emptyVolume
        : {messages: (await fetchDepth(client, item)).messages, bytes: () => fetchMessageBytes(client, item)}
    if (dropsRejected && (await mayOverflow(limits.retention, incoming, current)))
      return `'${item.name}' lacks capacity for all messages, and the delivery-limit of an operator policy would drop those that it rejects`
    const dropReason = isPlanned ? await findDropReason(limits, incoming, current) : undefined
    // The plan has weighed the TTL of the new queue, but not for the messages of an interrupted run, and not that of a
    // queue that another client has declared.
    if (dropReason || (isPlanned && !group.context.run.isRecovered)) return dropReason
    return findLossReason(client, limits, incoming, {...current, isIdle: true}, fetchPredicate)
  }
}
