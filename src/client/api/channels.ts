import {ignoreStatus} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import {markDuplicateNames} from './connections.js'
import type {PollCounters} from './polling.js'

export interface Channel {
  /** Such as `10.0.0.5:50123 -> 10.0.0.1:5672 (1)`. */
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
  /** Only up to 3.x. */
  global_prefetch_count?: number
  idle_since?: string
  message_stats?: PollCounters & {publish?: number}
  connection_details?: {name: string}
  /** Added by `connections.withClientNames`. */
  user_provided_name?: string
  /** Whether another node has a connection of the same name. Added by `connections.markDuplicateNames`. */
  isShared?: boolean
}

/**
 * Lists the channels of the cluster: `GET /api/channels`.
 *
 * @param fields the response fields to request
 */
export const list = async (client: HttpClient, fields: string[]) =>
  markDuplicateNames(
    await client.list<Channel>('/channels', {columns: fields.join(',')}, {name: 'string'}),
    ({connection_details: connection}) => connection?.name,
  )

/**
 * Like `list`, for callers that run concurrently: `GET /api/channels`. On 3.6.15 and 3.8.19, the first two requests of
 * a node race to start its cache, and one fails with 500 (rabbit_mgmt_db_cache.erl). That one is retried.
 */
export const listWithRetry = async (client: HttpClient, fields: string[]): Promise<Channel[]> =>
  (await list(client, fields).catch(ignoreStatus(500))) ?? list(client, fields)
