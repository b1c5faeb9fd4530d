import {ignoreStatus, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {NodeNotRunning} from './broker_errors.js'
import * as overview from './overview.js'
import {assertStatistics, noStatistics} from './statistics.js'
import * as vhosts from './vhosts.js'

/** A node that is stopped or has just started has only a name, a type and `running`. */
export interface ClusterNode {
  name: string
  type: 'disc' | 'ram'
  running: boolean
  /** From 3.11.19 and 3.12.1 on. */
  being_drained?: boolean
  /** The nodes from which this one is partitioned. */
  partitions?: string[]
  mem_alarm?: boolean
  disk_free_alarm?: boolean
  processors?: number
  os_pid?: string
  /** In milliseconds. */
  uptime?: number
  log_files?: string[]
  applications?: ErlangApplication[]
}

export interface NodeAlarm {
  node: string
  resource: 'disk' | 'memory'
}

/** Returns the resource alarms in a node's statistics. */
export const toAlarms = ({name, disk_free_alarm, mem_alarm}: Omit<ClusterNode, 'type' | 'running'>): NodeAlarm[] => [
  ...(disk_free_alarm ? [{node: name, resource: 'disk'} as const] : []),
  ...(mem_alarm ? [{node: name, resource: 'memory'} as const] : []),
]

export interface ErlangApplication {
  name: string
  version: string
  description?: string
}

/** Fields that the broker returns without statistics. */
const liveFields = ['name', 'type', 'running', 'being_drained']

/**
 * Lists the cluster members: `GET /api/nodes`. Statistics are skipped if none of the fields needs them.
 *
 * @param fields the response fields to request
 */
export const list = (client: HttpClient, fields: string[]) =>
  client.list<ClusterNode>(
    '/nodes',
    {columns: fields.join(','), ...(fields.every((field) => liveFields.includes(field)) && noStatistics)},
    {name: 'string', partitions: 'list?', applications: 'list?'},
  )

/** Lists whether each node is running or drained: `GET /api/nodes`. `undefined` if the user lacks the monitoring tag. */
export const listStates = (client: HttpClient): Promise<ClusterNode[] | undefined> =>
  list(client, ['name', 'running', 'being_drained']).catch(ignoreStatus(401, 403))

/** Whether all nodes are known to be running and not drained: `GET /api/nodes`. A cheap test before a costly one. */
export const areAllInService = async (client: HttpClient): Promise<boolean> =>
  (await listStates(client))?.every(({running, being_drained: isDrained}) => running && !isDrained) ?? false

/**
 * Checks that a node is the serving node or is running in its cluster: `GET /api/overview`, then `GET /api/nodes`, or
 * `GET /api/vhosts` if the user may not list nodes.
 *
 * @throws NodeNotRunning (69)
 * @throws ToolError (77) if the user can see neither nodes nor virtual hosts
 */
export async function assertRunning(client: HttpClient, name: string): Promise<void> {
  const {node} = await overview.get(client)
  if (node === name || (await listRunning(client)).includes(name)) return
  throw new NodeNotRunning(name, client.url, node)
}

/** Users who may not list nodes can still read the running ones from the `cluster_state` of each virtual host. */
async function listRunning(client: HttpClient): Promise<string[]> {
  const members = await list(client, ['name', 'running']).catch(ignoreStatus(401, 403))
  if (members) return members.flatMap(({name, running}) => (running ? [name] : []))
  const visibleVhosts = await vhosts.list(client, ['name', 'cluster_state'])
  if (visibleVhosts.length > 0) return visibleVhosts.flatMap(({cluster_state}) => Object.keys(cluster_state ?? {}))
  throw new ToolError(
    'the management API hides the names of its nodes from this user: leave out -n, or give the user the monitoring tag.',
    'noPermission',
  )
}

/**
 * Checks that a node is a cluster member, running or not: `GET /api/nodes`.
 *
 * @throws NodeNotRunning (69) if it is not a member
 */
export async function assertMember(client: HttpClient, name: string): Promise<void> {
  const nodes = await list(client, ['name'])
  if (nodes.some((node) => node.name === name)) return
  throw new NodeNotRunning(name, client.url, (await overview.get(client)).node)
}

/**
 * Lists the log destinations of a node, which are file paths or names such as `<stdout>`: `GET /api/nodes/{name}`.
 *
 * @throws StatisticsDisabled (69)
 */
export async function listLogFiles(client: HttpClient, name: string): Promise<string[]> {
  const node = await client.get<Partial<ClusterNode>>(path`/nodes/${name}`, {columns: 'log_files,log_file'})
  if (!node.log_files) await assertStatistics(client, 'log files')
  return node.log_files ?? []
}

/** Memory in bytes by category. Use the largest of the totals, not their sum. */
export interface MemoryBreakdown {
  strategy: string
  total: Record<string, number>
  [category: string]: number | string | Record<string, number>
}

/**
 * Fetches the memory breakdown of a node: `GET /api/nodes/{name}/memory`.
 *
 * @throws ToolError (69) if the node does not respond in time
 */
export async function getMemory(client: HttpClient, name: string): Promise<MemoryBreakdown> {
  const {memory} = await client.get<{memory: MemoryBreakdown | 'not_available'}>(path`/nodes/${name}/memory`)
  if (memory === 'not_available')
    throw new ToolError(`node ${name} did not report its memory use in time: try again.`, 'unavailable')
  return memory
}
