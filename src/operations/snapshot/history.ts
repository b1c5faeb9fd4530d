import {type Channel, getChannel} from '../../client/api/channels.ts'
import {awaitNewObjects} from '../../client/api/new_objects.ts'
import {getStatistics} from '../../client/api/queues/statistics.ts'
import * as session from '../../client/api/session/index.ts'
import type {MetricDetails} from '../../client/api/statistics.ts'
import {listVisible} from '../../client/api/vhosts/contents.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import {collectionDelayMs} from '../../client/data_sources.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {InvalidName, ignoreError, ignoreStatus} from '../../lib/errors.ts'
import {type PollCounters, pollFields} from '../../model/polling.ts'
import type {Queue} from '../../model/queue.ts'
import {countOf, isKnownToReach} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'

export type RateStats<Name extends string> = Partial<Record<`${Name}_details`, MetricDetails>>

export type ChannelSnapshot = Channel & {
  message_stats?: RateStats<'publish' | 'drop_unroutable' | 'ack' | 'deliver_get'> & PollCounters
  /** Set if the channel is stalled, but is not among the 50 whose samples were fetched. */
  lacksHistory?: true
  /** Set only if `awaitChannelCounts` got no counts: `true` after waiting, `false` if the channel opened too late. */
  isOverdue?: boolean
}

export type QueueSnapshot = Queue & {
  messages_details?: MetricDetails
  message_stats?: RateStats<'publish' | 'deliver_get' | 'ack' | 'redeliver' | 'get_no_ack' | 'get_empty'> &
    PollCounters &
    Partial<Record<'deliver' | 'deliver_no_ack' | 'ack' | 'publish', number>>
  /** Ten minutes of delivery and acknowledgement samples. Fetched only for queues whose consumers seem stalled. */
  longHistory?: RateStats<'deliver_get' | 'ack'> | undefined
  /** The dead letters that a quorum queue with the `at-least-once` strategy holds until they are confirmed. */
  messages_dlx?: number
  /** The average body size of the ready and delayed messages, in bytes. */
  averageMessageBytes?: number
  /** Set if statistics samples were requested for the queue, but the broker has none yet. */
  lacksHistory?: true
  /** Set if the queue is a quorum queue that is known never to have elected a leader. */
  isLeaderless?: boolean
}

/** The most channels or queues whose statistics samples are fetched with one request each. */
const maxHistoryRequests = 50

/** The query parameters for average rates over the last 20 seconds. The latest rate alone can briefly be zero. */
export const recentRatesQuery = {msg_rates_age: '20', msg_rates_incr: '5'}

/** The query parameters for a queue's last minute of samples: its length every 15 seconds, and its counters every five. */
export const lastMinuteQuery = {lengths_age: '60', lengths_incr: '15', msg_rates_age: '60', msg_rates_incr: '5'}

/** The query parameters for ten minutes of delivery and acknowledgement samples of a channel or a queue. */
const tenMinutesQuery = {
  msg_rates_age: '600',
  msg_rates_incr: '10',
  columns: 'message_stats.ack_details.samples,message_stats.deliver_get_details.samples',
}

const findHistory = <T>(fetchHistory: () => Promise<T>): Promise<T | undefined> =>
  ignoreNotFound(Promise.resolve().then(fetchHistory)).catch(ignoreError(InvalidName))

const merge = <T extends {message_stats?: object}>(item: T, history: Partial<T> | undefined): T =>
  history ? {...item, ...history, message_stats: {...item.message_stats, ...history.message_stats}} : item

/**
 * Adds ten minutes of delivery and acknowledgement samples to the 50 stalled channels (see `isStalled`) that hold most
 * messages: `GET /api/channels/{name}` for each. The samples show how long a channel has been stalled. `idle_since`
 * does not, because the broker wakes every channel once a minute (3.10.8 to 4.3.6).
 */
export function addChannelHistories(
  client: HttpClient,
  channels: readonly ChannelSnapshot[],
): Promise<ChannelSnapshot[]> {
  const stalled = channels
    .filter(isStalled)
    .sort((a, b) => Number(b.messages_unacknowledged) - Number(a.messages_unacknowledged))
  const selected = new Set(stalled.slice(0, maxHistoryRequests))
  const addHistory = async (channel: ChannelSnapshot): Promise<ChannelSnapshot> => {
    if (!selected.has(channel)) return isStalled(channel) ? {...channel, lacksHistory: true} : channel
    return merge(channel, await findHistory(() => getChannel(client, channel.name, tenMinutesQuery)))
  }
  return Promise.all(channels.map(addHistory))
}

/**
 * Whether a channel is known to be at its prefetch limit and not acknowledging. If it has no limit, one unacknowledged
 * message is enough.
 */
export const isStalled = (channel: ChannelSnapshot) =>
  isKnownToReach(countOf(channel, 'messages_unacknowledged'), channel.prefetch_count || 1) &&
  Number(channel.message_stats?.ack_details?.rate ?? 0) === 0

/** Whether a channel has not got its first statistics yet. */
export const lacksCounts = (channel: Channel) => countOf(channel, 'messages_unacknowledged') === 'unknown'

/**
 * Lists channels, and waits up to `collectionDelayMs` for their first counts. It does not wait for those opened after
 * the first listing, since a busy broker always has new ones.
 */
