import type {HttpClient, ServingNode} from '../http/client.ts'
import {type MessageStats, type MetricDetails, noStatistics, rateColumns, trendQuery} from './statistics.ts'

/** Fetches the name and RabbitMQ version of the serving node: `GET /api/overview`. Cached per client. */
export const get = (client: HttpClient): Promise<ServingNode> => client.getServingNode()

interface ErlangRuntime {
  erlang_version: string
  /** The banner of the runtime, such as `Erlang/OTP 27 [erts-15.2] [64-bit]`. */
  erlang_full_version: string
}

/** Fetches the Erlang version of the serving node: `GET /api/overview`. */
export const getRuntime = (client: HttpClient): Promise<ErlangRuntime> =>
  client.get<ErlangRuntime>('/overview', {columns: 'erlang_version,erlang_full_version', ...noStatistics})

/** Fetches the cluster name, which defaults to the name of its first node: `GET /api/overview`. */
export async function getClusterName(client: HttpClient): Promise<string> {
  const query = {columns: 'cluster_name', ...noStatistics}
  return (await client.get<{cluster_name: string}>('/overview', query, {cluster_name: 'string'})).cluster_name
}

/** Fetches the queue type that a virtual host without a default queue type inherits: `GET /api/overview` (4.0 and later). */
export async function findDefaultQueueType(client: HttpClient): Promise<string | undefined> {
  const query = {columns: 'rabbitmq_version,default_queue_type', ...noStatistics}
  return (await client.get<{default_queue_type?: string}>('/overview', query)).default_queue_type
}

/** Listing this many queues takes a broker about as long as rmqctl takes to start. */
const maxCheapQueueCount = 1000

/** Whether the cluster is known to have so many queues that listing them is slow: `GET /api/overview`. */
export const hasManyQueues = async (client: HttpClient) => (await countObjects(client, 'queues')) > maxCheapQueueCount

/** Counts the queues or exchanges of the cluster: `GET /api/overview`. Returns `NaN` if they are not reported. */
async function countObjects(client: HttpClient, kind: 'queues' | 'exchanges'): Promise<number> {
  const query = {columns: `object_totals.${kind}`, ...noStatistics}
  const {object_totals: totals} = await client.get<Pick<ClusterTotals, 'object_totals'>>('/overview', query)
  return Number(totals?.[kind])
}

/** Above this, a cluster-wide listing approaches the broker's timeout (60 s) and rmqctl's size limit (100 MB). */
const maxClusterWideObjects = 20_000

/**
 * Whether the cluster is known to have more than `maxClusterWideObjects` objects of the given `kinds` in total:
 * `GET /api/overview`. Only users with the monitoring tag see the number of connections.
 */
export async function isLarge(
  client: HttpClient,
  ...kinds: ('queues' | 'exchanges' | 'connections')[]
): Promise<boolean> {
  const query = {columns: 'object_totals', ...noStatistics}
  const {object_totals: totals} = await client.get<Pick<ClusterTotals, 'object_totals'>>('/overview', query)
  return kinds.reduce((sum, kind) => sum + (totals?.[kind] ?? 0), 0) > maxClusterWideObjects
}

/** Cluster-wide totals. The statistics are absent if the broker does not collect them. */
export interface ClusterTotals {
  cluster_name: string
  rabbitmq_version: string
  disable_stats?: boolean
  object_totals?: Partial<Record<'queues' | 'exchanges' | 'connections' | 'channels' | 'consumers', number>>
  queue_totals?: {messages_ready?: number; messages_unacknowledged?: number; messages_details?: MetricDetails}
  message_stats?: MessageStats
  /** The broker also counts a connection for each request of the HTTP API that publishes or fetches messages. */
  churn_rates?: {connection_created_details?: MetricDetails}
}

/**
 * In seconds. The broker reports the latest sample as the current count, so the 20-second interval of `trendQuery`
 * would make the count up to 20 seconds old.
 */
const totalsSampleInterval = 5

/** Fetches cluster-wide totals and message rates, with their recent history: `GET /api/overview`. */
export async function getTotals(client: HttpClient): Promise<ClusterTotals> {
  const columns = `cluster_name,rabbitmq_version,disable_stats,object_totals,queue_totals.messages_ready,queue_totals.messages_unacknowledged,queue_totals.messages_details.samples,message_stats.publish_details.samples,churn_rates.connection_created_details.rate,${rateColumns}`
  const totals = await client.get<ClusterTotals>(
    '/overview',
    {...trendQuery, lengths_incr: `${totalsSampleInterval}`, columns},
    {cluster_name: 'string', rabbitmq_version: 'string'},
  )
  const history = totals.queue_totals?.messages_details
  const step = Number(trendQuery.lengths_incr) / totalsSampleInterval
  if (history?.samples) history.samples = history.samples.filter((_, index) => index % step === 0)
  return totals
}
