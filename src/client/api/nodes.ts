import {HttpError, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {NodeNotRunning} from './broker_errors.js'
import * as overview from './overview.js'
import {noStatistics} from './statistics.js'
import * as vhosts from './vhosts.js'

/** A node that is stopped or has just started has only a name, a type and `running`. */
export interface Node {
  name: string
  type: 'disc' | 'ram'
  running: boolean
  /** Only on 4.x. */
  being_drained?: boolean
  /** The nodes that this one has lost contact with. */
  partitions?: string[]
  mem_alarm?: boolean
  disk_free_alarm?: boolean
  processors?: number
  os_pid?: string
  /** In milliseconds. */
  uptime?: number
  log_files?: string[]
  applications?: Application[]
}

export interface Alarm {
  node: string
  resource: 'disk' | 'memory'
}

/** Reads the alarms from the statistics of a node. */
export const alarmsOf = ({name, disk_free_alarm, mem_alarm}: Omit<Node, 'type' | 'running'>): Alarm[] => [
  ...(disk_free_alarm ? [{node: name, resource: 'disk'} as const] : []),
  ...(mem_alarm ? [{node: name, resource: 'memory'} as const] : []),
]

interface Application {
  name: string
  version: string
  description?: string
}

/** Members that the broker knows without its statistics. */
const steady = ['name', 'type', 'running', 'being_drained']

export const list = (client: HttpClient, members: string[]) =>
  client.list<Node>(
    '/nodes',
    {columns: members.join(','), ...(members.every((member) => steady.includes(member)) && noStatistics)},
    {name: 'string', partitions: 'list?', applications: 'list?'},
  )

/** @throws NodeNotRunning unless the node answers itself or runs in the same cluster */
export async function expectRunning(client: HttpClient, name: string): Promise<void> {
  const {node} = await overview.get(client)
  if (node === name || (await listRunning(client)).includes(name)) return
  throw new NodeNotRunning(name, client.url, node)
}

/** Some users may not see the nodes, but the state of each virtual host lists the running ones. */
async function listRunning(client: HttpClient): Promise<string[]> {
  try {
    return (await list(client, ['name', 'running'])).flatMap(({name, running}) => (running ? [name] : []))
  } catch (error) {
    if (!HttpError.is(error, 401, 403)) throw error
    const all = await vhosts.list(client, ['name', 'cluster_state'])
    if (all.length > 0) return all.flatMap(({cluster_state}) => Object.keys(cluster_state ?? {}))
    throw new ToolError(
      'the management API hides the names of its nodes from this user: leave out -n, or give the user the monitoring tag.',
      'noPermission',
    )
  }
}

/** @throws NodeNotRunning unless the node is a member of the cluster, running or not */
export async function expectMember(client: HttpClient, name: string): Promise<void> {
  const nodes = await list(client, ['name'])
  if (nodes.some((node) => node.name === name)) return
  throw new NodeNotRunning(name, client.url, (await overview.get(client)).node)
}

/** Returns files, and names such as `<stdout>`. */
export const listLogFiles = async (client: HttpClient, name: string): Promise<string[]> =>
  (await get(client, name, 'log_files')).log_files ?? []

/** Memory in bytes by category. Use the largest of the totals, not their sum. */
export interface Memory {
  strategy: string
  total: Record<string, number>
  [category: string]: number | string | Record<string, number>
}

/** @throws ToolError (69) if the node does not answer in time */
export async function getMemory(client: HttpClient, name: string): Promise<Memory> {
  const {memory} = await client.get<{memory: Memory | 'not_available'}>(path`/nodes/${name}/memory`)
  if (memory === 'not_available')
    throw new ToolError(`node ${name} did not report its memory use in time: try again.`, 'unavailable')
  return memory
}

const get = (client: HttpClient, name: string, member: string) =>
  client.get<Partial<Node>>(path`/nodes/${name}`, {columns: member})