export async function awaitChannelCounts(
  client: HttpClient,
  list: () => Promise<ChannelSnapshot[]>,
): Promise<ChannelSnapshot[]> {
  const initial = await list()
  const names = new Set(initial.map(({name}) => name))
  const channels = await awaitNewObjects({
    initial,
    list,
    selectPending: (listed) => listed.filter((channel) => names.has(channel.name) && lacksCounts(channel)),
    // For other users the lookup of a closed channel crashes, and the list has only their own channels.
    isPending: async ({name}) =>
      session.canMonitor(await session.whoami(client)) &&
      lacksCounts(await getChannel(client, name, {columns: 'name,messages_unacknowledged'})),
    intervalMs: 1000,
    timeoutMs: collectionDelayMs,
  })
  return channels.map((channel) => (lacksCounts(channel) ? {...channel, isOverdue: names.has(channel.name)} : channel))
}

const queueHistoryQuery = {
  ...lastMinuteQuery,
  columns: [
    ...['vhost', 'name', 'messages_ready', 'message_bytes_ready', 'messages_details.samples'],
    ...['messages_dlx', 'messages_delayed'],
    ...['deliver', 'deliver_no_ack', 'ack', 'publish', 'publish_details.avg_rate'].map(
      (name) => `message_stats.${name}`,
    ),
    ...['publish', 'deliver_get', 'ack', 'redeliver', 'get_no_ack', 'get_empty'].map(
      (name) => `message_stats.${name}_details.samples`,
    ),
    ...pollFields,
  ].join(),
}

/**
 * Adds sizes, counters and the last minute of samples to the queues in `selected`: `GET /api/queues/{vhost}/{name}` for
 * each, or `GET /api/queues[/{vhost}]` for more than 50 or if one is not found.
 *
 * @returns the queues in the same order, without the selected ones that have been deleted
 */
export async function addQueueHistories(
  client: HttpClient,
  queues: readonly QueueSnapshot[],
  selected: ReadonlySet<QueueSnapshot>,
): Promise<QueueSnapshot[]> {
  const histories = await fetchQueueHistories(client, [...selected])
  return queues.flatMap((queue) => {
    if (!selected.has(queue)) return queue
    const history = histories.get(keyOf(queue))
    if (!history) return []
    // The count of the statistics is older than that of the queue, but belongs to the bytes.
    const {messages_ready: ready, ...statistics} = history
    const count = ready === undefined ? undefined : ready + (statistics.messages_delayed ?? 0)
    if (statistics.message_bytes_ready === undefined) return {...merge(queue, statistics), lacksHistory: true}
    return {...merge(queue, statistics), averageMessageBytes: count ? statistics.message_bytes_ready / count : 0}
  })
}

/**
 * Adds ten minutes of samples to the 50 longest queues whose consumers hold messages, but had no delivery or
 * acknowledgement in the last minute: `GET /api/queues/{vhost}/{name}` for each. Returns all queues, in order.
 */
export function addLongHistories(client: HttpClient, queues: readonly QueueSnapshot[]): Promise<QueueSnapshot[]> {
  const stalled = queues
    .filter((queue) => queue.consumers && queue.messages_unacknowledged)
    .filter(({message_stats: stats}) => isConstant(stats?.deliver_get_details) && isConstant(stats?.ack_details))
    .sort((a, b) => Number(b.messages) - Number(a.messages))
  const selected = new Set(stalled.slice(0, maxHistoryRequests))
  const addHistory = async (queue: QueueSnapshot): Promise<QueueSnapshot> => {
    const history = await findHistory(() => getStatistics<QueueSnapshot>(client, queue, tenMinutesQuery))
    return {...queue, longHistory: history?.message_stats}
  }
  return Promise.all(queues.map((queue) => (selected.has(queue) ? addHistory(queue) : queue)))
}

/** Whether a metric has samples, and all are equal. */
export const isConstant = (details: MetricDetails | undefined) =>
  new Set(details?.samples?.map(({sample}) => sample)).size === 1

async function fetchQueueHistories(client: HttpClient, queues: readonly QueueSnapshot[]) {
  if (queues.length <= maxHistoryRequests) {
    // A quorum queue that is being declared or deleted can cause 500 (seen on 4.2.5).
    const fetchOne = (queue: QueueSnapshot) =>
      findHistory(() => getStatistics<QueueSnapshot>(client, queue, queueHistoryQuery)).catch(ignoreStatus(500))
    const entries = await Promise.all(queues.map(async (queue) => [keyOf(queue), await fetchOne(queue)] as const))
    // Only a listing tells a deleted queue from one that is named `..`, or before 3.13 from one that is down.
    if (entries.every(([, history]) => history)) return new Map(entries)
  }
  const list = (vhost?: string) => listVisible<QueueSnapshot>(client, 'queues', vhost, {...queueHistoryQuery, sort: ''})
  const vhost = String(queues[0]?.vhost)
  const isOneVhost = queues.every((queue) => queue.vhost === vhost)
  const inVhost = isOneVhost ? await findHistory(() => list(vhost)) : undefined
  const histories = inVhost ?? (await list())
  return new Map(histories.map((history) => [keyOf(history), history]))
}
