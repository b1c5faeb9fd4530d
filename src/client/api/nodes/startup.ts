import {ignoreStatus, isTransient, TimedOut, ToolError} from '../../../lib/errors.js'
import {NodeNotRunning} from '../../broker_errors.js'
import type {HttpClient} from '../../http/client.js'
import type {ClusterStatus} from '../cluster.js'
import * as health from '../health.js'
import * as nodes from './index.js'

/** Both fields are absent for users without the administrator or monitoring tag. */
type Overview = Partial<Pick<ClusterStatus, 'node' | 'listeners'>>

/**
 * Returns why a node has not started yet, or `undefined` once it has. The management API responds shortly before the
 * node accepts clients, so this uses `GET /api/health/checks/ready-to-serve-clients` (since 4.1.1), or else the client
 * listeners in `GET /api/overview`, which open last. Other nodes are looked up in `GET /api/nodes`.
 *
 * @param name defaults to the serving node
 * @throws ToolError if waiting cannot help: wrong credentials, a node of another cluster, or the timeout
 */
export async function findBlocker(client: HttpClient, name: string | undefined): Promise<string | undefined> {
  try {
    const node = name && (await nodes.qualifyName(client, name))
    const columns = 'node,listeners.node,listeners.protocol'
    const overview = await client.get<Overview>('/overview', {columns}, {listeners: 'list?'})
    const isOtherNode = node !== undefined && overview.node !== node
    const isUp = isOtherNode ? await isRunning(client, node, overview.node) : await isReady(client, overview)
    return isUp ? undefined : `${node ?? 'The node'} is still booting`
  } catch (error) {
    if (!(error instanceof ToolError) || !isTemporary(error)) throw error
    return error.summary
  }
}

/** @throws NodeNotRunning if the node is not in the cluster */
async function isRunning(client: HttpClient, node: string, servingNode: string | undefined): Promise<boolean> {
  const member = (await nodes.list(client, ['name', 'running'])).find(({name}) => name === node)
  if (!member) throw new NodeNotRunning(node, client.url, servingNode)
  return member.running
}

async function isReady(client: HttpClient, {node, listeners}: Overview): Promise<boolean> {
  // On 4.1.3 the check crashes if the AMQP listener is bound to one address.
  const result = await health.runCheckIfSupported(client, '/ready-to-serve-clients').catch(ignoreStatus(500))
  if (result) return result.passed
  if (!listeners) return hasClientListener(client)
  return listeners.some((listener) => listener.node === node && isClientProtocol(listener.protocol))
}

/** Without statistics or the monitoring tag, only a failed health check lists the protocols of the serving node. */
async function hasClientListener(client: HttpClient): Promise<boolean> {
  const result = await health.runCheckIfSupported(client, '/protocol-listener/amqp')
  return !result || result.passed || result.protocols.some(isClientProtocol)
}

/** Whether clients connect to a listener of this protocol, as `GET /api/overview` names it. */
export const isClientProtocol = (protocol: string) => !/^(clustering|https?)\b/.test(protocol)

/** Whether an error may be transient while the broker starts. */
function isTemporary(error: ToolError): boolean {
  if (error instanceof NodeNotRunning) return false
  if (error instanceof TimedOut) return error.limit !== 'deadline'
  return isTransient(error)
}
