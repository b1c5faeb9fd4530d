import * as overview from '../../../client/api/overview.js'
import type {Queue} from '../../../client/api/queue.js'
import {Retention} from '../../../client/api/retention.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'

/**
 * Whether a message that is read and requeued goes to the tail of its queue, so that the next request gets another one. A quorum
 * queue without a delivery limit does that (3.13.7, and 4.0.5 and 4.2.5 with a limit of -1; not 3.10.8).
 */
export async function requeuesAtTail(
  client: HttpClient,
  queue: Pick<Queue, 'type' | 'arguments' | 'effective_policy_definition'>,
): Promise<boolean> {
  if (queue.type !== 'quorum') return false
  const {rabbitmq_version: release} = await overview.get(client)
  const retention = new Retention(queue, {definition: queue.effective_policy_definition ?? {}}, release)
  return isAtLeast(release, '3.11') && !Number.isFinite(retention.limit('delivery-limit'))
}
