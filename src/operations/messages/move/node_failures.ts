import * as queues from '../../../client/api/queues/index.ts'
import {treatsDownQueuesAsMissing} from '../../../client/api/queues/single.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {type Queue, replicaFields} from '../../../model/queue.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {dataLossError} from './errors.ts'

/**
 * Before 3.13, a classic queue loses its bindings while its node is down. The broker then confirms a shovel's publishes
 * and drops the messages (seen on 3.10.8). Later versions reject them.
 */
export const nodeFailureDetail =
  'is a classic queue, and RabbitMQ before 3.13 drops the messages that are moved to it if its node stops meanwhile'

/** Whether a queue, read with `replicaFields`, keeps running when its node stops. */
export const isReplicated = (queue: Queue): boolean =>
  queue.type !== 'classic' || Boolean(queue.synchronised_slave_nodes?.length)

/**
 * Says why the failure of one node could lose the messages of a move, because `destination` would stop while the shovel
 * keeps consuming from `source`. Returns `undefined` if it cannot.
 *
 * @throws QueueNotFound
 * @throws QueueUnavailable
 */
export async function findNodeFailureLoss(
  client: HttpClient,
  source: ResourceRef,
  destination: ResourceRef,
): Promise<string | undefined> {
  if (!(await treatsDownQueuesAsMissing(client))) return undefined
  const to = await queues.get(client, destination.vhost, destination.name, replicaFields)
  if (isReplicated(to)) return undefined
  const from = await queues.get(client, source.vhost, source.name, replicaFields)
  const sourceNodes = [from.node, from.online, from.slave_nodes].flatMap((names) => names || [])
  return sourceNodes.some((node) => node !== to.node) ? `'${destination.name}' ${nodeFailureDetail}` : undefined
}

/** @throws ToolError (2) with the reason from `findNodeFailureLoss`, if there is one */
export async function assertSurvivesNodeFailure(client: HttpClient, source: ResourceRef, destination: ResourceRef) {
  const reason = await findNodeFailureLoss(client, source, destination)
  if (reason !== undefined) throw dataLossError(reason)
}
