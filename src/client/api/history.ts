import {InvalidName, ignoreError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {ignoreNotFound} from './broker_errors.js'
import type {Channel} from './channels.js'
import type {MetricDetails} from './monitor.js'
import type {Queue} from './queue.js'

export type RateStats<Name extends string> = Partial<Record<`${Name}_details`, MetricDetails>>

export type ChannelSnapshot = Channel & {
  message_stats?: RateStats<'publish' | 'drop_unroutable' | 'ack' | 'deliver_get'>
}

export type QueueSnapshot = Queue & {messages_details?: MetricDetails; message_stats?: RateStats<'publish'>}

/** Each history costs one request, so only this many channels, and as many queues, get one. */
const maxHistoryRequests = 10

/**
 * Adds ten minutes of samples to up to ten channels that are at their prefetch limit and not acknowledging:
 * `GET /api/channels/{name}` for each. `idle_since` cannot be used, because the broker wakes every channel once a
 * minute (3.10.8 to 4.3.6).
 */
export function addChannelHistories(
  client: HttpClient,
  channels: readonly ChannelSnapshot[],
): Promise<ChannelSnapshot[]> {
  const query = {
    ...{msg_rates_age: '600', msg_rates_incr: '10'},
    columns: 'message_stats.ack_details.samples,message_stats.deliver_get_details.samples',
  }
  const countStalledMessages = ({
    messages_unacknowledged: count = 0,
    prefetch_count: limit = 0,
    message_stats: stats,
  }: ChannelSnapshot) => (count < limit || Number(stats?.ack_details?.rate ?? 0) > 0 ? 0 : count)
  return addToLargest(client, channels, countStalledMessages, ({name}) => path`/channels/${name}`, query)
}

/** Requests average rates over the last 20 seconds, because the latest rate can briefly be zero. */
export const recentRatesQuery = {msg_rates_age: '20', msg_rates_incr: '5'}

/** Requests the last minute of a queue's length and rates. */
export const lastMinuteQuery = {lengths_age: '60', lengths_incr: '15', msg_rates_age: '60', msg_rates_incr: '15'}

/**
 * Adds the last minute of samples to the ten longest queues that have consumers, excluding streams:
 * `GET /api/queues/{vhost}/{name}` for each.
 */
export function addQueueHistories(client: HttpClient, queues: readonly QueueSnapshot[]): Promise<QueueSnapshot[]> {
  const query = {...lastMinuteQuery, columns: 'messages_details.samples,message_stats.publish_details.avg_rate'}
  const countBacklog = ({type, consumers, messages_ready: count = 0}: QueueSnapshot) =>
    type === 'stream' || !consumers ? 0 : count
  return addToLargest(client, queues, countBacklog, ({vhost, name}) => path`/queues/${vhost}/${name}`, query)
}

async function addToLargest<T extends {message_stats?: object}>(
  client: HttpClient,
  items: readonly T[],
  sizeOf: (item: T) => number,
  pathOf: (item: T) => string,
  query: Record<string, string>,
): Promise<T[]> {
  const largest = items
    .filter((item) => sizeOf(item) > 0)
    .sort((a, b) => sizeOf(b) - sizeOf(a))
    .slice(0, maxHistoryRequests)
  const fetchHistory = async (item: T) => client.get<Partial<T>>(pathOf(item), query)
  // The object may no longer exist, or its name may not be a valid path segment.
  const findHistory = (item: T) => ignoreNotFound(fetchHistory(item)).catch(ignoreError(InvalidName))
  const histories = new Map(await Promise.all(largest.map(async (item) => [item, await findHistory(item)] as const)))
  return items.map((item) => {
    const history = histories.get(item)
    return history ? {...item, ...history, message_stats: {...item.message_stats, ...history.message_stats}} : item
  })
}
