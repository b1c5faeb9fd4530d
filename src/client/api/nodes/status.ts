import {ignoreError, StatisticsDisabled} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'
import type {Listener} from '../cluster.ts'
import * as connections from '../connections/index.ts'
import * as health from '../health.ts'
import * as vhosts from '../vhosts/index.ts'
import * as environment from './environment.ts'
import * as nodes from './index.ts'

/** The fields of `GET /api/overview` that `status` prints. Some describe the cluster, others the serving node. */
interface StatusOverview {
  node: string
  rabbitmq_version: string
  product_name: string
  product_version: string
  erlang_full_version: string
  /** The version of the TLS library. Reported by 4.3.6, but not by 4.0.5. */
  crypto_lib_version?: string
  /** Whether the release series is still supported. Only up to 3.x. */
  release_series_support_status?: string
  /** The tags of the serving node. Only on 4.x. */
  node_tags?: Record<string, string>
  object_totals?: {queues?: number}
  listeners?: Listener[]
  disable_stats?: boolean
}

/** The response to `GET /api/nodes/{name}?memory=true`. All these fields but `memory` come from statistics. */
export interface NodeDetails extends nodes.ClusterNode {
  memory?: nodes.MemoryBreakdown | undefined
  run_queue?: number
  proc_used?: number
  proc_total?: number
  net_ticktime?: number
  config_files?: string[]
  db_dir?: string
  /** The free disk space in bytes, or a string if it is unknown. */
  disk_free?: number | string
  disk_free_limit?: number | string
  mem_limit?: number | string
  mem_calculation_strategy?: string
  fd_used?: number
  fd_total?: number
  sockets_used?: number
  sockets_total?: number
}

export interface NodeStatus {
  overview: StatusOverview
  node: NodeDetails
  /** The number of client connections to the node; `undefined` if the count needs statistics and they are disabled. */
  connections: number | undefined
  vhosts: number
  /** The result of `environment.findText`. Only for the serving node. */
  environment: string | undefined
}

const overviewFields = [
  'node',
  'rabbitmq_version',
  'product_name',
  'product_version',
  'erlang_full_version',
  'crypto_lib_version',
  'release_series_support_status',
  'node_tags',
  'disable_stats',
  'object_totals.queues',
  ...['node', 'protocol', 'ip_address', 'port'].map((field) => `listeners.${field}`),
]
const nodeFields = [
  'name',
  'type',
  'running',
  'being_drained',
  'memory',
  'os_pid',
  'uptime',
  'run_queue',
  'proc_used',
  'proc_total',
  'net_ticktime',
  'config_files',
  'log_files',
  'log_file',
  'db_dir',
  'disk_free',
  'disk_free_limit',
  'mem_limit',
  'mem_calculation_strategy',
  'mem_alarm',
  'disk_free_alarm',
  'fd_used',
  'fd_total',
  'sockets_used',
  'sockets_total',
  'enabled_plugins',
  'applications.name',
  'applications.version',
  'applications.description',
]

/**
 * Fetches the status of a node: `GET /api/overview`, `GET /api/nodes/{name}?memory=true`, `GET /api/connections`,
 * `GET /api/vhosts` and, for the serving node, `GET /api/config/effective`.
 */
export async function get(client: HttpClient, name: string): Promise<NodeStatus> {
  const {node: servingNode, rabbitmq_version: version} = await client.getServingNode()
  const query = {memory: 'true', columns: nodeFields.join()}
  const details = nodes.get<NodeDetails>(client, name, query, ['uptime', 'proc_used'])
  const [overview, [node], connectionCount, vhostNames, environmentText] = await Promise.all([
    client.get<StatusOverview>('/overview', {columns: overviewFields.join()}),
    health.withAlarms(client, Promise.all([details])),
    connections.countOnNode(client, name, version).catch(ignoreError(StatisticsDisabled)),
    vhosts.listNames(client),
    servingNode === name ? environment.findText(client) : undefined,
  ])
  return {
    overview,
    // `memory` is the text `not_available` if the measurement fails, as it can while a virtual host is deleted (4.2.5).
    node: {...node, memory: typeof node?.memory === 'object' ? node.memory : undefined} as NodeDetails,
    connections: connectionCount,
    vhosts: vhostNames.length,
    // After a failover, the environment may be that of another node.
    environment: overview.node === name ? environmentText : undefined,
  }
}
