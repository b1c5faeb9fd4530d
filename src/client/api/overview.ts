import type {HttpClient, ServingNode} from '../http/client.js'
import {noStatistics} from './statistics.js'

/** Fetches the name and RabbitMQ version of the serving node: `GET /api/overview`. Cached per client. */
export const get = (client: HttpClient): Promise<ServingNode> => client.getServingNode()

interface ErlangRuntime {
  erlang_version: string
  /** Such as `Erlang/OTP 27 [erts-15.2] [64-bit]`. */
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

/** Listing this many queues takes a broker about as long as rmqctl takes to start. */
const maxCheapQueueCount = 1000

/** Whether the cluster is known to have so many queues that listing them is slow: `GET /api/overview`. */
export async function hasManyQueues(client: HttpClient): Promise<boolean> {
  const query = {columns: 'object_totals.queues', ...noStatistics}
  const {object_totals: totals} = await client.get<{object_totals?: {queues?: number}}>('/overview', query)
  return Number(totals?.queues) > maxCheapQueueCount
}
