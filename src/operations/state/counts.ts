import * as messages from '../../client/api/messages/index.js'
import * as queues from '../../client/api/queues/index.js'
import {hasStatistics} from '../../client/api/statistics.js'
import {assertSupported} from '../../client/api/versions.js'
import {statisticsDelayMs} from '../../client/data_sources.js'
import type {HttpClient} from '../../client/http/client.js'
import {clock} from '../../lib/clock.js'
import {ignoreError, UnsupportedFeature} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'
import {countsFromStatistics, type Queue} from '../../model/queue.js'
import {availabilityFields, type Count, countOf, QueueUnavailable, totalFields} from '../../model/queue_counts.js'
import type {Volume} from '../../model/vhost_state.js'

/** Identifies a queue, an exchange or a shovel. */
export interface ResourceRef {
  vhost: string
  name: string
}

/** The message counts of a queue, all of them known. */
export type QueueDepth = Pick<Required<Queue>, 'type' | 'messages' | 'messages_ready' | 'messages_unacknowledged'>

/**
 * Fetches the message counts of a classic or quorum queue. Those of a quorum queue may be stale; see `fetchFreshDepth`.
 *
 * @throws ToolError (65) if the queue does not exist
 * @throws QueueUnavailable (69) if it reports no counts
 * @throws UnsupportedFeature (69) before 3.8
 */
export async function fetchDepth(client: HttpClient, {vhost, name}: ResourceRef): Promise<QueueDepth> {
  const queue = await queues.find(client, vhost, name, totalFields)
  if (!queue) throw queues.notFoundError(vhost, name)
  if (queue[countsFromStatistics]) await assertSupported(client, ['currentCounts'])
  const [messages, ready] = [countOf(queue), countOf(queue, 'messages_ready')]
  if (messages === 'unknown' || ready === 'unknown') throw new QueueUnavailable(queue)
  return {type: queue.type, messages, messages_ready: ready, messages_unacknowledged: messages - ready}
}

/**
 * Fetches the up-to-date message count of a queue of any type. Returns `'unknown'` for a stream or an unavailable
 * queue.
 */
export async function fetchCountIfKnown(client: HttpClient, queueRef: ResourceRef): Promise<Count> {
  const depth = fetchFreshDepth(client, queueRef).catch(ignoreError(QueueUnavailable))
  return (await depth.catch(ignoreError(UnsupportedFeature)))?.messages ?? 'unknown'
}

/** A quorum queue that is less than a second old may lose everything if the broker is killed (3.10.8 to 4.3.6). */
export const newQuorumQueueDelayMs = 1300

/** Quorum queues refresh their counts every 5 seconds. */
export const quorumRefreshMs = 5500

/**
 * Fetches up-to-date message counts. For a quorum queue, polls until the counts change or the refresh interval has
 * passed.
 *
 * @param isSufficient ends the polling early
 * @param since the `clock` time after which the counts must have been refreshed
 * @throws ToolError as `fetchDepth` does
 */
export async function fetchFreshDepth(
  client: HttpClient,
  queueRef: ResourceRef,
  isSufficient = (_: QueueDepth) => false,
  since = clock.now(),
): Promise<QueueDepth> {
  const initial = await fetchDepth(client, queueRef)
  if (initial.type !== 'quorum') return initial
  const until = (depth: QueueDepth) => isSufficient(depth) || !isSameDepth(initial, depth)
  const timeoutMs = since + quorumRefreshMs - clock.now()
  return poll(() => fetchDepth(client, queueRef), {initial, until, intervalMs: 250, timeoutMs})
}

/**
 * Fetches the total size in bytes of the messages in a queue, after waiting about 10 seconds for the statistics to
 * include all of them. Returns `'unknown'` for a stream, which does not report it, and without statistics.
 *
 * @param since the `clock` time at which the wait began, so that many queues can share it
 */
export async function fetchMessageBytes(client: HttpClient, {vhost, name}: ResourceRef, since: number): Promise<Count> {
  if (!(await hasStatistics(client))) return 'unknown'
  const delayMs = since + statisticsDelayMs - clock.now()
  if (delayMs > 0) await client.waitFor(`the statistics of queue '${name}'`, () => clock.sleep(delayMs))
  const queue = await queues.find(client, vhost, name, ['message_bytes', ...availabilityFields])
  return countOf(queue ?? {}, 'message_bytes')
}

/**
 * Fetches the volume of a queue, after waiting until it is more recent than a `clock` time. What the queue does not report
 * is unknown. One that has been deleted meanwhile, such as a client's reply queue, has nothing to lose.
 */
export async function fetchVolume(
  client: HttpClient,
  queue: ResourceRef,
  {needsBytes, since}: {needsBytes: boolean; since: number},
): Promise<Volume> {
  const bytes = needsBytes ? await fetchMessageBytes(client, queue, since) : 'unknown'
  const delayMs = since + quorumRefreshMs - clock.now()
  if (delayMs > 0) await client.waitFor(`the message count of queue '${queue.name}'`, () => clock.sleep(delayMs))
  const current = await queues.find(client, queue.vhost, queue.name, totalFields)
  const messages = current?.[countsFromStatistics] ? 'unknown' : countOf(current ?? {messages: 0})
  return {messages, bytes: messages === 0 ? 0 : bytes}
}

/** Returns whether the total and ready counts are both equal. */
const isSameDepth = (a: QueueDepth, b: QueueDepth) => a.messages === b.messages && a.messages_ready === b.messages_ready

/** Returns the number of ready messages in a queue. */
export async function fetchMovableCount(client: HttpClient, queue: ResourceRef): Promise<number> {
  return (await fetchFreshDepth(client, queue)).messages_ready
}

/** The message counts of the source and the destination before a move. */
export interface InitialDepths {
  source: QueueDepth
  /** `undefined` if the destination is an exchange. */
  destination?: QueueDepth | undefined
}

/**
 * Counts the messages that did not reach the destination and were requeued in the source. Clients may change the count
 * of either queue during the move, so the result is the smaller of the source's surplus and the destination's
 * shortfall.
 *
 * @param size the number of messages that the shovels counted as moved
 */
export async function fetchRejectedCount(
  client: HttpClient,
  {source, destination, size}: {source: ResourceRef; destination?: ResourceRef | undefined; size: number},
  initial: InitialDepths,
): Promise<number> {
  const surplus = ({messages}: QueueDepth) => messages - (initial.source.messages - size)
  const sourceSurplus = surplus(await fetchFreshDepth(client, source, (depth) => surplus(depth) <= 0))
  if (sourceSurplus <= 0 || !destination || !initial.destination) return Math.min(size, Math.max(0, sourceSurplus))
  const {messages: initialCount} = initial.destination
  const shortfall = ({messages}: QueueDepth) => initialCount + size - messages
  const destinationShortfall = shortfall(await fetchFreshDepth(client, destination, (depth) => shortfall(depth) <= 0))
  return Math.max(0, Math.min(size, sourceSurplus, destinationShortfall))
}

/**
 * Queries the number of ready messages in a quorum queue. If there are any, that counts as a delivery of the first one.
 */
export async function countReady(client: HttpClient, queue: ResourceRef): Promise<number> {
  try {
    const [firstMessage] = await messages.get(client, queue, {count: 1, ackMode: 'keep', truncate: 1})
    return firstMessage ? firstMessage.message_count + 1 : 0
  } catch (error) {
    if (!(error instanceof messages.UnreadableMessages)) throw error
    // A shovel can move the message that the API cannot return.
    return Math.max(1, (await fetchFreshDepth(client, queue)).messages_ready)
  }
}
