import type {PollCounters} from '../../model/polling.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import {listFromStatistics} from './connections/statistics.ts'

export interface Channel {
  /** The name of the connection and the channel number, such as `10.0.0.5:50123 -> 10.0.0.1:5672 (1)`. */
  name: string
  number: number
  node: string
  user: string
  vhost: string
  state?: string
  transactional?: boolean
  confirm?: boolean
  consumer_count?: number
  messages_unacknowledged?: number
  messages_unconfirmed?: number
  messages_uncommitted?: number
  acks_uncommitted?: number
  prefetch_count?: number
  /** The prefetch limit that all consumers of the channel share. Only up to 3.x. */
  global_prefetch_count?: number
  idle_since?: string
  message_stats?: PollCounters & {publish?: number; return_unroutable?: number}
  /** Empty while the connection is not in the statistics, because it has just been opened or closed. */
  connection_details?: {name?: string}
  /** The client-provided name of the connection. Added by `connections.withClientNames`. */
  user_provided_name?: string
  /** Whether another node has a connection of the same name. Added by `connections.listWithSharedNames`. */
  isShared?: boolean
}

/**
 * Lists channels: `GET /api/channels` or `GET /api/vhosts/{vhost}/channels`.
 *
 * @param sampling the query parameters that set the period over which rates are averaged, such as `msg_rates_age`
 */
export const list = (client: HttpClient, fields: string[], vhost?: string, sampling?: object) =>
  listFromStatistics<Channel>(client, 'channels', {vhost, fields, sampling}, {name: 'string'})

/** Fetches one channel, with the fields and the metric history that `query` selects: `GET /api/channels/{name}`. */
export const getChannel = (client: HttpClient, name: string, query: Record<string, string>) =>
  client.get<Channel>(path`/channels/${name}`, query)
