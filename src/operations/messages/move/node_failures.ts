import * as queues from '../../../client/api/queues/index.js'
import {treatsDownQueuesAsMissing} from '../../../client/api/queues/unavailable.js'
import type {HttpClient} from '../../../client/http/client.js'
import {replicaFields} from '../../../model/queue.js'
import type {ResourceRef} from '../../state/counts.js'
import {maxTemporaryAgeMs} from '../../temporary.js'

// Before 3.13, a classic queue loses its bindings while its node is down. The broker then confirms a shovel's publishes
// and drops the messages (seen on 3.10.8). Later versions reject them.

/**
 * Returns up to two nodes that host the source queue of a shovel. After any single node failure, either one of them is
 * running or the source is down too.
 *
 * @returns an empty array from 3.13 on, where a node failure makes no queue unroutable
 */
export async function fetchSourceNodes(client: HttpClient, {vhost, name}: ResourceRef): Promise<string[]> {
  if (!(await treatsDownQueuesAsMissing(client))) return []
  const {node, online, slave_nodes: mirrors} = await queues.get(client, vhost, name, replicaFields)
  return [...new Set([node, online, mirrors].flatMap((names) => names || []))].slice(0, 2)
}

/**
 * Returns whether a single node failure can make a queue unroutable while the source keeps running.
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
 * Declares, on the given node, a queue that rejects every publish. If rmqctl fails to delete it, it expires after a day
 * or disappears when its node stops.
 */
export async function declareRejectingQueue(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  node: string,
): Promise<void> {
  const queueArguments = {
    'x-queue-type': 'classic',
    'x-queue-master-locator': 'client-local',
    'x-max-length': 0,
    'x-overflow': 'reject-publish',
    'x-expires': maxTemporaryAgeMs,
  }
  await queues.declare(client, vhost, name, {node, durable: false, auto_delete: false, arguments: queueArguments})
}
