import * as messages from '../../client/api/messages/index.ts'
import * as environment from '../../client/api/nodes/environment.ts'
import * as queues from '../../client/api/queues/index.ts'
import {maxNamedObjects} from '../../client/api/queues/single.ts'
import {hasStatistics} from '../../client/api/statistics.ts'
import {assertSupported, countNodes} from '../../client/api/versions.ts'
import {statisticsDelayMs} from '../../client/data_sources.ts'
import {cachePerClient} from '../../client/http/cache.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {groupBy} from '../../lib/collections.ts'
import {InvalidName, ignoreError, ToolError, UnsupportedFeature} from '../../lib/errors.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {poll} from '../../lib/poll.ts'
import {countsFromStatistics, type Queue} from '../../model/queue.ts'
import {
  availabilityFields,
  type Count,
  countOf,
  isAvailable,
  QueueUnavailable,
  totalFields,
} from '../../model/queue_counts.ts'
import type {Volume} from '../../model/vhost_state.ts'

/** Identifies a queue, an exchange or a shovel. */
export interface ResourceRef {
  vhost: string
  name: string
}

/** The message counts of a queue, all of them known. `messages` also includes delayed messages and unconfirmed dead letters. */
export type QueueDepth = Pick<Required<Queue>, 'type' | 'messages' | 'messages_ready' | 'messages_unacknowledged'>

/**
 * Fetches the message counts of a classic or quorum queue. Those of a quorum queue may be stale; see `fetchFreshDepth`.
 *
 * @param listShared returns a recent listing with `totalFields`. It serves a running queue that would need one of its own.
 * @throws ToolError (65) if the queue does not exist
 * @throws QueueUnavailable (69) if it reports no counts
 * @throws UnsupportedFeature (69) before 3.8
 */
export async function fetchDepth(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  listShared?: () => Promise<Queue[]>,
): Promise<QueueDepth> {
  const findShared = async (report: Queue | undefined) =>
    report && isAvailable(report)
      ? (await listShared?.())?.find((each) => each.name === name && isAvailable(each))
      : undefined
  const queue = await queues.find(client, vhost, name, totalFields, findShared)
  if (!queue) throw queues.notFoundError(vhost, name)
  if (queue[countsFromStatistics]) await assertSupported(client, ['currentCounts'])
  const [messages, ready] = [countOf(queue), countOf(queue, 'messages_ready')]
  if (messages === 'unknown' || ready === 'unknown') throw new QueueUnavailable(queue)
  const reported = queue.type === 'quorum' ? queue.messages_unacknowledged : undefined
  return {type: queue.type, messages, messages_ready: ready, messages_unacknowledged: reported ?? messages - ready}
}

/** Fetches an up-to-date message count; `'unknown'` for a stream, for an unavailable queue, and before 3.8. */
export async function fetchCountIfKnown(client: HttpClient, queueRef: ResourceRef): Promise<Count> {
  const depth = fetchFreshDepth(client, queueRef).catch(ignoreError(QueueUnavailable))
  return (await depth.catch(ignoreError(UnsupportedFeature)))?.messages ?? 'unknown'
}

/**
 * How long to wait before entrusting messages to a new quorum queue. In its first second, the queue may lose everything
 * if the broker is killed (3.10.8 to 4.3.6).
 */
export const newQuorumQueueDelayMs = 1300

/** The time within which a quorum queue refreshes its counts: the default tick of 5 seconds, plus a margin. */
export const quorumRefreshMs = 5500

/**
 * Fetches up-to-date message counts. For a quorum queue, polls until they change or a tick has passed.
 *
 * @param isSufficient ends the polling early
 * @param since the `clock.now()` time after which the counts must have been refreshed
 * @throws ToolError (65) if the queue does not exist, (69) if it reports no current counts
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
  const timeoutMs = since + (await fetchQuorumRefreshMs(client)) - clock.now()
  return poll(() => fetchDepth(client, queueRef), {initial, until, intervalMs: 250, timeoutMs})
}

/**
 * Fetches the bytes of a queue's messages, about 10 seconds after the `clock.now()` time `since`, so that the
 * statistics include all of them. Returns `'unknown'` for a stream, which does not report them, and without statistics.
 */
