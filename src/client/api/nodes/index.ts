import {isDeepStrictEqual} from 'node:util'
import {ignoreStatus, ToolError} from '../../../lib/errors.ts'
import {poll} from '../../../lib/poll.ts'
import {mayNamePod, toPodName} from '../../../model/pods.ts'
import {NodeNotRunning} from '../../broker_errors.ts'
import {findSource} from '../../data_sources.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as overview from '../overview.ts'
import {assertStatistics, hasStatistics, type MetricDetails, noStatistics} from '../statistics.ts'
import * as vhosts from '../vhosts/index.ts'

/** An item of `GET /api/nodes`. A stopped or just started node may have only `name`, `type` and `running`. */
export interface ClusterNode {
  name: string
  type: 'disc' | 'ram'
  running: boolean
  /** Whether the node is in maintenance mode. From 3.11.19 and 3.12.1 on. */
  being_drained?: boolean
  /** The nodes from which this one is partitioned. */
  partitions?: string[]
  mem_alarm?: boolean
  disk_free_alarm?: boolean
  processors?: number
  os_pid?: string
  /** The time since the start of the Erlang runtime, in milliseconds. */
  uptime?: number
  log_files?: string[]
  applications?: ErlangApplication[]
  enabled_plugins?: string[]
}

/** A resource alarm on one node. File descriptor alarms exist up to 4.2, and are reported only for the serving node. */
export interface NodeAlarm {
  node: string
  resource: 'disk' | 'memory' | 'file descriptors'
}

/** Returns the resource alarms in a node's statistics. */
export const toAlarms = ({name, disk_free_alarm, mem_alarm}: Omit<ClusterNode, 'type' | 'running'>): NodeAlarm[] => [
  ...(disk_free_alarm ? [{node: name, resource: 'disk'} as const] : []),
  ...(mem_alarm ? [{node: name, resource: 'memory'} as const] : []),
]

interface ErlangApplication {
  name: string
  version: string
  description?: string
}

const isMetadata = (field: string) => findSource('nodes', field) === 'metadata'

const shape = {partitions: 'list?', applications: 'list?', enabled_plugins: 'list?'} as const

/** The first statistics of a node appear 5 to 10 seconds after it has booted (seen on 4.2.5). */
const statisticsTimeoutMs = 15_000
const pollIntervalMs = 500

/** Whether a node is running but has none of the requested fields that come from its statistics. */
export const lacksStatistics = (node: Partial<ClusterNode>): boolean =>
  node.running === true && Object.entries(node).every(([field, value]) => value === undefined || isMetadata(field))

/** After the timeout, or at once if statistics are disabled, the response is returned as it is. */
async function awaitStatistics<T>(client: HttpClient, request: () => Promise<T>, until: (response: T) => boolean) {
  const initial = await request()
  if (until(initial) || !(await hasStatistics(client))) return initial
  return client.waitFor('the first statistics of a node', () =>
    poll(request, {initial, until, intervalMs: pollIntervalMs, timeoutMs: statisticsTimeoutMs}),
  )
}

/**
 * Lists the cluster members: `GET /api/nodes`. Statistics are skipped if none of the fields needs them. Otherwise it
 * waits up to 15 seconds for those of nodes that have just started; `lacksStatistics` tells which have not reported.
 *
 * @param fields the response fields to request, including `running` if any needs statistics
 */
export function list<T extends Partial<ClusterNode> = ClusterNode>(client: HttpClient, fields: string[]): Promise<T[]> {
  const isLive = fields.every(isMetadata)
  const query = {columns: fields.join(), ...(isLive && noStatistics)}
  const request = () => client.list<ClusterNode>('/nodes', query, {name: 'string', ...shape}) as Promise<T[]>
  return isLive ? request() : awaitStatistics(client, request, (members) => !members.some(lacksStatistics))
}

/** A plugin that is still not running after this uptime is assumed to have been enabled with --offline. */
const maxBootMs = 120_000

/** A node reports statistics as soon as the management agent runs, which can be long before the other plugins do. */
function isBooting({applications, enabled_plugins: plugins = [], uptime = maxBootMs}: ClusterNode): boolean {
  const expected = ['rabbitmq_management_agent', ...(uptime < maxBootMs ? plugins : [])]
  return applications !== undefined && expected.some((plugin) => applications.every(({name}) => name !== plugin))
}

