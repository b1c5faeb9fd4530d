import {ignoreStatus, StatisticsDisabled, ToolError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import {type FeatureFlag, listFlags} from './features.js'
import * as health from './health.js'
import * as nodes from './nodes/index.js'
import * as session from './session/index.js'

export interface Listener {
  node: string
  protocol: string
  ip_address: string
  port: number
}

export interface ClusterStatus {
  /** The serving node. */
  node: string
  rabbitmq_version: string
  erlang_version: string
  product_name: string
  cluster_name: string
  /** Only on 4.x. */
  cluster_tags?: Record<string, string>
  /** Absent if statistics are disabled. */
  listeners?: Listener[]
  nodes: nodes.ClusterNode[]
  /** Absent if the user may not list feature flags. */
  feature_flags?: FeatureFlag[] | undefined
}

const overviewFields = ['node', 'rabbitmq_version', 'erlang_version', 'product_name', 'cluster_name', 'cluster_tags']
const listenerFields = ['node', 'protocol', 'ip_address', 'port'].map((field) => `listeners.${field}`)
const nodeFields = [
  'name',
  'type',
  'running',
  'being_drained',
  'partitions',
  'mem_alarm',
  'disk_free_alarm',
  'processors',
]

/** Lists the listeners of all nodes: `GET /api/overview`. Returns `undefined` if the API omits them for this user. */
export const findListeners = async (client: HttpClient): Promise<Listener[] | undefined> =>
  (await client.get<Partial<ClusterStatus>>('/overview', {columns: listenerFields.join(',')}, {listeners: 'list?'}))
    .listeners

/**
 * Lists the listeners of a node and its plugins: `GET /api/overview`. The clustering listener appears once the node has
 * booted.
 *
 * @throws ToolError (77) if the user lacks the monitoring tag, (69) if management statistics are disabled
 */
export async function listListeners(client: HttpClient, node: string): Promise<Listener[]> {
  const listeners = await findListeners(client)
  if (listeners) return listeners.filter((listener) => listener.node === node)
  const user = await session.whoami(client)
  if (session.canMonitor(user)) throw new StatisticsDisabled('listeners')
  throw new ToolError(
    `the management API hides the listeners from user '${user.name}': give the user the monitoring tag.`,
    'noPermission',
  )
}

/**
 * Returns the boot state of a node: `GET /api/overview` and `GET /api/nodes`. A running node has booted once its
 * clustering listener is open; only the client listeners open later.
 *
 * @throws ToolError (77) if the user lacks the monitoring tag, (69) if management statistics are disabled
 */
export async function getBootState(client: HttpClient, name: string): Promise<'booted' | 'booting' | 'stopped'> {
  const protocols = await listProtocols(client, name)
  if (!(await nodes.listRunning(client)).includes(name)) return 'stopped'
  return protocols.some((protocol) => /^clustering/.test(protocol)) ? 'booted' : 'booting'
}

/** Health checks that cannot pass, and therefore list what the serving node listens on. */
const failingChecks = {ports: '/port-listener/0', protocols: '/protocol-listener/none'}

/**
 * Like `listListeners`. Without statistics, returns only the ports or the protocols, and only for the serving node:
 * `GET /api/health/checks/port-listener/{port}` or `GET /api/health/checks/protocol-listener/{protocol}`.
 */
export async function listListenersOr<K extends keyof typeof failingChecks>(
  client: HttpClient,
  node: string,
  field: K,
) {
  try {
    return {listeners: await listListeners(client, node)}
  } catch (error) {
    if (!(error instanceof StatisticsDisabled) || (await client.getServingNode()).node !== node) throw error
    const values = (await health.runCheckIfSupported(client, failingChecks[field]))?.[field]
    if (!values) throw error
    return {values}
  }
}

/** Without statistics, only the serving node reports its protocols, in the result of a health check. */
async function listProtocols(client: HttpClient, node: string): Promise<string[]> {
  try {
    return (await listListeners(client, node)).map(({protocol}) => protocol)
  } catch (error) {
    if (!(error instanceof StatisticsDisabled) || (await client.getServingNode()).node !== node) throw error
    return (await health.runCheck(client, '/protocol-listener/clustering')).passed ? ['clustering'] : []
  }
}

/** Fetches the status of the cluster: `GET /api/overview`, `GET /api/nodes` and `GET /api/feature-flags`. */
export async function getStatus(client: HttpClient): Promise<ClusterStatus> {
  const columns = [...overviewFields, ...listenerFields].join()
  const overview = await client.get<ClusterStatus>('/overview', {columns}, {listeners: 'list?'})
  const fields = [...nodeFields, 'applications.name', 'applications.version']
  return {
    ...overview,
    nodes: await health.withAlarms(client, await nodes.list(client, fields)),
    // 3.10.8 shows feature flags only to administrators.
    feature_flags: await listFlags(client).catch(ignoreStatus(401)),
  }
}

/** Sets the cluster name: `PUT /api/cluster-name`. */
export const rename = (client: HttpClient, name: string) => client.put('/cluster-name', {name})