export async function fetchMessageBytes(client: HttpClient, {vhost, name}: ResourceRef, since: number): Promise<Count> {
  if (!(await hasStatistics(client))) return 'unknown'
  const delayMs = since + statisticsDelayMs - clock.now()
  if (delayMs > 0) await client.waitFor(`the statistics of queue '${name}'`, () => clock.sleep(delayMs))
  const queue = await queues.find(client, vhost, name, ['message_bytes', ...availabilityFields])
  return countOf(queue ?? {}, 'message_bytes')
}

/**
 * Returns the milliseconds within which quorum queues refresh their counts: `GET /api/config/effective` (cached). Only
 * administrators can see that the broker has a longer `quorum_tick_interval` than the default.
 */
export const fetchQuorumRefreshMs = cachePerClient(async (client) => {
  const text = await environment.findText(client)
  const [, tickMs = 0] = /\{quorum_tick_interval,\s*(\d+)\}/.exec(text ?? '') ?? []
  return Math.max(quorumRefreshMs, Number(tickMs) + 500)
})

/**
 * Sleeps until one tick has passed after the `clock.now()` time `since`.
 *
 * @throws ToolError (75) if the timeout would expire first
 */
export async function awaitQuorumTick(client: HttpClient, since: number): Promise<void> {
  const refreshMs = await fetchQuorumRefreshMs(client)
  const delayMs = Math.ceil(since + refreshMs - clock.now())
  if (delayMs > 0) await client.pause('the message counts of quorum queues', delayMs)
}

/** A change to the messages of a quorum queue, which its reported count may not reflect yet. */
export interface PendingCount {
  /** When messages were added to the queue or removed from it, as returned by `clock.now()`. */
  changedAt: number
  /** The message count that the queue should report once it has refreshed, provided that no client publishes or consumes. */
  expected?: Count | undefined
}

/**
 * Waits until the count of each quorum queue changes or equals a non-zero `expected`, for at most one tick after
 * `changedAt`. Gives up silently if a request fails, or before --timeout would expire.
 */
export async function awaitPendingCounts(
  client: HttpClient,
  pendingCounts: ReadonlyMap<ResourceRef, PendingCount>,
  signal: AbortSignal,
): Promise<void> {
  if (pendingCounts.size === 0 || signal.aborted) return
  const watcher = new CountWatcher(pendingCounts)
  const wait = async () => {
    const refreshMs = await fetchQuorumRefreshMs(client)
    const until = () => watcher.isFinished || client.remainingMs < 1000
    await poll(() => watcher.update(client, refreshMs), {until, intervalMs: 500, signal})
  }
  await client.waitFor('the message counts of quorum queues', wait).catch(ignoreError(ToolError))
}

/** Tracks which quorum queues have not yet refreshed their counts after a change. */
class CountWatcher {
  readonly #pending: Map<ResourceRef, PendingCount>
  readonly #firstCounts = new Map<ResourceRef, Count>()

  constructor(pendingCounts: ReadonlyMap<ResourceRef, PendingCount>) {
    this.#pending = new Map(pendingCounts)
  }

  get isFinished(): boolean {
    return this.#pending.size === 0
  }

