import {ignoreStatus, StatisticsDisabled, ToolError} from '../../lib/errors.ts'
import type {HttpClient} from '../http/client.ts'
import {type FeatureFlag, listFlags} from './features.ts'
import * as health from './health.ts'
import * as nodes from './nodes/index.ts'
import * as session from './session/index.ts'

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
  /** The tags of the cluster. Only on 4.x. */
  cluster_tags?: Record<string, string>
  /** The listeners of all nodes. Absent if statistics are disabled. */
  listeners?: Listener[]
  nodes: nodes.ClusterNode[]
  /** The feature flags of the cluster. Absent if the user may not list them. */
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

/** Lists all nodes' listeners: `GET /api/overview`. Returns `undefined` without the monitoring tag or statistics. */
export const findListeners = async (client: HttpClient): Promise<Listener[] | undefined> =>
  (await client.get<Partial<ClusterStatus>>('/overview', {columns: listenerFields.join(',')}, {listeners: 'list?'}))
    .listeners

/**
 * Lists the listeners of a node and its plugins: `GET /api/overview`.
 *
 * @throws ToolError (77) if the user lacks the monitoring tag, (69) if statistics are disabled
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
 * Returns the boot state of a node: `GET /api/nodes` and the requests of `findListener`. A running node has booted once its
 * clustering listener is open; only the client listeners open later.
 *
 * @throws ToolError (77) if the user lacks the monitoring tag, (69) if `name` is not the serving node and statistics are
 *   disabled
 */
export async function getBootState(client: HttpClient, name: string): Promise<'booted' | 'booting' | 'stopped'> {
  const [{values}, running] = await Promise.all([
    findListener(client, name, 'protocol', 'clustering'),
    // A 401 is ignored here, because `findListener` explains a missing monitoring tag better.
    nodes.listRunning(client).catch(ignoreStatus(401)),
  ])
  if (!(running ?? (await nodes.listRunning(client))).includes(name)) return 'stopped'
  return values.some((protocol) => /^clustering/.test(protocol)) ? 'booted' : 'booting'
}

interface FoundListeners<K extends 'port' | 'protocol'> {
  /** The node's ports or protocols. If the requested one is among them, the list may have only that value. */
  values: Listener[K][]
  listeners?: Listener[]
}

/**
 * Looks for a listener of a node by its port or protocol: `GET /api/health/checks/{field}-listener/{value}`. Except on
 * a serving node that has this check, it uses `listListeners`, which is slow on a large broker.
 *
 * @param needsDetails whether to return all the node's `listeners` too if none matches, which needs statistics
 * @throws the errors of `listListeners`
 */
export async function findListener<K extends 'port' | 'protocol'>(
  client: HttpClient,
  node: string,
  field: K,
  value: Listener[K],
  needsDetails = false,
): Promise<FoundListeners<K>> {
  // No listener has the port or protocol 0. It replaces a value that the broker or a reverse proxy might interpret.
  const check = `/${field}-listener/${/^\w+$/.test(`${value}`) ? value : 0}`
  const isServing = (await client.getServingNode()).node === node
  const result = isServing ? await health.fetchCheckIfSupported(client, check) : undefined
  const values = (result?.passed ? [value] : result?.[`${field}s`]) as Listener[K][] | undefined
  if (values && (!needsDetails || values.includes(value))) return {values}
  try {
    const listeners = await listListeners(client, node)
    return {values: listeners.map((listener) => listener[field]), listeners}
  } catch (error) {
    if (!values || !(error instanceof StatisticsDisabled)) throw error
    return {values}
  }
}

/** Fetches the status of the cluster: `GET /api/overview`, `GET /api/nodes` and `GET /api/feature-flags`. */
export async function getStatus(client: HttpClient): Promise<ClusterStatus> {
  const columns = [...overviewFields, ...listenerFields].join()
  const fields = [...nodeFields, 'applications.name', 'applications.version']
  const [overview, members, flags] = await Promise.all([
    client.get<ClusterStatus>('/overview', {columns}, {listeners: 'list?'}),
    health.withAlarms(client, nodes.list(client, fields)),
    // Before 3.13, only administrators see feature flags.
    listFlags(client).catch(ignoreStatus(401)),
  ])
  return {...overview, nodes: members, feature_flags: flags}
}

/** Sets the cluster name: `PUT /api/cluster-name`. */
export const rename = (client: HttpClient, name: string) => client.put('/cluster-name', {name})
