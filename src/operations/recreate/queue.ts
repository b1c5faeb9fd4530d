import * as bindings from '../../client/api/bindings.js'
import {AmqpError, ignoreNotFound} from '../../client/api/broker_errors.js'
import * as consumers from '../../client/api/consumers.js'
import * as messages from '../../client/api/messages.js'
import * as policies from '../../client/api/policies.js'
import type {Queue} from '../../client/api/queue.js'
import {isAvailable, isElecting} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import {assertAvailable} from '../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {clock} from '../../lib/clock.js'
import {isPartialFailure, ToolError} from '../../lib/errors.js'
import {toCanonicalJson} from '../../lib/json.js'
import {poll} from '../../lib/poll.js'
import {shellQuote} from '../../lib/shell_quote.js'
import {
  emptyVolume,
  fetchQueueLimits,
  findDropReason,
  findLossReason,
  type QueueLimits,
} from '../messages/move/capacity.js'
import type {QueueDepth} from '../messages/move/counts.js'
import {fetchDepth, fetchFreshDepth, fetchMessageBytes, findQueue, type ResourceRef} from '../messages/move/counts.js'
import {TemporaryRoute, withRouteCleanup} from '../messages/move/route.js'
import {moveChunk} from '../messages/move/shovel.js'
import {listBindingCopies, moveBindings} from './bindings.js'
import {finishPendingMoves} from './block_clients.js'
import {type ReplacementItem, type ResourceDefinition, temporaryObjectName} from './item.js'
import {removeOrphanedQueue} from './queues/orphaned_queue.js'
import {LeftoverMessagesError, replaceOrRollBack} from './rollback.js'
import {prepareTemporaryQueue} from './queues/temporary_queue.js'

/** The state that the steps of one queue replacement share. */
interface QueueReplacement {
  client: HttpClient
  item: ReplacementItem
  /** The temporary queue that holds the messages and bindings. */
  tempQueue: ResourceRef
  /** Ends the wait for a broker that does not respond. */
  signal: AbortSignal | undefined
  /** Persists the changes made to `item`. */
  saveJournal: () => Promise<unknown>
}

/** How long to wait for clients to return their unacknowledged messages. */
const drainTimeoutMs = 10_000

/** A quorum queue that is less than a second old may lose everything if the broker is killed (3.10.8 to 4.3.6). */
const newQueueDelayMs = 1300

/**
 * Replaces a queue and preserves its messages and bindings, which a temporary queue holds in the meantime. Every step
 * is idempotent: if the process or the broker stops midway, another call resumes from there.
 *
 * @throws ToolError after a rollback, if the old queue cannot be drained and deleted or the broker rejects the new one
 * @throws ToolError (3) after a rollback, if the old one was a stream or unavailable and has been deleted
 * @throws LeftoverMessagesError (3) if the new queue does not accept all messages
 * @throws IncompleteReplacementError (3) if the rollback fails too, for example because the broker is unreachable
 */
export async function replaceQueue(client: HttpClient, item: ReplacementItem, options: QueueOptions): Promise<void> {
  const replacement = toReplacement(client, item, options)
  const isReplaced = async () => {
    const queue = await findDefinition(client, item)
    return queue !== undefined && matchesDefinition(queue, item.to)
  }
  let hasLostMessages = false
  const steps = {
    isReplaced,
    async rollBack() {
      const isLossy = item.from.arguments['x-queue-type'] === 'stream' || item.bindings !== undefined
      hasLostMessages = isLossy && !(await findDefinition(client, item))
      await rollBack(replacement)
    },
    async replace() {
      await recoverPendingRequest(replacement)
      const queue = await findDefinition(client, item)
      if (queue && !matchesDefinition(queue, item.to) && !(await discardIfUnavailable(replacement))) {
        await assertAsPlanned(replacement, queue)
        await drainAndDelete(replacement, queue)
      }
      if (!item.allowsLoss && !(await isReplaced())) await assertCapacity(replacement)
      await recreateAndRestore(replacement, item.to)
    },
  }
  await replaceOrRollBack(item, steps).catch((error) => {
    if (!hasLostMessages || !(error instanceof ToolError) || isPartialFailure(error)) throw error
    throw new ToolError(`${error.message} '${item.name}' is as before, but empty.`, 'partial', {cause: error})
  })
}

