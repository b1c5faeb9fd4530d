import {HttpError, TimedOut, ToolError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import {NodeNotRunning} from './broker_errors.js'
import * as health from './health.js'
import * as nodes from './nodes.js'

interface Overview {
  /** Both members are hidden from users without the administrator or monitoring tag. */
  node?: string
  listeners?: {node: string; protocol: string}[]
}

const describeBooting = (node = 'The node') => `${node} is still booting`

/**
 * Returns why a node has not started yet, or undefined once it has. The management API answers shortly before the node
 * accepts clients. From 4.1.1 on there is a check for this; before, the client listeners show it, because they open
 * last.
 *
 * @param node by default the node that answers
 * @throws ToolError if waiting does not help: wrong credentials, a node of another cluster, or the timeout
 */
export async function findObstacle(client: HttpClient, node: string | undefined): Promise<string | undefined> {
  try {
    const overview = await client.get<Overview>(
      '/overview',
      {columns: 'node,listeners.node,listeners.protocol'},
      {listeners: 'list?'},
    )
    const isOther = node !== undefined && overview.node !== node
    const isUp = isOther ? await isRunning(client, node, overview.node) : await isReady(client, overview)
    return isUp ? undefined : describeBooting(node)
  } catch (error) {
    if (!(error instanceof ToolError) || !isTemporary(error)) throw error
    return `${error.message.split(': ')[0]}`
  }
}

/** @throws NodeNotRunning if the node is not in the cluster */
async function isRunning(client: HttpClient, node: string, answering: string | undefined): Promise<boolean> {
  const other = (await nodes.list(client, ['name', 'running'])).find(({name}) => name === node)
  if (!other) throw new NodeNotRunning(node, client.url, answering)
  return other.running
}

async function isReady(client: HttpClient, {node, listeners}: Overview): Promise<boolean> {
  try {
    return (await health.runCheck(client, '/ready-to-serve-clients')).passed
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    return !listeners || listeners.some((each) => each.node === node && !/^(clustering|https?)$/.test(each.protocol))
  }
}

/** Errors that can go away while the broker starts. */
function isTemporary(error: ToolError): boolean {
  if (error instanceof NodeNotRunning) return false
  if (error instanceof TimedOut) return error.limit !== 'deadline'
  return error.exit === 'unavailable' || error.exit === 'temporary'
}
