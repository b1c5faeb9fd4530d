import {ignoreStatus, isTransient, TimedOut, ToolError} from '../../../lib/errors.ts'
import {NodeNotRunning} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {findListeners} from '../cluster.ts'
import * as health from '../health.ts'
import {noStatistics} from '../statistics.ts'
import * as nodes from './index.ts'

/**
 * Returns why a node has not started yet, or `undefined` once it has. The management API responds shortly before the
 * node accepts clients, so this uses `GET /api/health/checks/ready-to-serve-clients` (since 4.1.1), or else looks for
 * client listeners, which open last. A node other than the serving node is looked up in `GET /api/nodes`.
 *
 * @param name defaults to the serving node
 * @throws ToolError if waiting cannot help: wrong credentials, a node of another cluster, or the timeout
 */
export async function findBlocker(client: HttpClient, name: string | undefined): Promise<string | undefined> {
  try {
    const node = name && (await nodes.qualifyName(client, name))
    // The overview is not cached, since another node may serve each attempt. Users without the monitoring tag get no
    // name.
    const overview = await client.get<{node?: string}>('/overview', {columns: 'node', ...noStatistics})
    const isOtherNode = node !== undefined && overview.node !== node
    const isUp = isOtherNode ? await isRunning(client, node, overview.node) : await isReady(client, overview.node)
    return isUp ? undefined : `${node ?? 'The node'} is still booting`
  } catch (error) {
    if (!(error instanceof ToolError) || !isExpectedDuringBoot(error)) throw error
    return error.summary
  }
}

async function isRunning(client: HttpClient, node: string, servingNode: string | undefined): Promise<boolean> {
  const member = (await nodes.list(client, ['name', 'running'])).find(({name}) => name === node)
  if (!member) throw new NodeNotRunning(node, client.url, servingNode)
  return member.running
}

async function isReady(client: HttpClient, node: string | undefined): Promise<boolean> {
  // On 4.1.3 the check crashes if the AMQP listener is bound to one address.
  const result = await health.fetchCheckIfSupported(client, '/ready-to-serve-clients').catch(ignoreStatus(500))
  if (result) return result.passed
  // A failure lists the protocols of the serving node.
  const amqp = await health.fetchCheckIfSupported(client, '/protocol-listener/amqp')
  if (amqp) return amqp.passed || amqp.protocols.some(isClientProtocol)
  const listeners = await findListeners(client)
  return listeners?.some((listener) => listener.node === node && isClientProtocol(listener.protocol)) ?? true
}

/** Whether a listener's protocol is for messaging, like `amqp` or `http/web-mqtt` and unlike `http/prometheus`. */
export const isClientProtocol = (protocol: string) =>
  /^https?\/web-/.test(protocol) || !/^(clustering|https?)\b/.test(protocol)

function isExpectedDuringBoot(error: ToolError): boolean {
  if (error instanceof NodeNotRunning) return false
  if (error instanceof TimedOut) return error.limit !== 'deadline'
  return isTransient(error)
}