/**
 * Ends an interrupted replacement, and moves the messages and bindings back to the queue. A missing queue is recreated
 * as it was. If the new queue exists already, it stays.
 *
 * @returns `changed` if another client has deleted the queue or its temporary queue, or declared a different one
 * @throws ToolError if a queue is unavailable or does not accept the messages; they stay where they are
 */
export async function abortQueue(
  client: HttpClient,
  item: ReplacementItem,
  options: QueueOptions,
): Promise<'rolled back' | 'replaced' | 'changed'> {
  const replacement = toReplacement(client, item, options)
  const isGone = !(await findDefinition(client, item)) && !(await findDefinition(client, replacement.tempQueue))
  await rollBack(replacement)
  const queue = await findDefinition(client, item)
  if (queue && matchesDefinition(queue, item.to)) return 'replaced'
  return queue && matchesDefinition(queue, item.from) && (!isGone || item.bindings) ? 'rolled back' : 'changed'
}

type QueueOptions = Pick<QueueReplacement, 'signal' | 'saveJournal'>

const toReplacement = (client: HttpClient, item: ReplacementItem, options: QueueOptions): QueueReplacement => ({
  client,
  item,
  tempQueue: {vhost: item.vhost, name: temporaryObjectName(item)},
  ...options,
})

async function rollBack(replacement: QueueReplacement): Promise<void> {
  // A shovel that is still running could move messages into the temporary queue after it was found empty.
  await finishPendingMoves(replacement.client, [replacement.item])
  await recoverPendingRequest(replacement)
  await recreateAndRestore(replacement, replacement.item.from)
}

const findDefinition = (client: HttpClient, queue: ResourceRef): Promise<Queue | undefined> =>
  findQueue(client, queue, ['name', 'type', 'durable', 'auto_delete', 'arguments'])

/** A definition without a queue type matches any type. */
function matchesDefinition(queue: Queue, definition: ResourceDefinition): boolean {
  const {'x-queue-type': type = queue.type, ...desiredArgs} = definition.arguments
  const {'x-queue-type': _, ...liveArgs} = queue.arguments
  const hasSameFlags = queue.durable === definition.durable && queue.auto_delete === definition.auto_delete
  return hasSameFlags && queue.type === type && toCanonicalJson(liveArgs) === toCanonicalJson(desiredArgs)
}

/** What the plan allowed does not hold for a queue that another client has declared since, such as a stream. */
async function assertAsPlanned({client, item}: QueueReplacement, queue: Queue): Promise<void> {
  if (matchesDefinition(queue, item.from)) return
  await assertAvailable(client, item.vhost, [item.name])
  throw new ToolError(`another client has declared '${item.name}' with other properties since the plan.`, 'differs')
}

/**
 * Deletes an unavailable queue, whose messages cannot be moved, if that is allowed. The journal keeps its bindings.
 *
 * @returns whether the queue was deleted
 */
async function discardIfUnavailable({client, item, saveJournal}: QueueReplacement): Promise<boolean> {
  const queue = item.discardsIfUnavailable ? await queues.findWithCounts(client, item.vhost, item.name) : undefined
  if (!queue || isAvailable(queue) || isElecting(queue)) return false
  item.bindings = (await listBindingCopies(client, {...item, kind: 'queue'}, item.name)).map(({old}) => old)
  await saveJournal()
  await queues.remove(client, item.vhost, item.name, [])
  return true
}

/** Moves the messages and bindings to the temporary queue, and deletes the queue once it is empty and unused. */
async function drainAndDelete(replacement: QueueReplacement, queue: Queue): Promise<void> {
  const {client, item, tempQueue} = replacement
  if (!(await findDefinition(client, tempQueue))) {
    const declaration = await prepareTemporaryQueue(client, tempQueue, {...queue, vhost: item.vhost})
    await createQueue(replacement, tempQueue.name, declaration)
  }
  const route = await TemporaryRoute.toQueue(client, item, tempQueue, `${tempQueue.name}-out`)
  await withRouteCleanup(route, async () => {
    await moveMessages(replacement, queue, route)
    const tryToDelete = async (resetTimeout: () => void) => {
      // Bindings may have been added in the meantime.
      await moveBindings(client, {...item, kind: 'queue'}, tempQueue.name)
      if (await moveMessages(replacement, queue, route)) resetTimeout()
      return deleteIfUnused(replacement, queue.type)
    }
    const isDeleted = await client.waitFor(`queue '${item.name}' to become empty and unused`, () =>
      poll(tryToDelete, {until: Boolean, intervalMs: 250, timeoutMs: drainTimeoutMs}),
    )
    if (!isDeleted) throw await createInUseError(client, item)
  })
}

