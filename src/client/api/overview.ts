import type {HttpClient} from '../http/client.js'
import {noStatistics} from './statistics.js'

export interface Overview {
  node: string
  rabbitmq_version: string
}

const cache = new WeakMap<HttpClient, Promise<Overview>>()

/**
 * Fetches the name and RabbitMQ version of the serving node: `GET /api/overview`. Cached per client, unless the request
 * fails.
 */
export function get(client: HttpClient): Promise<Overview> {
  const cached = cache.get(client)
  if (cached) return cached
  const query = {columns: 'node,rabbitmq_version', ...noStatistics}
  const response = client.get<Overview>('/overview', query, {rabbitmq_version: 'string'})
  cache.set(client, response)
  response.catch(() => cache.delete(client))
  return response
}

/** Returns the major RabbitMQ version, such as 4 for 4.0.5: `GET /api/overview` (cached). */
export const getMajorVersion = async (client: HttpClient) => Number.parseInt((await get(client)).rabbitmq_version, 10)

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
