import type {HttpClient} from '../http/client.js'
import {markShared} from './connections.js'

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
  message_stats?: {publish?: number}
  connection_details?: {name: string}
  /** See withClientNames. */
  user_provided_name?: string
  /** Whether another node has a connection of the same name, see markShared. */
  isShared?: boolean
}

export const list = async (client: HttpClient, members: string[]) =>
  markShared(
    await client.list<Channel>('/channels', {columns: members.join(',')}, {name: 'string'}),
    ({connection_details: connection}) => connection?.name,
  )