/**
 * Checks the limits again before the new queue is created: messages may have arrived since the plan, especially after
 * an interruption.
 */
async function assertCapacity(replacement: QueueReplacement): Promise<void> {
  const reason = await findCapacityProblem(replacement)
  if (reason) throw new ToolError(`the new ${reason}. To replace it anyway, add --allow-data-loss.`, 'differs')
}

/**
 * Returns, as a clause, why a queue would drop messages of the temporary queue that the old queue retained.
 *
 * @param liveQueue the queue if it exists; by default, the planned one is checked
 */
async function findCapacityProblem({client, item, tempQueue}: QueueReplacement, liveQueue?: Queue) {
  const toQueue = ({arguments: args}: ResourceDefinition) => {
    return {name: item.name, type: String(args['x-queue-type'] ?? 'classic'), arguments: args}
  }
  const oldAndNewQueue = [toQueue(item.from), liveQueue ?? toQueue(item.to)]
  const [before, after] = (await fetchQueueLimits(client, item.vhost, oldAndNewQueue)) as [QueueLimits, QueueLimits]
  if (after.retention.listDroppingLimits(before.retention).length === 0 || !(await findDefinition(client, tempQueue)))
    return undefined
  const incoming = {messages: await countReady(client, tempQueue), bytes: () => fetchMessageBytes(client, tempQueue)}
  if (incoming.messages === 0) return undefined
  if (!liveQueue) return findDropReason(after, incoming, emptyVolume)
  const current = {messages: (await fetchDepth(client, item)).messages, bytes: () => fetchMessageBytes(client, item)}
  // The plan has shown the TTL of the new queue, but not that of a queue that another client has declared.
  return matchesDefinition(liveQueue, item.to)
    ? findDropReason(after, incoming, current)
    : findLossReason(client, after, incoming, {...current, isIdle: true})
}

/**
 * Checks a queue that this step has not created, because its arguments or policies may have changed since the plan.
 *
 * @throws LeftoverMessagesError (3) if it would drop messages. It gets the bindings, but no message.
 */
async function assertRetainsMessages(replacement: QueueReplacement, queue: Queue): Promise<void> {
  const {client, item, tempQueue} = replacement
  if (item.allowsLoss && matchesDefinition(queue, item.to)) return
  const reason = await findCapacityProblem(replacement, queue)
  if (!reason) return
  await moveBindings(client, {...tempQueue, kind: 'queue'}, item.name)
  throw createLeftoverError(item, tempQueue, reason, await countReady(client, tempQueue))
}

/**
 * Creates the queue if it is missing, and moves everything back from the temporary queue. Messages are moved before
 * bindings, to preserve their order.
 */
async function recreateAndRestore(replacement: QueueReplacement, definition: ResourceDefinition): Promise<void> {
  const {client, item, tempQueue} = replacement
  const {vhost, name} = item
  const existingQueue = await findDefinition(client, item)
  if (!existingQueue) await createQueue(replacement, name, definition)
  for (const binding of item.bindings ?? []) await bindings.create(client, binding)
  if (await findDefinition(client, tempQueue)) {
    await assertAvailable(client, vhost, [name, tempQueue.name])
    if (existingQueue) await assertRetainsMessages(replacement, existingQueue)
    const route = await TemporaryRoute.toQueue(client, tempQueue, item, `${tempQueue.name}-back`)
    await withRouteCleanup(route, async () => {
      await moveMessages(replacement, {name: tempQueue.name, type: 'quorum'}, route)
      await moveBindings(client, {...tempQueue, kind: 'queue'}, name)
      await moveRemainingMessages(replacement, route)
    })
    await deleteEmptyQueue(replacement, tempQueue.name, [])
  }
  await ignoreNotFound(policies.clear(client, 'policies', vhost, tempQueue.name))
}

/**
 * Moves the messages that reached the temporary queue last.
 *
 * @throws LeftoverMessagesError (3) if the queue rejects them
 */
async function moveRemainingMessages(replacement: QueueReplacement, route: TemporaryRoute): Promise<void> {
  const {client, item, tempQueue} = replacement
  for (let previousCount = Number.POSITIVE_INFINITY; ; ) {
    const remainingCount = await countReady(client, tempQueue)
    if (remainingCount === 0) return
    if (remainingCount >= previousCount)
      throw createLeftoverError(
        item,
        tempQueue,
        `'${item.name}' was replaced, but it takes no more messages`,
        remainingCount,
      )
    previousCount = remainingCount
    await moveMessages(replacement, {name: tempQueue.name, type: 'quorum'}, route)
  }
}

