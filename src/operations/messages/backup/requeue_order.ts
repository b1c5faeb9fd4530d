import * as overview from '../../../client/api/overview.js'
import type {Queue} from '../../../client/api/queue.js'
import {Retention} from '../../../client/api/retention.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'

/**
 * Returns whether a requeued message goes to the tail of the queue, so that the next get returns a different one. This
 * applies to quorum queues without a delivery limit (seen on 3.13.7, and on 4.0.5 and 4.2.5 with a limit of -1; not on
 * 3.10.8).
 */
export async function requeuesAtTail(
  client: HttpClient,
  queue: Pick<Queue, 'type' | 'arguments' | 'effective_policy_definition'>,
): Promise<boolean> {
  if (queue.type !== 'quorum') return false
  const {rabbitmq_version: version} = await overview.get(client)
  const retention = new Retention(queue, {definition: queue.effective_policy_definition ?? {}}, version)
  return isAtLeast(version, '3.11') && !Number.isFinite(retention.limit('delivery-limit'))
}