/**
 * Fetches one cluster member: `GET /api/nodes/{name}`. If it has just started, waits up to 15 seconds for its statistics.
 *
 * @param query the query parameters, whose `columns` must include `running`
 * @param requiredFields the fields to wait for. The broker collects them separately, so some may appear later than others.
 * @param runningApplications the Erlang applications known to run on the node now. If given, the wait also lasts until the
 *   response's `applications`, which lag, match them.
 */
export function get<T extends ClusterNode = ClusterNode>(
  client: HttpClient,
  name: string,
  query: Record<string, string>,
  requiredFields: readonly (keyof T)[],
  runningApplications?: readonly string[],
): Promise<T> {
  const request = () => client.get<ClusterNode>(path`/nodes/${name}`, query, shape) as Promise<T>
  const hasReported = (node: T) => requiredFields.every((field) => node[field] !== undefined) && !isBooting(node)
  const isCurrent = ({applications = []}: T) =>
    !runningApplications || isDeepStrictEqual(new Set(runningApplications), new Set(applications.map(({name}) => name)))
  return awaitStatistics(client, request, (node) => !node.running || (hasReported(node) && isCurrent(node)))
}

/**
 * Waits until a node has refreshed its statistics, which it does every five seconds by default:
 * `GET /api/nodes/{name}`. Returns after 15 seconds without a refresh, or at once if the node has no statistics.
 */
export async function awaitNextStatistics(client: HttpClient, name: string): Promise<void> {
  const request = () => client.get<ClusterNode>(path`/nodes/${name}`, {columns: 'name,uptime'})
  const initial = await request()
  if (initial.uptime === undefined) return
  const until = ({uptime}: ClusterNode) => uptime !== initial.uptime
  await client.waitFor('the statistics to refresh', () =>
    poll(request, {initial, until, intervalMs: pollIntervalMs, timeoutMs: statisticsTimeoutMs}),
  )
}

/** Lists whether each node is running or drained: `GET /api/nodes`. `undefined` if the user lacks the monitoring tag. */
export const listStates = (client: HttpClient): Promise<ClusterNode[] | undefined> =>
  list(client, ['name', 'running', 'being_drained']).catch(ignoreStatus(401, 403))

/**
 * Lists how many connections each running node had opened, every five seconds and newest first: `GET /api/nodes`. The
 * overview has their sum in `churn_rates`, but is slow on a large broker.
 */
export async function listConnectionSamples(client: HttpClient, seconds: number) {
  const query = {
    columns: 'name,running,connection_created_details.samples',
    node_stats_age: `${seconds}`,
    node_stats_incr: '5',
  }
  const nodes = await client.list<ClusterNode & {connection_created_details?: MetricDetails}>('/nodes', query)
  return nodes.flatMap(({name, running, connection_created_details: details}) =>
    running && details?.samples ? {name, counts: details.samples.map(({sample}) => sample)} : [],
  )
}

/** Lists the names of the running nodes: `GET /api/nodes`. */
export const listRunning = async (client: HttpClient): Promise<string[]> =>
  (await list(client, ['name', 'running'])).filter(({running}) => running).map(({name}) => name)

/** Whether all nodes are known to be running and not drained: `GET /api/nodes`. */
export const areAllInService = async (client: HttpClient): Promise<boolean> =>
  (await listStates(client))?.every(({running, being_drained: isDrained}) => running && !isDrained) ?? false

/**
 * Lists the nodes that the serving node reports as not running, although they answer its request for their statistics:
 * `GET /api/nodes`. With Mnesia, these nodes are on the other side of a network partition. With Khepri, they are starting
 * or stopping. The list is empty if statistics are disabled, or if their collector has terminated.
 *
 * Unlike the field `partitions`, which lags by up to `statisticsDelayMs`, the result is current (seen on
 * 3.8.19, 3.10.8 and 3.13.7).
 */
export async function listDetached(client: HttpClient): Promise<string[]> {
  const request = client.list<ClusterNode>('/nodes', {columns: 'name,running,os_pid'}, {name: 'string'})
  const members = (await request.catch(ignoreStatus(500))) ?? []
  return members.filter(({running, os_pid}) => !running && os_pid !== undefined).map(({name}) => name)
}

/**
 * Checks that a node is the serving node or is running in its cluster: `GET /api/overview`, then `GET /api/nodes`, or
 * `GET /api/vhosts` if the user may not list nodes.
 *
 * @throws NodeNotRunning (69)
 * @throws ToolError (77) if the user can see neither nodes nor virtual hosts
 */