  async update(client: HttpClient, refreshMs: number): Promise<void> {
    for (const [queue, {changedAt}] of this.#pending)
      if (clock.now() >= changedAt + refreshMs) this.#pending.delete(queue)
    for (const [vhost, group] of groupBy([...this.#pending.keys()], (queue) => queue.vhost)) {
      const names = group.map(({name}) => name)
      const volumes = await fetchCounts(client, vhost, names)
      for (const queue of group) this.#record(queue, volumes.get(queue.name)?.messages ?? 'unknown')
    }
  }

  #record(queue: ResourceRef, count: Count): void {
    const isExpected = count !== 0 && count === this.#pending.get(queue)?.expected
    if (isExpected || count !== this.#firstCounts.getOrInsertComputed(queue, () => count)) this.#pending.delete(queue)
  }
}

export interface VolumeRequest extends Pick<Queue, 'name' | 'type'> {
  needsBytes: boolean
}

/**
 * Fetches the counts and sizes of queues by name, once they are more recent than the `clock.now()` time `since`.
 * Unreported values are `'unknown'`. Sizes need a longer wait, which is skipped if all queues with `needsBytes` are
 * empty.
 */
export async function fetchVolumes(
  client: HttpClient,
  vhost: string,
  requests: readonly VolumeRequest[],
  since: number,
): Promise<Map<string, Volume>> {
  const names = requests.map(({name}) => name)
  const sized = requests.filter(({needsBytes}) => needsBytes)
  if (requests.some(({type}) => type === 'quorum')) await awaitQuorumTick(client, since)
  const volumes = await fetchCounts(client, vhost, names)
  if (sized.every(({name}) => volumes.get(name)?.messages === 0) || !(await hasStatistics(client))) return volumes
  if (sized.some(({type}) => type === 'quorum'))
    await awaitQuorumTick(client, since + statisticsDelayMs - quorumRefreshMs)
  const fetchSize = async ({name}: VolumeRequest) =>
    [name, await fetchMessageBytes(client, {vhost, name}, since)] as const
  return fetchCounts(client, vhost, names, new Map(await mapConcurrently(sized, fetchSize)))
}

async function fetchCounts(client: HttpClient, vhost: string, names: string[], sizes?: ReadonlyMap<string, Count>) {
  const listAll = async () => {
    const listed = await queues.list(client, vhost, ['name', ...totalFields], {source: 'queue'})
    const byName = new Map(listed.map((queue) => [queue.name, queue]))
    return names.map((name) => byName.get(name))
  }
  const findEach = () => mapConcurrently(names, (name) => queues.find(client, vhost, name, totalFields))
  // On a cluster, each quorum queue would take a listing of its own.
  const isFew = names.length === 1 || (names.length <= maxNamedObjects && (await countNodes(client)) === 1)
  const records = (isFew && (await findEach().catch(ignoreError(InvalidName)))) || (await listAll())
  const toVolume = (name: string, record: Queue | undefined): Volume => {
    const messages = record?.[countsFromStatistics] ? 'unknown' : countOf(record ?? {messages: 0})
    return {messages, bytes: messages === 0 ? 0 : (sizes?.get(name) ?? 'unknown')}
  }
  return new Map(names.map((name, index) => [name, toVolume(name, records[index])]))
}

/** Whether two reports have the same total and the same number of ready messages. */
export const isSameDepth = (a: QueueDepth, b: QueueDepth): boolean =>
  a.messages === b.messages && a.messages_ready === b.messages_ready

/**
 * Returns how many messages clients hold. If all `reported` messages are ready, the last tick has only caught a peek.
 *
 * @param readyCount the current number of ready messages, from a peek
 */
export const countHeld = (reported: QueueDepth, readyCount: number): number =>
  reported.messages === readyCount ? 0 : reported.messages_unacknowledged

/** Returns the number of ready messages in a queue. */
export async function fetchMovableCount(client: HttpClient, queue: ResourceRef): Promise<number> {
  return (await fetchFreshDepth(client, queue)).messages_ready
}

/** The message counts of the source and the destination before a move. */
export interface InitialDepths {
  source: QueueDepth
  /** The counts that a quorum source keeps reporting until its next tick, if a peek has counted it. */
  staleSource?: QueueDepth | undefined
  /** The counts of the destination queue; `undefined` if it cannot reject messages. */
  destination?: QueueDepth | undefined
}

/**
 * Counts the messages that did not reach the destination and were requeued in the source. Clients may change the count
 * of either queue during the move, so the result is the smaller of two estimates: how many more messages than expected
 * the source has, and how many fewer the destination has.
 *
 * @param size the number of messages that the shovels counted as moved
 */
export async function fetchRejectedCount(
  client: HttpClient,
  {source, destination, size}: {source: ResourceRef; destination: ResourceRef; size: number},
  initial: InitialDepths,
): Promise<number> {
  if (!initial.destination) return 0
  const {messages: initialCount} = initial.destination
  const shortfall = ({messages}: QueueDepth) => initialCount + size - messages
  if (shortfall(await fetchDepth(client, destination)) <= 0) return 0
  const surplus = ({messages}: QueueDepth) => messages - (initial.source.messages - size)
  const isStale = (depth: QueueDepth) => initial.staleSource && isSameDepth(depth, initial.staleSource)
  const sourceSurplus = surplus(
    await fetchFreshDepth(client, source, (depth) => !isStale(depth) && surplus(depth) <= 0),
  )
  if (sourceSurplus <= 0) return 0
  const destinationShortfall = shortfall(await fetchFreshDepth(client, destination, (depth) => shortfall(depth) <= 0))
  return Math.max(0, Math.min(size, sourceSurplus, destinationShortfall))
}

/** Counts the ready messages of a quorum queue by getting and requeueing the first one, which counts as a delivery of it. */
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
