import type {HttpClient} from '../http/client.js'
import {noStatistics} from './statistics.js'

export interface Overview {
  node: string
  rabbitmq_version: string
}

const answers = new WeakMap<HttpClient, Promise<Overview>>()

/** Asks once, and again only after a failure. */
export function get(client: HttpClient): Promise<Overview> {
  const known = answers.get(client)
  if (known) return known
  const query = {columns: 'node,rabbitmq_version', ...noStatistics}
  const answer = client.get<Overview>('/overview', query, {rabbitmq_version: 'string'})
  answers.set(client, answer)
  answer.catch(() => answers.delete(client))
  return answer
}

/** Such as 4 for RabbitMQ 4.0.5. */
export const majorRelease = async (client: HttpClient) => Number.parseInt((await get(client)).rabbitmq_version, 10)

interface Runtime {
  erlang_version: string
  /** Such as `Erlang/OTP 27 [erts-15.2] [64-bit]`. */
  erlang_full_version: string
}

/** Returns the Erlang version of the node that answers. */
export const getRuntime = (client: HttpClient): Promise<Runtime> =>
  client.get<Runtime>('/overview', {columns: 'erlang_version,erlang_full_version', ...noStatistics})

/** The name of the cluster, by default that of its first node. */
export const clusterName = async (client: HttpClient): Promise<string> =>
  (
    await client.get<{cluster_name: string}>(
      '/overview',
      {columns: 'cluster_name', ...noStatistics},
      {cluster_name: 'string'},
    )
  ).cluster_name
