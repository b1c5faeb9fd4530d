import * as exchanges from '../../../client/api/exchanges/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import {clock} from '../../../lib/clock.ts'
import type {Queue} from '../../../model/queue.ts'
import {type PendingRequest, removeOrphanedQueue} from '../../state/orphaned_queue.ts'
import {comparedFields, isReplaced} from './definition.ts'
import type {QueueGroup, QueueReplacement} from './group.ts'

/** Lists the queues of the virtual host, and records whether each member's queue and temporary queue exist. */
export async function refreshQueues(group: QueueGroup): Promise<Map<string, Queue>> {
  const listedQueues = await queues.list(group.client, group.vhost, [...comparedFields, 'node'])
  const queuesByName = new Map(listedQueues.map((queue) => [queue.name, {...queue, vhost: group.vhost}]))
  for (const member of group.members) {
    member.queue = queuesByName.get(member.item.name)
    member.hasTempQueue = queuesByName.has(member.tempQueue.name)
    member.wasDeleted ||= member.queue === undefined
  }
  return queuesByName
}

/** Reads how far each replacement has come, and cleans up after an earlier attempt. Call `finishPendingMoves` first. */
export async function inspectQueues(group: QueueGroup): Promise<void> {
  const queuesByName = await refreshQueues(group)
  for (const member of group.members) {
    const {item, queue, hasTempQueue = false} = member
    const isDeletionJournaled = item.bindings !== undefined || item.pending?.queue === item.name
    member.wasDeletedByOthers = !queue && !hasTempQueue && !isDeletionJournaled
    member.hasBacklog ??= hasTempQueue
    // An earlier attempt may have moved messages until just now.
    member.movedAt = clock.now()
  }
  if (!group.members.some(({item, hasTempQueue}) => item.pending || hasTempQueue)) return
  await recoverPendingRequests(group, queuesByName)
  await deleteRoutes(group)
}

/**
 * Call this before moving any message. Recovery assumes that a queue with a `pending` record is empty, so after another
 * crash it might delete a queue that has received messages.
 */
async function recoverPendingRequests(group: QueueGroup, queuesByName: Map<string, Queue>): Promise<void> {
  const pendingMembers = group.members.filter(({item}) => item.pending)
  await group.forEach(pendingMembers, async (member) => {
    const request = toLastRequest(member)
    if (queuesByName.get(request.queue)?.type === 'quorum')
      await removeOrphanedQueue(group.client, group.vhost, request)
    delete member.item.pending
  })
  await group.context.run.saveJournal()
  if (pendingMembers.length > 0) await refreshQueues(group)
}

/** The journal still records the old queue's deletion while the new queue is being declared. */
function toLastRequest(member: QueueReplacement): PendingRequest {
  const request = member.item.pending as PendingRequest
  return request.queue === member.item.name && isReplaced(member) ? {...request, action: 'create'} : request
}

/**
 * Deletes the exchanges that interrupted message moves have left for the queues of `group`.
 * Their names start with the name of the respective temporary queue and a hyphen.
 */
async function deleteRoutes(group: QueueGroup): Promise<void> {
  const {client, vhost} = group
  const exchangeNames = (await exchanges.list(client, vhost, ['name'])).map(({name}) => name)
  await group.forEach(group.members, async ({tempQueue}) => {
    const isInRoute = (name: string) => name.startsWith(`${tempQueue.name}-`)
    for (const name of exchangeNames.filter(isInRoute)) await ignoreNotFound(exchanges.remove(client, vhost, name))
  })
}
