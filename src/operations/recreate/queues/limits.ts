import {clock} from '../../../lib/clock.js'
import type {Retention} from '../../../model/retention.js'
import {findRefusal} from '../../../model/risks/exemptions.js'
import {fetchDepth, fetchMovableCount} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {measureArrivalRisks} from '../../state/risks.js'
import {isReplaced, toPlannedQueue} from './definition.js'
import {limitsTemporaryQueue} from './delivery_limits.js'
import type {QueueGroup, QueueReplacement} from './group.js'
import {countReady} from './moves.js'

/**
 * Loads the queues that the messages are to return to, since messages may have arrived after the plan, especially during
 * an interruption, and arguments or policies may have changed.
 *
 * @param destination whether to check the queues that the plan has, or those that were last listed
 * @returns a function that says, as a clause, why a member's queue would lose messages that its old queue kept
 */
export async function loadDestinations(group: QueueGroup, destination: 'planned' | 'live') {
  const {client, vhost} = group
  const members = group.members.filter(({hasTempQueue}) => hasTempQueue)
  if (members.length === 0) return async () => undefined
  const declaredQueues = members.map(
    ({item, queue}) => (destination === 'live' && queue) || toPlannedQueue(item.name, item.to),
  )
  const state = await loadVhost(client, vhost, {declaredQueues})
  const oldState = state.withChanges({declaredQueues: members.map(({item}) => toPlannedQueue(item.name, item.from))})
  return async (member: QueueReplacement): Promise<string | undefined> => {
    const {item, tempQueue, hasTempQueue} = member
    const isPlanned = destination === 'planned' || isReplaced(member)
    if (!hasTempQueue || (item.allowsLoss && isPlanned)) return undefined
    // A shovel requeues rejected messages, and an operator policy can limit how often the temporary queue allows that.
    const hasDeliveryLimit = limitsTemporaryQueue(item.name, state.facts.rules)
    const isStricter = (retention: Retention) =>
      (hasDeliveryLimit && retention.mayReject) ||
      retention.listDroppingLimits(oldState.retention(item.name)).length > 0
    if (!state.possibleRetentions(item.name).some(isStricter)) return undefined
    // `countReady` is faster, but requeues a message too.
    const messages = await (hasDeliveryLimit ? fetchMovableCount : countReady)(client, tempQueue)
    if (messages === 0) return undefined
    const present = destination === 'live' ? (await fetchDepth(client, item)).messages : 0
    const volumes = new Map(state.facts.volumes).set(item.name, {messages: present, bytes: present && 'unknown'})
    const ifRejected = hasDeliveryLimit ? 'dropped' : undefined
    const incoming = {source: tempQueue, messages, mustFit: isPlanned, ifRejected} as const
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
}