function createLeftoverError(
  {vhost, name}: ResourceRef,
  tempQueue: ResourceRef,
  reason: string,
  remainingCount: number,
) {
  const command = ['move_messages', '--vhost', shellQuote(vhost), tempQueue.name, shellQuote(name)].join(' ')
  return new LeftoverMessagesError(
    `${reason}: ${remainingCount} are still in '${tempQueue.name}'. Move them later with ${command}`,
    'partial',
  )
}

/**
 * Moves the messages that are currently in a queue.
 *
 * @returns whether the broker was unreachable or stalled during the move
 */
async function moveMessages(
  {client, item, signal}: QueueReplacement,
  {name, type}: Pick<Queue, 'name' | 'type'>,
  route: TemporaryRoute,
): Promise<boolean> {
  if (type === 'stream') return false
  const source = {vhost: item.vhost, name}
  const initialDepth = await fetchDepth(client, source)
  // Quorum queues report their message counts with a delay of several seconds.
  if (type === 'classic' && initialDepth.messages_ready === 0) return false
  const result = await moveChunk(client, {source, route, size: 'queue-length', initialDepth, signal})
  return result.wasDisrupted
}

/**
 * Queries the number of ready messages in a quorum queue. If there are any, that counts as a delivery of the first one.
 */
async function countReady(client: HttpClient, queue: ResourceRef): Promise<number> {
  const [firstMessage] = await messages.get(client, queue, {count: 1, ackMode: 'keep', truncate: 1})
  return firstMessage ? firstMessage.message_count + 1 : 0
}

/**
 * Deletes the old queue if it is empty and has no consumers. The broker checks these conditions only for classic
 * queues.
 */
async function deleteIfUnused(replacement: QueueReplacement, type: string): Promise<boolean> {
  const {client, item} = replacement
  const {vhost, name} = item
  // The broker would also delete unacknowledged messages.
  const hasMessages = (depth: QueueDepth) => depth.messages > 0
  if (type !== 'stream' && hasMessages(await fetchFreshDepth(client, item, hasMessages))) return false
  try {
    const liveConsumers = type === 'classic' ? [] : await consumers.list(client, vhost, ['queue.name'])
    if (liveConsumers.some(({queue}) => queue.name === name)) return false
    if (type === 'quorum' && (await countReady(client, item)) > 0) return false
    await deleteEmptyQueue(replacement, name, type === 'classic' ? ['if-empty', 'if-unused'] : [])
    return true
  } catch (error) {
    if (error instanceof AmqpError) return false
    throw error
  }
}

/** Declares a queue and waits until it can hold messages safely. */
async function createQueue(replacement: QueueReplacement, name: string, declaration: queues.QueueDeclaration) {
  const {client, item, saveJournal} = replacement
  item.pending = {action: 'create', queue: name}
  await saveJournal()
  await queues.declare(client, item.vhost, name, declaration)
  delete item.pending
  await Promise.all([saveJournal(), clock.sleep(newQueueDelayMs)])
}

/** Cleans up after an interrupted request. Must run before any message is moved. */
async function recoverPendingRequest({client, item, saveJournal}: QueueReplacement): Promise<void> {
  if (!item.pending) return
  await removeOrphanedQueue(client, item.vhost, item.pending)
  delete item.pending
  await saveJournal()
}

/** Records in the journal that a queue is empty, then deletes it. */
async function deleteEmptyQueue(replacement: QueueReplacement, name: string, conditions: queues.DeleteCondition[]) {
  const {client, item, saveJournal} = replacement
  item.pending = {action: 'delete', queue: name}
  await saveJournal()
  await ignoreNotFound(queues.remove(client, item.vhost, name, conditions))
}

/** The message names the consumers' channels if the API reports them. */
async function createInUseError(client: HttpClient, {vhost, name}: ResourceRef): Promise<ToolError> {
  const liveConsumers = await consumers.list(client, vhost, ['queue.name', 'channel_details.name'])
  const channelNames = liveConsumers.flatMap(({queue, channel_details: channel}) =>
    queue.name === name ? [channel.name] : [],
  )
  const clientList = channelNames.length > 0 ? `: ${channelNames.slice(0, 5).join(', ')}` : ''
  const message = `'${name}' was not replaced, because clients still use it${clientList}. It is as before.`
  return new ToolError(message, 'unavailable')
}
