import * as bindings from '../../../client/api/bindings/index.js'
import * as queues from '../../../client/api/queues/index.js'
import {listUnavailable} from '../../../client/api/queues/unavailable.js'
import {shellQuote} from '../../../lib/shell_quote.js'
import {QueueUnavailable} from '../../../model/queue_counts.js'
import {fetchMovableCount} from '../../state/counts.js'
import {moveBindings} from '../bindings.js'
import {LeftoverMessagesError} from '../rollback.js'
import {type QueueGroup, type QueueReplacement, sleepUntil} from './group.js'
import {refreshQueues} from './inspect.js'
import {loadDestinations} from './limits.js'
import {countReady, moveMessages} from './moves.js'

/**
 * Moves everything back from the temporary queues. A member fails with LeftoverMessagesError (3) if its queue rejects
 * or would drop messages: the queue gets the bindings, and these messages stay in the temporary queue.
 *
 * @param moveBacklog moves a member's messages, before its bindings
 */
export async function restoreQueues(
  group: QueueGroup,
  moveBacklog = (member: QueueReplacement): Promise<unknown> => moveMessages(group, member, 'back'),
): Promise<void> {
  const {client, vhost} = group
  await sleepUntil(Math.max(...group.members.map(({durableAt}) => durableAt)))
  await refreshQueues(group)
  const unavailableQueues = group.members.some(({hasTempQueue}) => hasTempQueue)
    ? await listUnavailable(client, vhost)
    : []
  const findLoss = await loadDestinations(group, 'live')
  await group.forEach(group.members, async (member) => {
    const {item, queue, tempQueue} = member
    if (!queue) throw queues.notFoundError(vhost, item.name)
    for (const binding of item.bindings ?? []) await bindings.create(client, binding)
    if (!member.hasTempQueue) return
    const unavailableQueue = unavailableQueues.find(({name}) => name === item.name || name === tempQueue.name)
    if (unavailableQueue) throw new QueueUnavailable(unavailableQueue)
    const reason = await findLoss(member)
    // Messages are moved before bindings, to preserve their order.
    if (!reason && (member.hasBacklog || (await countReady(client, tempQueue)) > 0)) await moveBacklog(member)
    await moveBindings(client, {...tempQueue, kind: 'queue'}, item.name)
    if (reason) throw createLeftoverError(member, reason, await fetchMovableCount(client, tempQueue))
    await moveRemainingMessages(group, member)
  })
}

/**
 * Moves the messages that reached the temporary queue last.
 *
 * @throws LeftoverMessagesError (3) if the queue rejects them
 */
async function moveRemainingMessages(group: QueueGroup, member: QueueReplacement): Promise<void> {
  for (let previousCount = Number.POSITIVE_INFINITY; ; ) {
    const remainingCount = await countReady(group.client, member.tempQueue)
    if (remainingCount === 0) return
    if (remainingCount >= previousCount)
      throw createLeftoverError(member, `'${member.item.name}' was replaced, but it rejects publishes`, remainingCount)
    previousCount = remainingCount
    await moveMessages(group, member, 'back')
  }
}

function createLeftoverError({item, tempQueue}: QueueReplacement, reason: string, remainingCount: number) {
  const command = ['move_messages', '--vhost', shellQuote(item.vhost), tempQueue.name, shellQuote(item.name)].join(' ')
  return new LeftoverMessagesError(
    `${reason}: ${remainingCount} are still in '${tempQueue.name}'. Move them later with ${command}`,
    'partial',
  )
}
