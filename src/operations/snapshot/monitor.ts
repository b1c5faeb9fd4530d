import type {Connection} from '../../client/api/connections/index.js'
import {withAlarms} from '../../client/api/health.js'
import type {ClusterNode} from '../../client/api/nodes/index.js'
import {noStatistics, queueTotalsOnly} from '../../client/api/statistics.js'
import * as vhosts from '../../client/api/vhosts.js'
import {ignoreNotFound} from '../../client/broker_errors.js'
import {type HttpClient, path} from '../../client/http/client.js'
import {HttpError, ignoreStatus} from '../../lib/errors.js'
import {toPrefixPattern} from '../../model/byte_pattern.js'
import type {Queue} from '../../model/queue.js'
import {availabilityFields, isAvailable} from '../../model/queue_counts.js'

/** The rate and history of a metric, from one of the API's `*_details` fields. */
export interface MetricDetails {
  /** Per second, over the last few seconds. */
  rate?: number
  /** Per second, averaged over the requested period. */
  avg_rate?: number
  /** Newest first. Timestamps are in milliseconds since the Unix epoch. */
  samples?: {sample: number; timestamp: number}[]
}

type MessageStats = Partial<Record<'publish' | 'deliver_get' | 'ack' | 'redeliver', number>> &
  Partial<Record<`${'publish' | 'deliver_get' | 'ack' | 'redeliver'}_details`, MetricDetails>>

/** Cluster-wide totals. The statistics are absent if the broker does not collect them. */
export interface ClusterTotals {
  cluster_name: string
  rabbitmq_version: string
  object_totals?: Partial<Record<'queues' | 'connections' | 'channels' | 'consumers', number>>
  queue_totals?: {messages_ready?: number; messages_unacknowledged?: number; messages_details?: MetricDetails}
  message_stats?: MessageStats
}

export interface MonitoredNode extends Partial<ClusterNode> {
  name: string
  enabled_plugins?: string[]
  mem_used?: number
  mem_limit?: number
  disk_free?: number
  disk_free_limit?: number
  fd_used?: number
  fd_total?: number
  proc_used?: number
  proc_total?: number
}

export interface MonitoredQueue extends Partial<Queue> {
  vhost: string
  name: string
  type: string
  messages_details?: MetricDetails
  message_stats?: MessageStats
}

export interface MonitoredConnection extends Partial<Connection> {
  name: string
  recv_oct_details?: MetricDetails
  send_oct_details?: MetricDetails
}

/**
 * Requests five minutes of queue lengths at 20-second intervals, and one minute of message rates at 5-second intervals.
 */
const historyQuery = {lengths_age: '300', lengths_incr: '20', msg_rates_age: '60', msg_rates_incr: '5'}

const rateColumns = ['publish', 'deliver_get', 'ack', 'redeliver']
  .map((name) => `message_stats.${name}_details.rate`)
  .join()

/** Fetches cluster-wide totals, rates and recent samples: `GET /api/overview`. */
export function getTotals(client: HttpClient): Promise<ClusterTotals> {
  const columns = `cluster_name,rabbitmq_version,object_totals,queue_totals.messages_ready,queue_totals.messages_unacknowledged,queue_totals.messages_details.samples,message_stats.publish_details.samples,${rateColumns}`
  return client.get<ClusterTotals>(
    '/overview',
    {...historyQuery, columns},
    {cluster_name: 'string', rabbitmq_version: 'string'},
  )
}

/**
 * Lists the nodes with their resource usage: `GET /api/nodes`. Returns an empty array if the user may not list nodes.
 */
export async function listNodes(client: HttpClient): Promise<MonitoredNode[]> {
  const columns = 'name,running,mem_used,mem_limit,mem_alarm,disk_free,disk_free_limit,disk_free_alarm,partitions'
  const nodes = await client.list<MonitoredNode>('/nodes', {columns}, {name: 'string'}).catch(ignoreStatus(401, 403))
  return withAlarms(client, nodes ?? [])
}

type QueuePage = {items: MonitoredQueue[]; filtered_count: number}

/** The filter, sort order and page size of a queue listing, which the broker applies. */
export interface QueueSelection {
  vhost?: string | undefined
  /** A substring of the queue name. */
  filter: string
  sort: 'messages_ready' | 'messages_unacknowledged' | 'name' | 'vhost'
  isDescending: boolean
  count: number
}

/**
 * Lists the first page of queues with their message counts, without statistics: `GET /api/queues[/{vhost}]`.
 *
 * @returns the page, and the total number of queues that match the filter
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listQueues(
  client: HttpClient,
  selection: QueueSelection,
): Promise<{items: MonitoredQueue[]; total: number}> {
  const {vhost, filter, sort, isDescending, count} = selection
  const query = {
    page: '1',
    page_size: `${count}`,
    sort,
    sort_reverse: `${isDescending}`,
    ...(filter !== '' && {name: toPrefixPattern(filter).slice(1), use_regex: 'true'}),
    ...queueTotalsOnly,
    columns: 'vhost,name,type,state,messages_ready,messages_unacknowledged',
  }
  const requestPath = vhost === undefined ? '/queues' : path`/queues/${vhost}`
  const {items, filtered_count: total} = await client
    .get<QueuePage>(requestPath, query, {items: 'list', filtered_count: 'number'})
    .catch(async (error) => {
      throw vhost !== undefined && HttpError.is(error, 404) ? await vhosts.explainNotFound(client, vhost) : error
    })
  return {items, total}
}

/**
 * Lists the queues of a selection that are down: `GET /api/queues[/{vhost}]`. `listQueues` omits those of a killed
 * node. The request is not paginated, so send it only while a node is down.
 */
export async function listDownQueues(client: HttpClient, {vhost, filter}: QueueSelection): Promise<MonitoredQueue[]> {
  const query = {columns: ['vhost', 'name', ...availabilityFields].join(), ...noStatistics}
  const queues = await client.list<MonitoredQueue>(vhost === undefined ? '/queues' : path`/queues/${vhost}`, query)
  return queues.filter((queue) => !isAvailable(queue) && queue.name.toLowerCase().includes(filter.toLowerCase()))
}

const queueColumns = `consumers,messages_ready,messages_unacknowledged,messages_details.samples,memory,state,node,leader,members,policy,${rateColumns}`

/** Adds statistics to a queue: `GET /api/queues/{vhost}/{name}`. Returns the queue unchanged if it has been deleted. */
export async function addStatistics(client: HttpClient, queue: MonitoredQueue): Promise<MonitoredQueue> {
  const queuePath = path`/queues/${queue.vhost}/${queue.name}`
  const query = {...historyQuery, columns: queueColumns}
  const statistics = await ignoreNotFound(client.get<Partial<MonitoredQueue>>(queuePath, query))
  // 3.10 has no totals for a single queue until it has statistics.
  return {...statistics, ...queue}
}

/** Lists the connections from which the broker receives the most bytes per second: `GET /api/connections`. */
export async function listConnections(client: HttpClient, count: number): Promise<MonitoredConnection[]> {
  const columns = 'name,user_provided_name,user,vhost,state,channels,recv_oct_details.rate,send_oct_details.rate'
  const query = {page: '1', page_size: `${count}`, sort: 'recv_oct_details.rate', sort_reverse: 'true', columns}
  return (await client.get<{items: MonitoredConnection[]}>('/connections', query, {items: 'list'})).items
}
