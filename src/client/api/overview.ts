import type {Http} from '../http/client.js'
import {noStatistics} from './statistics.js'

export interface Overview {
  node: string
  rabbitmq_version: string
}

const answers = new WeakMap<Http, Promise<Overview>>()

/** Asks once, and again only after a failure. */
export function get(http: Http): Promise<Overview> {
  const known = answers.get(http)
  if (known) return known
  const query = {columns: 'node,rabbitmq_version', ...noStatistics}
  const answer = http.get<Overview>('/overview', query, {rabbitmq_version: 'string'})
  answers.set(http, answer)
  answer.catch(() => answers.delete(http))
  return answer
}

/** Such as 4 for RabbitMQ 4.0.5. */
export const majorRelease = async (http: Http) => Number.parseInt((await get(http)).rabbitmq_version, 10)

interface Runtime {
  erlang_version: string
  /** Such as `Erlang/OTP 27 [erts-15.2] [64-bit]`. */
  erlang_full_version: string
}

/** Returns the Erlang version of the node that answers. */
export const getRuntime = (http: Http): Promise<Runtime> =>
  http.get<Runtime>('/overview', {columns: 'erlang_version,erlang_full_version', ...noStatistics})

/** The name of the cluster, by default that of its first node. */
export const clusterName = async (http: Http): Promise<string> =>
  (
    await http.get<{cluster_name: string}>(
      '/overview',
      {columns: 'cluster_name', ...noStatistics},
      {cluster_name: 'string'},
    )
  ).cluster_name
