import {HttpError, InvalidName} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import type {Channel} from './channels.js'
import type {Details} from './monitor.js'
import type {Queue} from './queue.js'

export type Rates<Name extends string> = Partial<Record<`${Name}_details`, Details>>

export type SeenChannel = Channel & {message_stats?: Rates<'publish' | 'drop_unroutable' | 'ack' | 'deliver_get'>}

export type SeenQueue = Queue & {messages_details?: Details; message_stats?: Rates<'publish'>}

/** So many channels, and so many queues, are worth a request each. */
const most = 10

/**
 * Adds what the last ten minutes were like to channels that hold all messages that they may, and acknowledge
 * none. `idle_since` does not tell
 * it: the broker wakes every channel once a minute (3.10.8 to 4.3.6).
 */
export function addChannelHistories(client: HttpClient, channels: readonly SeenChannel[]): Promise<SeenChannel[]> {
  const query = {
    ...{msg_rates_age: '600', msg_rates_incr: '10'},
    columns: 'message_stats.ack_details.samples,message_stats.deliver_get_details.samples',
  }
  const held = ({messages_unacknowledged: count = 0, prefetch_count: limit = 0, message_stats: stats}: SeenChannel) =>
    count < limit || Number(stats?.ack_details?.rate ?? 0) > 0 ? 0 : count
  return addToLargest(client, channels, held, ({name}) => path`/channels/${name}`, query)
}

/** Asks for average rates of the last 20 seconds. The newest rate can be zero for a moment. */
export const lastSeconds = {msg_rates_age: '20', msg_rates_incr: '5'}

/** Asks for the last minute of a queue. */
export const lastMinute = {lengths_age: '60', lengths_incr: '15', msg_rates_age: '60', msg_rates_incr: '15'}

/** Adds what the last minute was like to the longest queues that have consumers. */
export function addQueueHistories(client: HttpClient, queues: readonly SeenQueue[]): Promise<SeenQueue[]> {
  const query = {
    ...lastMinute,
    columns: 'messages_details.samples,message_stats.publish_details.avg_rate',
  }
  const waiting = ({type, consumers, messages_ready: count = 0}: SeenQueue) =>
    type === 'stream' || !consumers ? 0 : count
  return addToLargest(client, queues, waiting, ({vhost, name}) => path`/queues/${vhost}/${name}`, query)
}

async function addToLargest<T extends {message_stats?: object}>(
  client: HttpClient,
  all: readonly T[],
  sizeOf: (item: T) => number,
  pathOf: (item: T) => string,
  query: Record<string, string>,
): Promise<T[]> {
  const largest = all
    .filter((item) => sizeOf(item) > 0)
    .sort((one, other) => sizeOf(other) - sizeOf(one))
    .slice(0, most)
  const histories = new Map(
    await Promise.all(
      largest.map(async (item) => {
        try {
          return [item, await client.get<Partial<T>>(pathOf(item), query)] as const
        } catch (error) {
          // It has gone since, or its name cannot be in a path.
          if (HttpError.is(error, 404) || error instanceof InvalidName) return [item, undefined] as const
          throw error
        }
      }),
    ),
  )
  return all.map((item) => {
    const history = histories.get(item)
    return history ? {...item, ...history, message_stats: {...item.message_stats, ...history.message_stats}} : item
  })
}
