import type {PollCounters} from '../../model/polling.js'
import type {HttpClient} from '../http/client.js'
import {markDuplicateNames} from './connections/index.js'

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
