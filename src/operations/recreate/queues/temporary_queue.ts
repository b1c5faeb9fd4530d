import * as policies from '../../../client/api/policies.js'
import type {Queue} from '../../../client/api/queue.js'
import type * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {Json} from '../../../lib/json.js'
import {emptyVolume, fetchLimits, findDropReason, findLossReason} from '../../messages/move/capacity.js'
import {fetchDepth, fetchMessageBytes, type ResourceRef} from '../../messages/move/counts.js'

/** The delivery limit of the temporary queue. */
const deliveryLimit = 1_000_000

/**
 * Sets the policy for the temporary queue that holds another queue's messages. It needs its own policy because other
 * policies may limit all queues. It inherits the source queue's dead-lettering, and rejects publishes when full if the
 * source queue does.
 *
 * @returns the declaration for the temporary queue
 * @throws ToolError (69) if an operator policy could make it lose messages
 * @throws QueueUnavailable if the source queue is unavailable
 */
export async function prepareTemporaryQueue(
  client: HttpClient,
  tempQueue: ResourceRef,
  queue: Queue,
): Promise<queues.QueueDeclaration> {
  const {vhost, name} = tempQueue
  // The messages of a stream are not moved.
  const incomingLoad =
    queue.type === 'stream'
      ? emptyVolume
      : {messages: (await fetchDepth(client, queue)).messages, bytes: () => fetchMessageBytes(client, queue)}
  await policies.set(client, 'policies', vhost, name, {
    pattern: `^${name}$`,
    'apply-to': 'queues',
    priority: 1_000_000_000,
    definition: {'delivery-limit': deliveryLimit},
  })
  const {retention: sourceRetention} = await fetchLimits(client, vhost, queue)
  const args: Record<string, Json> = {'x-queue-type': 'quorum', 'x-delivery-limit': deliveryLimit}
  for (const setting of ['dead-letter-exchange', 'dead-letter-routing-key'] as const) {
    const value = sourceRetention.get(setting)
    if (value !== undefined) args[`x-${setting}`] = value
  }

  const tempQueueLimits = await fetchLimits(client, vhost, {name, type: 'quorum', arguments: args})
  // Even dead-lettered messages would not be moved back with the others.
  const reason =
    (await findDropReason(tempQueueLimits, incomingLoad, emptyVolume)) ??
    (await findLossReason(client, tempQueueLimits, incomingLoad, {...emptyVolume, isIdle: true}))
  if (reason !== undefined)
    throw new ToolError(
      `an operator policy applies to all queues, also to the one that holds the messages meanwhile: ${reason}.`,
      'unavailable',
    )
  const overflow = sourceRetention.dropsOldest ? {} : {'x-overflow': 'reject-publish'}
  return {durable: true, auto_delete: false, arguments: {...args, ...overflow}}
}
