import * as queues from '../../../client/api/queues/index.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import {writeIf} from '../../../client/http/revalidation.js'
import {ToolError} from '../../../lib/errors.js'
import type {Queue} from '../../../model/queue.js'
import {findRefusal} from '../../../model/risks/exemptions.js'
import {unknownVolume} from '../../../model/vhost_state.js'
import {declareLastingExchange} from '../../messages/lasting_exchange.js'
import {assertNoRetryDelay} from '../../messages/move/delivery_limit.js'
import {canCheckPermissions} from '../../preflight.js'
import {countReady, fetchDepth} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {measureArrivalRisks} from '../../state/risks.js'
import {listBindingCopies} from '../bindings.js'
import {hasOldQueue, toTemporaryQueue} from './definition.js'
import {declareQueue, type QueueGroup, type QueueReplacement} from './group.js'
import {fetchReplicaArguments} from './members.js'
import {setTemporaryPolicy} from './temporary_policy.js'

/**
 * Creates a temporary queue for each old queue that needs one. It is a quorum queue, so that it survives the loss of a
 * node. A replacement fails (69) if the old queue is unavailable, or if `allowsLoss` is not set and an operator policy
 * could make the temporary queue lose messages.
 */
export async function createTemporaryQueues(group: QueueGroup): Promise<void> {
  const {client, vhost, context} = group
  const counts = await countOldQueues(group)
  const members = [...counts.keys()]
  if (members.length === 0) return
  await group.forEach(members, ({item}) => context.run.proveShovels(item))
  await proveLastingExchanges(group, members)
  await setTemporaryPolicy(context.run)
  const oldState = await loadVhost(client, vhost, {declaredQueues: members.map(({queue}) => queue as Queue)})
  const define = ({item}: QueueReplacement) => toTemporaryQueue(item.name, oldState.retention(item.name))
  const state = await loadVhost(client, vhost, {declaredQueues: members.map(define)})
  await group.forEach(members, async (member) => {
    const {item, tempQueue, movedAt} = member
    assertNoRetryDelay(tempQueue, state.facts.rules)
    if (item.allowsLoss) return
    const incoming = {source: item, messages: counts.get(member) as number, mustFit: true, elsewhere: unknownVolume}
    const risks = await measureArrivalRisks(client, state, [tempQueue.name], incoming, movedAt)
    const reason = findRefusal('hold', risks, {previousTtlMs: oldState.retention(item.name).limit('message-ttl')})
    if (reason !== undefined)
      throw new ToolError(
        `an operator policy applies to the temporary queue: ${reason}. Exclude rmqctl-queue-* from that policy, or add --allow-data-loss.`,
        'unavailable',
      )
  })
  const groupSize = await fetchReplicaArguments(client)
  await group.forEachJournaled(
    members,
    ({tempQueue}) => ({action: 'create', queue: tempQueue.name}),
    async (member) => {
      const overflow = oldState.retention(member.item.name).dropsOldest ? {} : {'x-overflow': 'reject-publish'}
      const declaration = {
        durable: true,
        auto_delete: false,
        arguments: {...define(member).arguments, ...overflow, ...groupSize},
      }
      await declareQueue(group, member, member.tempQueue.name, declaration)
      member.hasTempQueue = true
    },
  )
}

/**
 * Tests that the user may declare the `QUEUE.rmqctl` exchanges, through which messages return to their queues, by
 * declaring them early. A missing permission then fails the replacement before any message is moved. Does nothing if
 * rmqctl can read the user's permissions instead.
 */
async function proveLastingExchanges(group: QueueGroup, members: readonly QueueReplacement[]): Promise<void> {
  const {client} = group
  if (await canCheckPermissions(client, group.vhost)) return
  await group.forEach(members, ({item}) => declareLastingExchange(client, item))
}

/**
 * Selects the queues being replaced that need a temporary queue and have none yet. Returns how many messages each has
 * to move, which is 0 for a stream.
 *
 * Only an empty classic queue without bindings can do without one: its count is current, and deleting it with
 * `if-empty` fails safely if a message arrives. A queue with bindings always needs one, to receive the messages that
 * are routed to it during the replacement.
 */
async function countOldQueues(group: QueueGroup): Promise<Map<QueueReplacement, number>> {
  const {client} = group
  const counts = new Map<QueueReplacement, number>()
  const candidates = group.members.filter((member) => hasOldQueue(member) && !member.hasTempQueue)
  await group.forEach(candidates, async (member) => {
    const {item, queue, needsTempQueue} = member
    // The messages of a stream are not moved.
    const messages = queue?.type === 'stream' ? 0 : (await fetchDepth(client, item)).messages
    const isBound = async () => (await listBindingCopies(client, item, item.name)).length > 0
    if (needsTempQueue || queue?.type !== 'classic' || messages > 0 || (await isBound())) counts.set(member, messages)
  })
  return counts
}

/**
 * The last phase of a replacement: deletes the temporary queues, whose messages and bindings have been moved back. If
 * one has received a message since, this phase keeps it and records a failure (69) for its replacement.
 */
export const deleteTemporaryQueues = (group: QueueGroup): Promise<void> =>
  group.forEachJournaled(
    group.members.filter(({hasTempQueue}) => hasTempQueue),
    ({tempQueue}) => ({action: 'delete', queue: tempQueue.name}),
    async ({tempQueue}) => {
      const isDeleted = await writeIf(
        group.client,
        async () => (await countReady(group.client, tempQueue)) === 0,
        (client) => ignoreNotFound(queues.remove(client, group.vhost, tempQueue.name, [])),
      )
      if (!isDeleted)
        throw new ToolError(`the temporary queue '${tempQueue.name}' is still receiving messages.`, 'unavailable')
    },
  )
