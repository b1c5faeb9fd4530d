import type {JsonObject} from '../lib/json.ts'
import type {PollCounters} from './polling.ts'

/**
 * Marks a queue whose counts come from the statistics, because `enable_queue_totals` was unavailable: `always` before
 * 3.8, and `blocked` if an unresponsive queue blocked the request.
 */
export const countsFromStatistics = Symbol('countsFromStatistics')

export interface Queue {
  name: string
  vhost: string
  /** The node that hosts the queue or its leader. For a quorum queue or a stream, see also `leader`. */
  node?: string
  type: string
  [countsFromStatistics]?: 'always' | 'blocked'
  state: string
  durable: boolean
  auto_delete: boolean
  exclusive: boolean | null
  exclusive_consumer_tag?: string | null
  arguments: JsonObject
  policy?: string | null
  operator_policy?: string | null
  effective_policy_definition?: JsonObject
  messages?: number
  messages_ready?: number
  messages_unacknowledged?: number
  /**
   * The requeued messages that a quorum queue withholds until they are due (4.3); only the statistics have this count. They
   * are neither ready nor unacknowledged, but count towards `messages`, `message_bytes_ready` and the length limits, and a
   * purge deletes them. See `Retention.retryDelay`; an AMQP 1.0 consumer can also delay a message in any quorum queue.
   */
  messages_delayed?: number
  messages_ready_ram?: number
  messages_unacknowledged_ram?: number
  messages_ram?: number
  messages_persistent?: number
  message_bytes?: number
  message_bytes_ready?: number
  message_bytes_unacknowledged?: number
  message_bytes_ram?: number
  message_bytes_persistent?: number
  head_message_timestamp?: number | null
  consumers?: number
  consumer_capacity?: number
  consumer_utilisation?: number
  memory?: number
  /** The number of open files on each node. Only a running quorum queue reports it. */
  open_files?: Record<string, number>
  leader?: string
  members?: string[]
  online?: string[]
  slave_nodes?: string[]
  synchronised_slave_nodes?: string[]
  /** The number of messages copied so far. Present only while mirrors are synchronising. */
  sync_messages?: number
  message_stats?: PollCounters & {
    publish?: number
    publish_details?: {avg_rate?: number}
    disk_reads?: number
    disk_writes?: number
  }
}

/** The fields with the leader, members or mirrors of a queue. */
export const replicaFields = ['type', 'node', 'leader', 'members', 'online', 'slave_nodes', 'synchronised_slave_nodes']

/** Whether a queue is a quorum queue or a stream, which works only while a majority of its replicas is online. */
export const needsQuorum = ({type}: Queue): boolean => type === 'quorum' || type === 'stream'