export async function assertRunning(client: HttpClient, name: string): Promise<void> {
  const {node} = await overview.get(client)
  if (node === name || (await listRunningForAnyUser(client)).includes(name)) return
  throw new NodeNotRunning(name, client.url, node)
}

/**
 * Expands a short node name such as `rabbit`, or the name of a Kubernetes pod, to a full one such as `rabbit@mq1`. Prefers
 * the serving node; otherwise exactly one cluster node must match, or the name is returned unchanged. Sends
 * `GET /api/overview` and, if needed, `GET /api/nodes` or `GET /api/vhosts`.
 *
 * @throws ToolError (77) if the user can see neither nodes nor virtual hosts
 */
export async function qualifyName(client: HttpClient, name: string): Promise<string> {
  const pod = client.tunnel?.isKubernetes && mayNamePod(name) ? toPodName(name) : undefined
  if (name.includes('@') && pod === undefined) return name
  const isMatch = (member = '') => member.startsWith(`${name}@`) || toPodName(member) === pod
  const {node} = await overview.get(client)
  if (isMatch(node)) return node
  const members = (await listStates(client))?.map((member) => member.name) ?? (await listRunningForAnyUser(client))
  const [match = name, ...otherMatches] = new Set(members.filter(isMatch))
  return otherMatches.length === 0 ? match : name
}

async function listRunningForAnyUser(client: HttpClient): Promise<string[]> {
  const names = await listRunning(client).catch(ignoreStatus(401, 403))
  if (names) return names
  const visibleVhosts = await vhosts.list(client, ['name', 'cluster_state'])
  if (visibleVhosts.length > 0) return visibleVhosts.flatMap(({cluster_state}) => Object.keys(cluster_state ?? {}))
  throw new ToolError(
    'the management API hides the names of its nodes from this user: omit -n, or give the user the monitoring tag.',
    'noPermission',
  )
}

/** Checks that a node is a cluster member, running or not: `GET /api/nodes`. Throws NodeNotRunning (69) if not. */
export async function assertMember(client: HttpClient, name: string): Promise<void> {
  const nodes = await list(client, ['name'])
  if (nodes.some((node) => node.name === name)) return
  throw new NodeNotRunning(name, client.url, (await overview.get(client)).node)
}

/**
 * Lists the log destinations of a node, which are file paths or names such as `<stdout>`: `GET /api/nodes/{name}`.
 *
 * @throws StatisticsDisabled (69)
 * @throws ToolError (69) if the node does not report them
 */
export async function listLogFiles(client: HttpClient, name: string): Promise<string[]> {
  const {log_files: files} = await get(client, name, {columns: 'running,log_files,log_file'}, ['log_files'])
  if (files) return files
  await assertStatistics(client, 'log files')
  throw new ToolError(`node ${name} does not report its log files: check that it is running.`, 'unavailable')
}

/** Memory use in bytes, by category. `total` is keyed by strategy, such as `rss`; `strategy` is the one in use. */
export interface MemoryBreakdown {
  strategy: string
  total: Record<string, number>
  [category: string]: number | string | Record<string, number>
}

/** Fetches `GET /api/nodes/{name}/memory`. Throws a ToolError (69) if the node fails to measure it for two seconds. */
export async function getMemory(client: HttpClient, name: string): Promise<MemoryBreakdown> {
  const measure = () => client.get<{memory: MemoryBreakdown | 'not_available'}>(path`/nodes/${name}/memory`)
  // The measurement can fail for a moment while a virtual host is deleted (seen on 4.2.5).
  const until = (response: {memory: unknown}) => response.memory !== 'not_available'
  const {memory} = await poll(measure, {until, intervalMs: 100, timeoutMs: 2000})
  if (memory === 'not_available')
    throw new ToolError(`node ${name} failed to measure its memory use: try again.`, 'unavailable')
  return memory
}

export interface MonitoredNode extends Partial<ClusterNode> {
  name: string
  mem_used?: number
  mem_limit?: number
  disk_free?: number
  disk_free_limit?: number
  fd_used?: number
  fd_total?: number
  proc_used?: number
  proc_total?: number
}

/** Lists the nodes with their resource usage, or none if the user may not list nodes: `GET /api/nodes`. */
export async function listUsage(client: HttpClient): Promise<MonitoredNode[]> {
  const columns = 'name,running,mem_used,mem_limit,mem_alarm,disk_free,disk_free_limit,disk_free_alarm,partitions'
  const nodes = await client.list<MonitoredNode>('/nodes', {columns}, {name: 'string'}).catch(ignoreStatus(401, 403))
  return nodes ?? []
}
