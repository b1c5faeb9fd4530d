import * as consumers from '../../../client/api/consumers.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {writeIf} from '../../../client/http/revalidation.ts'
import {clock, sleepUntil} from '../../../lib/clock.ts'
import {ToolError} from '../../../lib/errors.ts'
import {poll} from '../../../lib/poll.ts'
import {isAvailable, isElecting} from '../../../model/queue_counts.ts'
import {countReady, fetchDepth, fetchQuorumRefreshMs} from '../../state/counts.ts'
import {describeDelayed} from '../../state/delayed_messages.ts'
import {listBindingCopies, moveBindings} from '../bindings.ts'
import {hasOldQueue} from './definition.ts'
import type {QueueGroup, QueueReplacement} from './group.ts'
import {moveMemberMessages} from './moves.ts'

/** How long to wait for clients to return their unacknowledged messages. */
const drainTimeoutMs = 10_000

/** Thrown to skip a queue that is still untouched when a termination signal arrives. */
export class CancelledError extends ToolError {}

/** Moves the messages and then the bindings of the old queues to their temporary queues. */
export async function drainOldQueues(group: QueueGroup): Promise<void> {
  await group.forEach(group.members.filter(hasOldQueue), async (member) => {
    if (group.context.signal?.aborted) throw new CancelledError('the run was interrupted.', 'partial')
    if (!member.hasTempQueue) return
    await sleepUntil(member.durableAt)
    await moveListedMessages(group, member)
    await moveBindings(group.client, member.item, member.tempQueue.name, {limit: group.memberConcurrency})
    // Messages may have arrived before the last binding was moved.
    if (member.queue?.type === 'classic') await moveListedMessages(group, member)
    member.movedAt = clock.now()
  })
}

/**
 * Drains each old quorum queue until it is empty and unused. Call it before the deletion is recorded in the journal,
 * because `removeOrphanedQueue` assumes that a queue with such a record is empty.
 */
export async function confirmQuorumQueuesEmpty(group: QueueGroup): Promise<void> {
  const members = group.members.filter((member) => hasOldQueue(member) && member.queue?.type === 'quorum')
  await group.forEach(members, (member) => drainUntil(group, member, () => isEmptyAndUnused(group, member)))
}

/** Relies on the queue's counts, which may be stale for a quorum queue. Returns whether the move was disrupted. */
async function moveListedMessages(group: QueueGroup, member: QueueReplacement): Promise<boolean> {
  if (member.queue?.type === 'stream') return false
  return (await fetchDepth(group.client, member.item)).messages_ready > 0 && moveOut(group, member)
}

function moveOut(group: QueueGroup, member: QueueReplacement): Promise<boolean> {
  member.hasBacklog = true
  return moveMemberMessages(group, member, 'out')
}

/**
 * Repeatedly moves any new bindings and messages to the temporary queue, until `isDone` holds.
 *
 * @throws ToolError (69) after a timeout, because clients still use the queue or it has delayed messages
 */
export async function drainUntil(group: QueueGroup, member: QueueReplacement, isDone: () => Promise<boolean>) {
  const {client} = group
  const {item, queue, tempQueue} = member
  const drainAgain = async (resetTimeout: () => void) => {
    await moveBindings(client, item, tempQueue.name)
    if (await (queue?.type === 'quorum' ? moveOut(group, member) : moveListedMessages(group, member))) resetTimeout()
    member.movedAt = clock.now()
    return isDone()
  }
  if (await isDone()) return
  const isDrained = await client.waitFor(`queue '${item.name}' to become empty and unused`, () =>
    poll(drainAgain, {until: Boolean, intervalMs: 250, timeoutMs: drainTimeoutMs}),
  )
  if (isDrained) return
  const remaining = await consumers.listOfQueue(client, item)
  const channelNames = remaining.flatMap(({channel_details: channel}) => channel.name || channel.connection_name || [])
  const clientList = channelNames.length > 0 ? `: ${channelNames.slice(0, 5).join(', ')}` : ''
  const delayed = await describeDelayed(client, item, await fetchDepth(client, item))
  const reason = delayed ? `${delayed}: try again after the delay` : `clients still use it${clientList}`
  throw new ToolError(`'${item.name}' was not replaced, because ${reason}. It is unchanged.`, 'unavailable')
}

/**
 * Whether an old queue has no messages and, if it is a quorum queue, no consumers. Always true for a stream, whose
 * messages are not preserved. The broker's own deletion conditions are not enough: `if-empty` ignores unacknowledged
 * messages, and a quorum queue supports neither `if-empty` nor `if-unused`.
 */
export async function isEmptyAndUnused({client}: QueueGroup, {item, queue, movedAt}: QueueReplacement) {
  if (queue?.type === 'stream') return true
  if (queue?.type === 'quorum') await sleepUntil(movedAt + (await fetchQuorumRefreshMs(client)))
  if ((await fetchDepth(client, item)).messages > 0) return false
  if (queue?.type === 'classic') return true
  return (await consumers.listOfQueue(client, item)).length === 0 && (await countReady(client, item)) === 0
}

/** Deletes the old queues that have `discardsIfUnavailable` and are still unavailable, after saving their bindings. */
export async function discardUnavailableQueues(group: QueueGroup): Promise<void> {
  const {client, vhost} = group
  const candidates = group.members.filter((member) => member.item.discardsIfUnavailable && hasOldQueue(member))
  await group.forEach(candidates, async (member) => {
    const {item} = member
    const saveBindingsIfUnavailable = async () => {
      // A new HTTP client does not remember the queue as unresponsive, and so gives it the full time to respond.
      const [queue] = await queues.list(client.withTimeout(120), vhost, ['name', 'messages'], {
        name: item.name,
        source: 'queue',
      })
      if (!queue || isAvailable(queue) || isElecting(queue)) return false
      item.bindings = (await listBindingCopies(client, {...item, kind: 'queue'}, item.name)).map(({old}) => old)
      await group.context.run.saveJournal()
      return true
    }
    if (!(await writeIf(client, saveBindingsIfUnavailable, (guarded) => queues.remove(guarded, vhost, item.name, []))))
      return
    member.queue = undefined
    member.wasDeleted = true
  })
}
