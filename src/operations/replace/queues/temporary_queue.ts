import * as queues from '../../../client/api/queues/index.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {writeIf} from '../../../client/http/revalidation.ts'
import {clock} from '../../../lib/clock.ts'
import {isForbidden, ToolError} from '../../../lib/errors.ts'
import {awaitInOrder, prefetch} from '../../../lib/parallel.ts'
import type {Queue} from '../../../model/queue.ts'
import {findRefusal} from '../../../model/risks/exemptions.ts'
import {unknownVolume} from '../../../model/vhost_state.ts'
import {assertMayDeliver} from '../../messages/lasting_exchange.ts'
import {assertNoRetryDelay} from '../../messages/move/delivery_limit.ts'
import {canCheckPermissions} from '../../preflight.ts'
import {countReady, fetchDepth} from '../../state/counts.ts'
import {countDelayedArrivals} from '../../state/delayed_messages.ts'
import {loadVhost} from '../../state/load.ts'
import {measureArrivalRisks} from '../../state/risks.ts'
import {generateTemporaryName} from '../../temporary.ts'
import {listBindingCopies} from '../bindings.ts'
import type {ReplacementItem} from '../item.ts'
import {hasOldQueue, toTemporaryQueue} from './definition.ts'
import {declareQueue, type QueueGroup, type QueueReplacement} from './group.ts'
import {fetchReplicaArguments} from './members.ts'
import {createLeftoverError} from './restore.ts'
import {setTemporaryPolicy} from './temporary_policy.ts'

/**
 * Creates the temporary queues, as quorum queues so that they survive the loss of a node. A replacement fails (69) if
 * the old queue is unavailable or, without `allowsLoss`, if an operator policy puts the temporary queue at risk.
 */
export async function createTemporaryQueues(group: QueueGroup): Promise<void> {
  const {client, vhost, context} = group
  const counts = await countOldQueues(group)
  const members = [...counts.keys()]
  if (members.length === 0) return
  await group.forEach(members, ({item}) => context.run.proveShovels(item))
  const loading = prefetch(loadVhost(client, vhost, {declaredQueues: members.map(({queue}) => queue as Queue)}))
  await awaitInOrder([proveLastingExchanges(group, members), setTemporaryPolicy(context.run)])
  const oldState = await loading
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
  const groupSize = prefetch(fetchReplicaArguments(client))
  await group.forEachJournaled(
    members,
    ({tempQueue}) => ({action: 'create', queue: tempQueue.name}),
    async (member) => {
      const overflow = oldState.retention(member.item.name).dropsOldest ? {} : {'x-overflow': 'reject-publish'}
      const declaration = {
        durable: true,
        auto_delete: false,
        arguments: {...define(member).arguments, ...overflow, ...(await groupSize)},
      }
      await declareQueue(group, member, member.tempQueue.name, declaration)
      member.hasTempQueue = true
    },
  )
}

/** A missing permission must fail before any message is moved. The plan has checked those that it can read. */
async function proveLastingExchanges(group: QueueGroup, members: readonly QueueReplacement[]): Promise<void> {
  const {client} = group
  if (await canCheckPermissions(client, group.vhost)) return
  await group.forEach(members, ({item}) => assertMayDeliver(client, item))
}

/**
 * Counts the messages of the old queues that still need a temporary queue. Only an empty classic queue without bindings
 * needs none: its count is current, `if-empty` fails safely if a message arrives, and no binding routes to it
 * meanwhile.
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
    else await proveDeadLetterAccess(client, item)
  })
  return counts
}

/**
 * Declaring a queue needs write access to its dead-letter exchange, from 4.3.8 and 4.4.1 on also to the routing key.
 * Without it, a rollback would fail too. If there is no temporary queue to show that in time, a probe does.
 */
async function proveDeadLetterAccess(client: HttpClient, {vhost, from}: ReplacementItem): Promise<void> {
  const route = Object.entries(from.arguments).filter(([key]) => /^x-dead-letter-(exchange|routing-key)$/.test(key))
  if (route.length === 0) return
  const name = generateTemporaryName('move')
  const args = {...Object.fromEntries(route), 'x-queue-type': 'classic', 'x-expires': 5000}
  await queues.declare(client, vhost, name, {durable: true, auto_delete: false, arguments: args}).catch((cause) => {
    if (!isForbidden(cause)) throw cause
    throw new ToolError(
      'declaring it again needs write access to its dead-letter exchange and routing key: check your permissions and topic permissions.',
      'noPermission',
    )
  })
  await ignoreNotFound(queues.remove(client, vhost, name, []))
}

/**
 * Deletes the temporary queues. One that has received another message stays, and its replacement fails (69). So does one with
 * delayed messages (3).
 */
export async function deleteTemporaryQueues(group: QueueGroup): Promise<void> {
  const members = group.members.filter(({hasTempQueue}) => hasTempQueue)
  const since = clock.now()
  await group.forEach(members, async (member) => {
    const count = await countDelayedArrivals(group.client, member.tempQueue, since)
    const reason = `'${member.item.name}' was replaced, but delayed messages cannot be moved before their x-opt-delivery-time`
    if (count > 0) throw createLeftoverError(group, member, reason, count)
  })
  await group.forEachJournaled(
    members,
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
    {isFinal: true},
  )
}
