import * as cluster from '../../client/api/cluster.ts'
import * as health from '../../client/api/health.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import {isClientProtocol} from '../../client/api/nodes/startup.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {formatList} from '../../lib/text.ts'

/** The operating system process of a node, from the statistics. Comparing two readings reveals a restart. */
export type NodeProcess = {
  /** The RabbitMQ version, such as `4.2.5`. */
  version: string
  pid: string
  uptimeMs: number
}

export interface NodeState {
  name: string
  isRunning: boolean
  /** Whether the node is in maintenance mode; `undefined` if the API does not report it (before 3.11.19 and 3.12.1). */
  isDrained: boolean | undefined
  acceptsClients: boolean
  /** The nodes from which this node is partitioned. */
  partitions: string[]
  /** The node's operating system process; `undefined` while the node is down, and until its first statistics. */
  process: NodeProcess | undefined
}

const nodeFields = [
  'name',
  'running',
  'being_drained',
  'partitions',
  'os_pid',
  'uptime',
  'applications.name',
  'applications.version',
]

/** Fetches the state of all nodes, sorted by name: `GET /api/nodes` and `GET /api/overview`. */
export async function fetchNodeStates(client: HttpClient): Promise<NodeState[]> {
  const [members, listeners = []] = await Promise.all([nodes.list(client, nodeFields), cluster.findListeners(client)])
  // `running` is true up to a minute before a node accepts clients. The AMQP listeners open last.
  const amqpListeners = listeners.filter(({protocol}) => protocol.startsWith('amqp'))
  const clientListeners =
    amqpListeners.length > 0 ? amqpListeners : listeners.filter(({protocol}) => isClientProtocol(protocol))
  return members
    .sort((a, b) => compareBytes(a.name, b.name))
    .map((node) => ({
      name: node.name,
      isRunning: node.running,
      isDrained: node.being_drained,
      acceptsClients: clientListeners.some((listener) => listener.node === node.name),
      partitions: node.partitions ?? [],
      process: node.running ? toProcess(node) : undefined,
    }))
}

function toProcess({os_pid: pid, uptime: uptimeMs, applications = []}: nodes.ClusterNode): NodeProcess | undefined {
  const version = applications.find(({name}) => name === 'rabbit')?.version
  return version === undefined || pid === undefined || uptimeMs === undefined ? undefined : {version, pid, uptimeMs}
}

/** Returns the versions of the nodes that report one. */
export const listVersions = (states: readonly NodeState[]): string[] =>
  states.flatMap(({process}) => process?.version ?? [])

/**
 * Whether a node has restarted. In a container the process ID stays the same, so the uptime is checked too.
 *
 * @param elapsedMs a lower bound for the time since `before` was observed
 */
export const hasRestarted = (before: NodeProcess, now: NodeProcess, elapsedMs: number): boolean =>
  now.pid !== before.pid || (now.uptimeMs !== before.uptimeMs && now.uptimeMs < Math.max(before.uptimeMs, elapsedMs))

/** Returns why a node does not serve clients, as a clause, or `undefined` if it does. */
export function describeOutOfService({
  name,
  isRunning,
  isDrained,
  acceptsClients,
  process,
}: NodeState): string | undefined {
  if (!isRunning) return `node ${name} is down`
  if (isDrained) return `node ${name} is drained (in maintenance mode)`
  if (!acceptsClients) return `node ${name} does not accept clients`
  return process ? undefined : `node ${name} reports no statistics`
}

/**
 * Lists, as clauses, the problems that make it unsafe to stop a node now: partitions, alarms
 * (`GET /api/health/checks/alarms`), and nodes other than `exempt` that are out of service.
 */
export async function listClusterProblems(
  client: HttpClient,
  states: readonly NodeState[],
  exempt?: string,
): Promise<string[]> {
  const partitioned = states.filter(({partitions}) => partitions.length > 0)
  const alarms = await health.listAlarms(client)
  return [
    ...partitioned.map(
      ({name, partitions}) => `there is a network partition between ${name} and ${formatList(partitions)}`,
    ),
    ...states.flatMap((state) => (state.name === exempt ? [] : (describeOutOfService(state) ?? []))),
    ...alarms.map(({node, resource}) => `node ${node} has a ${resource} alarm`),
  ]
}

/** An external program, with its arguments, that restarts, drains or revives one node. */
export interface NodeCommand {
  argv: readonly string[]
  /** The command line, with secrets redacted. */
  text: string
  /** Runs the program. Resolves to how it failed, such as `exited with 1`, or to `undefined` if it succeeded. */
  run(timeoutMs: number): Promise<string | undefined>
}

/** The programs for what the management API cannot do. `drain` and `revive` exist only with --via. */
export interface NodeCommands {
  restart: NodeCommand
  drain?: NodeCommand
  revive?: NodeCommand
}
