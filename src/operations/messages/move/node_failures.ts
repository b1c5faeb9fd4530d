import * as queues from '../../../client/api/queues/index.js'
import {treatsDownQueuesAsMissing} from '../../../client/api/queues/single.js'
import type {HttpClient} from '../../../client/http/client.js'
import {replicaFields} from '../../../model/queue.js'
import type {ResourceRef} from '../../state/counts.js'
import {maxTemporaryAgeMs} from '../../temporary.js'

// Before 3.13, a classic queue loses its bindings while its node is down. The broker then confirms a shovel's publishes
// and drops the messages (seen on 3.10.8). Later versions reject them.

/**
 * Returns up to two nodes that host the source queue of a shovel. If a destination queue may become unroutable, the
 * move declares a queue on each of these nodes to reject unroutable messages, so that they stay in the source
 * (`defineRejectingQueue`). With two, one such queue survives any single node failure that the source survives.
 *
 * @returns an empty array from 3.13 on, where a node failure makes no queue unroutable
 */
export async function fetchSourceNodes(client: HttpClient, {vhost, name}: ResourceRef): Promise<string[]> {
  if (!(await treatsDownQueuesAsMissing(client))) return []
  const {node, online, slave_nodes: mirrors} = await queues.get(client, vhost, name, replicaFields)
  return [...new Set([node, online, mirrors].flatMap((names) => names || []))].slice(0, 2)
}

/**
 * Whether a single node failure could make a destination queue unroutable while the shovel's source queue keeps
 * running. Before 3.13, a classic queue without a synchronised mirror loses its bindings while its node is down.
 *
 * @param sourceNodes the result of `fetchSourceNodes`
 * @throws QueueNotFound
 * @throws QueueUnavailable
 */
export async function mayBecomeUnroutable(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  sourceNodes: readonly string[],
): Promise<boolean> {
  if (sourceNodes.length === 0) return false
  const queue = await queues.get(client, vhost, name, replicaFields)
  const isReplicated = queue.type !== 'classic' || Boolean(queue.synchronised_slave_nodes?.length)
  return !isReplicated && sourceNodes.some((node) => node !== queue.node)
}

/**
 * Defines, on the given node, a queue that rejects every publish. A move routes otherwise unroutable messages to it, so that
 * the shovel requeues them in the source. If rmqctl fails to delete the queue, it expires after a day or disappears when its
 * node stops.
 */
export function defineRejectingQueue(node: string): queues.QueueDeclaration {
  const queueArguments = {
    'x-queue-type': 'classic',
    'x-queue-master-locator': 'client-local',
    'x-max-length': 0,
    'x-overflow': 'reject-publish',
    'x-expires': maxTemporaryAgeMs,
  }
  return {node, durable: false, auto_delete: false, arguments: queueArguments}
}
