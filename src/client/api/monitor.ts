import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {startingWith} from './byte_pattern.js'
import {withoutStatistics} from './statistics.js'
import * as vhosts from './vhosts.js'

/** A number that the broker counts, with how it changes. */
export interface Details {
  /** Per second, in the last seconds. */
  rate?: number
  /** The same for all the time that was asked for. */
  avg_rate?: number
  /** The newest first. The time is in milliseconds since 1970. */
  samples?: {sample: number; timestamp: number}[]
}

type Rates = Partial<Record<'publish' | 'deliver_get' | 'ack' | 'redeliver', number>> &
  Partial<Record<`${'publish' | 'deliver_get' | 'ack' | 'redeliver'}_details`, Details>>

/** The whole cluster. Statistics are missing if the broker does not collect them. */
export interface Totals {
  cluster_name: string
  rabbitmq_version: string
  object_totals?: Partial<Record<'queues' | 'connections' | 'channels' | 'consumers', number>>
  queue_totals?: {messages_ready?: number; messages_unacknowledged?: number; messages_details?: Details}
  message_stats?: Rates
}

export interface MonitoredNode {
  name: string
  type?: 'disc' | 'ram'
  enabled_plugins?: string[]
  running?: boolean
  mem_used?: number
  mem_limit?: number
  mem_alarm?: boolean
  disk_free?: number
  disk_free_limit?: number
  disk_free_alarm?: boolean
  partitions?: string[]
  fd_used?: number
  fd_total?: number
}

export interface MonitoredQueue {
  vhost: string
  name: string
  type: string
  state?: string
  messages_ready?: number
  messages_unacknowledged?: number
  consumers?: number
  memory?: number
  node?: string
  leader?: string
  members?: string[]
  policy?: string | null
  messages_details?: Details
  message_stats?: Rates
}

export interface MonitoredConnection {
  name: string
  /** What the client calls its connection. */
  user_provided_name?: string
  user?: string
  vhost?: string
  state?: string
  channels?: number
  recv_oct_details?: Details
  send_oct_details?: Details
}

/** Five minutes in steps of 20 seconds; rates are of the last seconds. */
const history = {lengths_age: '300', lengths_incr: '20', msg_rates_age: '60', msg_rates_incr: '5'}

const rates = ['publish', 'deliver_get', 'ack', 'redeliver'].map((name) => `message_stats.${name}_details.rate`).join()

export const getTotals = (client: HttpClient): Promise<Totals> =>
  client.get<Totals>(
    '/overview',
    {
      ...history,
      columns: `cluster_name,rabbitmq_version,object_totals,queue_totals.messages_ready,queue_totals.messages_unacknowledged,queue_totals.messages_details.samples,message_stats.publish_details.samples,${rates}`,
    },
    {cluster_name: 'string', rabbitmq_version: 'string'},
  )

/** Returns none for a user who may not see the nodes. */
export const listNodes = (client: HttpClient): Promise<MonitoredNode[]> =>
  client
    .list<MonitoredNode>(
      '/nodes',
      {columns: 'name,running,mem_used,mem_limit,mem_alarm,disk_free,disk_free_limit,disk_free_alarm,partitions'},
      {name: 'string'},
    )
    .catch((error) => {
      if (HttpError.is(error, 401, 403)) return []
      throw error
    })

/** Which queues to list: the broker sorts and selects them. */
export interface Selection {
  vhost?: string | undefined
  /** A part of the name. */
  filter: string
  sort: 'messages_ready' | 'messages_unacknowledged' | 'name' | 'vhost'
  isDescending: boolean
  count: number
}

/**
 * Lists the first queues of a selection with their totals, and says how many it has. Nothing needs statistics.
 * @throws VhostNotFound; ToolError (77) if the virtual host may be hidden from the user
 */
export async function listQueues(
  client: HttpClient,
  selection: Selection,
): Promise<{items: MonitoredQueue[]; total: number}> {
  const {vhost, filter, sort, isDescending, count} = selection
  const query = {
    ...{page: '1', page_size: `${count}`, sort, sort_reverse: `${isDescending}`},
    ...(filter !== '' && {name: startingWith(filter).slice(1), use_regex: 'true'}),
    ...withoutStatistics,
    columns: 'vhost,name,type,state,messages_ready,messages_unacknowledged',
  }
  try {
    const {items, filtered_count: total} = await client.get<{items: MonitoredQueue[]; filtered_count: number}>(
      vhost === undefined ? '/queues' : path`/queues/${vhost}`,
      query,
      {items: 'list', filtered_count: 'number'},
    )
    return {items, total}
  } catch (error) {
    throw vhost !== undefined && HttpError.is(error, 404) ? await vhosts.explainNotFound(client, vhost) : error
  }
}

const queueColumns = `consumers,messages_ready,messages_unacknowledged,messages_details.samples,memory,state,node,leader,members,policy,${rates}`

/** Adds the statistics of one queue. A queue that has just been deleted stays as it is. */
export async function addStatistics(client: HttpClient, queue: MonitoredQueue): Promise<MonitoredQueue> {
  try {
    const where = path`/queues/${queue.vhost}/${queue.name}`
    const found = await client.get<Partial<MonitoredQueue>>(where, {...history, columns: queueColumns})
    // 3.10 has no totals for a single queue until it has statistics.
    return {...found, ...queue}
  } catch (error) {
    if (HttpError.is(error, 404)) return queue
    throw error
  }
}

/** Lists the connections that send or receive most. */
export async function listConnections(client: HttpClient, count: number): Promise<MonitoredConnection[]> {
  const {items} = await client.get<{items: MonitoredConnection[]}>(
    '/connections',
    {
      ...{page: '1', page_size: `${count}`, sort: 'recv_oct_details.rate', sort_reverse: 'true'},
      columns: 'name,user_provided_name,user,vhost,state,channels,recv_oct_details.rate,send_oct_details.rate',
    },
    {items: 'list'},
  )
  return items
}
