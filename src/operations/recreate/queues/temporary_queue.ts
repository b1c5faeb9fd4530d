import * as queues from '../../../client/api/queues/index.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import {ToolError} from '../../../lib/errors.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import type {Queue} from '../../../model/queue.js'
import type {Retention} from '../../../model/retention.js'
import {emptyVolume, findDropReason, findLossReason, type MessageVolume} from '../../messages/move/capacity.js'
import {fetchDepth, fetchMessageBytes} from '../../state/counts.js'
import {listBindingCopies} from '../bindings.js'
import {declareQueue} from './declare.js'
import {hasOldQueue} from './definition.js'
import type {QueueGroup, QueueReplacement} from './group.js'
import {fetchLimitsOf, shareDeadLetterPredicate} from './limits.js'
import {fetchGroupSizeArguments} from './members.js'
import {countReady} from './moves.js'
import {deliveryLimit, setTemporaryPolicy} from './temporary_policy.js'

/**
 * Creates a temporary queue for each old queue that needs one. It is a quorum queue, so that it survives the loss of a
 * node. A member fails (69) if it is unavailable, or if an operator policy could make that queue lose messages.
 */
export async function createTemporaryQueues(group: QueueGroup): Promise<void> {
  const volumes = await measureOldQueues(group)
  const members = [...volumes.keys()]
  if (members.length === 0) return
  await setTemporaryPolicy(group.context.run)
  const oldLimits = await fetchLimitsOf(group, members, ({queue}) => queue as Queue)
  const toArguments = (member: QueueReplacement) => toTemporaryArguments(oldLimits(member).retention)
  const tempLimits = await fetchLimitsOf(group, members, (member) => ({
    name: member.tempQueue.name,
    type: 'quorum',
    arguments: toArguments(member),
  }))
  const fetchPredicate = shareDeadLetterPredicate(group)
  await group.forEach(members, async (member) => {
    const [limits, incoming] = [tempLimits(member), volumes.get(member) as MessageVolume]
    // Even dead-lettered messages would not be moved back with the others.
    const reason =
      (await findDropReason(limits, incoming, emptyVolume)) ??
      (await findLossReason(group.client, limits, incoming, {...emptyVolume, isIdle: true}, fetchPredicate))
    if (reason !== undefined)
      throw new ToolError(
        `an operator policy applies to all queues, including the temporary queue: ${reason}.`,
        'unavailable',
      )
  })
  const groupSize = await fetchGroupSizeArguments(group.client)
  await group.forEachJournaled(
    members,
    ({tempQueue}) => ({action: 'create', queue: tempQueue.name}),
    async (member) => {
      const overflow = oldLimits(member).retention.dropsOldest ? {} : {'x-overflow': 'reject-publish'}
      const declaration = {
        durable: true,
        auto_delete: false,
        arguments: {...toArguments(member), ...overflow, ...groupSize},
      }
      await declareQueue(group, member, member.tempQueue.name, declaration)
      member.hasTempQueue = true
    },
  )
}

/**
 * Finds the old queues that need a temporary queue, with the messages that it must hold. A classic queue without
 * messages and bindings needs none: its counts are current, and the broker refuses its deletion if a message arrives.
 * An empty queue with bindings needs one, since an exchange can route a message to it at any moment.
 */
async function measureOldQueues(group: QueueGroup): Promise<Map<QueueReplacement, MessageVolume>> {
  const {client} = group
  const volumes = new Map<QueueReplacement, MessageVolume>()
  const candidates = group.members.filter((member) => hasOldQueue(member) && !member.hasTempQueue)
  await group.forEach(candidates, async (member) => {
    const {item, queue, needsTempQueue} = member
    // The messages of a stream are not moved.
    const messages = queue?.type === 'stream' ? 0 : (await fetchDepth(client, item)).messages
    const isBound = async () => (await listBindingCopies(client, item, item.name)).length > 0
    if (needsTempQueue || queue?.type !== 'classic' || messages > 0 || (await isBound()))
      volumes.set(member, {messages, bytes: () => fetchMessageBytes(client, item, member.movedAt)})
  })
  return volumes
}

/** The arguments of a temporary queue, except for its overflow. It inherits the dead-lettering of the old queue. */
function toTemporaryArguments(oldRetention: Retention): JsonObject {
  const args: Record<string, Json> = {'x-queue-type': 'quorum', 'x-delivery-limit': deliveryLimit}
  for (const setting of ['dead-letter-exchange', 'dead-letter-routing-key'] as const) {
    const value = oldRetention.get(setting)
    if (value !== undefined) args[`x-${setting}`] = value
  }
  return args
}

/** The last phase: deletes the temporary queues, which were found empty after they lost their bindings. */
export const deleteTemporaryQueues = (group: QueueGroup): Promise<void> =>
  group.forEachJournaled(
    group.members.filter(({hasTempQueue}) => hasTempQueue),
    ({tempQueue}) => ({action: 'delete', queue: tempQueue.name}),
    async ({tempQueue}) => {
      if ((await countReady(group.client, tempQueue)) > 0)
        throw new ToolError(`the temporary queue '${tempQueue.name}' is still receiving messages.`, 'unavailable')
      await ignoreNotFound(queues.remove(group.client, group.vhost, tempQueue.name, []))
    },
  )
