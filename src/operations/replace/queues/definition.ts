import {assertAvailable} from '../../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {type JsonObject, omitFields, omitUndefined, toCanonicalJson} from '../../../lib/json.ts'
import type {QueueDefinition} from '../../../model/behaviour/settings.ts'
import type {Queue} from '../../../model/queue.ts'
import type {Retention} from '../../../model/retention.ts'
import {temporaryObjectName} from '../../temporary.ts'
import {createRedeclaredError} from '../errors.ts'
import type {ReplacementItem, ResourceDefinition} from '../item.ts'

type ItemWithQueue = {item: ReplacementItem; queue?: Queue | undefined}

/** The temporary queue's delivery limit is high, so that a shovel's requeues drop no messages. */
export const temporaryDeliveryLimit = 1_000_000

/** The fields of a queue that `matchesDefinition` compares, and its name. */
export const comparedFields = ['name', 'type', 'durable', 'auto_delete', 'arguments']

/** Whether a queue is as defined. A definition without a queue type matches any type. */
export function matchesDefinition(queue: Queue, definition: ResourceDefinition): boolean {
  const {'x-queue-type': type = queue.type} = definition.arguments
  const toText = (args: JsonObject) => toCanonicalJson(omitFields(args, ['x-queue-type', 'x-name-prefix']))
  const hasSameFlags = queue.durable === definition.durable && queue.auto_delete === definition.auto_delete
  return hasSameFlags && queue.type === type && toText(queue.arguments) === toText(definition.arguments)
}

/** Whether the queue being replaced exists on the broker and already has its new definition (`item.to`). */
export const isReplaced = ({queue, item}: ItemWithQueue): boolean =>
  queue !== undefined && matchesDefinition(queue, item.to)

/** Whether the old queue still exists, and so has to be deleted before the new one can be declared. */
export const hasOldQueue = (replacement: ItemWithQueue): boolean =>
  replacement.queue !== undefined && !isReplaced(replacement)

/** Converts a definition, so that the queue's policies and limits can be computed before it is declared. */
export const toPlannedQueue = (name: string, definition: ResourceDefinition): QueueDefinition => ({
  ...definition,
  name,
  type: String(definition.arguments['x-queue-type'] ?? 'classic'),
})

/** Defines the temporary queue for the queue `name`, without the arguments for overflow and replicas. */
export function toTemporaryQueue(name: string, {deadLetterExchange, deadLetterKey}: Retention): QueueDefinition {
  const args = omitUndefined({
    'x-queue-type': 'quorum',
    'x-delivery-limit': temporaryDeliveryLimit,
    'x-dead-letter-exchange': deadLetterExchange,
    'x-dead-letter-routing-key': deadLetterKey,
  })
  return toPlannedQueue(temporaryObjectName({kind: 'queue', name}), {
    durable: true,
    auto_delete: false,
    arguments: args,
  })
}

/**
 * Checks that a queue still matches `item.from`. Otherwise, the plan's risk checks no longer hold.
 *
 * @throws ToolError (2) if it differs, or QueueUnavailable (69) if it is also down
 */
export async function assertAsPlanned(client: HttpClient, item: ReplacementItem, queue: Queue): Promise<void> {
  if (matchesDefinition(queue, item.from)) return
  await assertAvailable(client, item.vhost, [item.name])
  throw createRedeclaredError(item)
}
