import * as queues from '../../../client/api/queues.js'
import {hidesDownQueues} from '../../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {Place} from './counts.js'
import {longestUseMs} from './temporary.js'

// Before 3.13, a classic queue loses its bindings while its node is down. The broker then confirms the messages of a shovel and drops
// them (seen on 3.10.8). Later versions reject them.

/**
 * Finds one or two nodes of a shovel's source. After the failure of any node, one of them runs or the source is down too.
 * @returns none from 3.13 on, where no queue is exposed
 */
export async function findSourceNodes(client: HttpClient, {vhost, name}: Place): Promise<string[]> {
  if (!(await hidesDownQueues(client))) return []
  const {node, online, slave_nodes: mirrors} = await queues.get(client, vhost, name, ['node', 'online', 'slave_nodes'])
  return [...new Set([node, online, mirrors].flatMap((each) => each || []))].slice(0, 2)
}

/**
 * Whether the failure of one node can make a queue unroutable while the source still runs.
 * @param sourceNodes from `findSourceNodes`
 * @throws QueueNotFound; QueueUnavailable
 */
export async function isExposed(
  client: HttpClient,
  {vhost, name}: Place,
  sourceNodes: readonly string[],
): Promise<boolean> {
  if (sourceNodes.length === 0) return false
  const queue = await queues.get(client, vhost, name, ['type', 'node', 'synchronised_slave_nodes'])
  const isReplicated = queue.type !== 'classic' || Boolean(queue.synchronised_slave_nodes?.length)
  return !isReplicated && sourceNodes.some((node) => node !== queue.node)
}

/** Declares a queue on a node that rejects every message. If rmqctl cannot delete it, it ends with its node or after a day. */
export async function declareRejecting(client: HttpClient, {vhost, name}: Place, node: string): Promise<void> {
  const settings = {
    'x-queue-type': 'classic',
    'x-queue-master-locator': 'client-local',
    'x-max-length': 0,
    'x-overflow': 'reject-publish',
    'x-expires': longestUseMs,
  }
  await queues.declare(client, vhost, name, {node, durable: false, auto_delete: false, arguments: settings})
}
