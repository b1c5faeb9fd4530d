import * as queues from '../../../client/api/queues/index.ts'
import {DeleteConditionFailed, ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {writeIf} from '../../../client/http/revalidation.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {awaitInOrder} from '../../../lib/parallel.ts'
import {fetchNodeChooser} from '../../placement.ts'
import type {PendingRequest} from '../../state/orphaned_queue.ts'
import {isTemporary} from '../../temporary.ts'
import {listBindingCopies} from '../bindings.ts'
import {disconnectClients} from '../block_clients.ts'
import {assertAsPlanned, comparedFields, isReplaced, toPlannedQueue} from './definition.ts'
import {drainUntil, isEmptyAndUnused} from './drain.ts'
import {declareQueue, type QueueGroup, type QueueReplacement} from './group.ts'
import {findStaleReplicaRisk, listDownNodes} from './members.ts'
import {createPublisherCheck} from './publishers.ts'
import {loadDestinations} from './restore.ts'

/** Thrown if a queue that looked empty and unbound is in use. It is unchanged, and must be retried. */
export class TemporaryQueueNeededError extends ToolError {}

/**
 * Deletes each old queue and immediately declares its successor. These are not separate phases, because the default exchange
 * drops messages for a queue while it is missing.
 */
export async function swapQueues(group: QueueGroup): Promise<void> {
  const members = group.members.filter((member) => !isReplaced(member))
  if (members.length === 0) return
  // A connection can escape the block while a node is unresponsive (seen on 4.2.5).
  await disconnectClients(group.client, group.context.run.journal)
  const checkPublishers = createPublisherCheck(group)
  const isLeaving = (name: string) => isTemporary(name) || members.some(({item}) => item.name === name)
  const chooser = fetchNodeChooser(group.client, group.vhost, isLeaving)
  const [findLoss, chooseNode] = await awaitInOrder([loadDestinations(group, 'planned'), chooser])
  await group.forEachJournaled(members, toPendingRequest, async (member) => {
    const {item, queue, hasTempQueue} = member
    const assertNoLoss = async () => {
      const reason = await findLoss(member)
      if (reason) throw new ToolError(`the new ${reason}. To replace it anyway, add --allow-data-loss.`, 'differs')
    }
    const isDeletable = async () => {
      await checkPublishers(member)
      return isUnused(group, member)
    }
    const tryToDelete = async () => {
      await assertNoLoss()
      return deleteIf(group, member, isDeletable)
    }
    if (!queue) await assertNoLoss()
    else if (hasTempQueue) await drainUntil(group, member, tryToDelete)
    else if (!(await tryToDelete())) throw new TemporaryQueueNeededError(`'${item.name}' is in use.`, 'unavailable')
    await declareNewQueue(group, member, chooseNode(toPlannedQueue(item.name, item.to), queue?.node))
  })
}

/** Only a quorum queue can be left half deleted. */
const toPendingRequest = ({item, queue}: QueueReplacement): PendingRequest => ({
  action: queue?.type === 'quorum' ? 'delete' : 'create',
  queue: item.name,
})

/** @throws ToolError (2) if the queue differs from the plan, (69) if it has a replica on a node that is down */
async function isUnused(group: QueueGroup, member: QueueReplacement): Promise<boolean> {
  const {client, vhost} = group
  const {item, queue} = member
  const [, downNodes, bindings] = await awaitInOrder([
    queues.get(client, vhost, item.name, comparedFields).then((live) => assertAsPlanned(client, item, live)),
    queue?.type === 'quorum' ? listDownNodes(client) : [],
    listBindingCopies(client, item, item.name),
  ])
  const risk = await findStaleReplicaRisk(client, item, downNodes)
  if (risk) throw new ToolError(`${risk}.`, 'unavailable')
  // The count comes last, because it can rise as long as the queue has a binding.
  return bindings.length === 0 && isEmptyAndUnused(group, member)
}

/** Returns whether the queue was deleted. If the request is delayed, `condition` is tested again. */
async function deleteIf(
  group: QueueGroup,
  member: QueueReplacement,
  condition: () => Promise<boolean>,
): Promise<boolean> {
  const {item, queue} = member
  const conditions: queues.DeleteCondition[] = queue?.type === 'classic' ? ['if-empty', 'if-unused'] : []
  const remove = (client: HttpClient) => ignoreNotFound(queues.remove(client, group.vhost, item.name, conditions))
  const isDeleted = await writeIf(group.client, condition, remove).catch(ignoreError(DeleteConditionFailed))
  if (isDeleted) member.wasDeleted = true
  return isDeleted === true
}

/** After a failure, the old queue is redeclared at once, because the rollback waits for the rest of the group. */
async function declareNewQueue(group: QueueGroup, member: QueueReplacement, node: string | undefined): Promise<void> {
  const {name, from, to} = member.item
  try {
    await declareQueue(group, member, name, {...to, ...(node !== undefined && {node})})
  } catch (error) {
    // The rollback tries again, and reports its failure.
    await declareQueue(group, member, name, from).catch(() => {})
    throw error
  }
}

/** The rollback phase that redeclares deleted queues with their old definitions (`item.from`). */
export const redeclareMissingQueues = (group: QueueGroup): Promise<void> =>
  group.forEachJournaled(
    group.members.filter(({queue}) => !queue),
    toPendingRequest,
    (member) => declareQueue(group, member, member.item.name, member.item.from),
  )
