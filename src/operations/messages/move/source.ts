import * as consumers from '../../../client/api/consumers.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {assertAvailable} from '../../../client/api/queues/unavailable.ts'
import * as session from '../../../client/api/session/index.ts'
import {hasStatistics} from '../../../client/api/statistics.ts'
import {countNodes} from '../../../client/api/versions.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import {awaitInOrder, prefetch} from '../../../lib/parallel.ts'
import type {Queue} from '../../../model/queue.ts'
import {describeRisk} from '../../../model/risks/risk.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {
  type DeliveryLimitPlan,
  describeDeadLettering,
  fetchDeadLetterQueues,
  planDeliveryLimit,
  type SourceQueue,
} from './delivery_limit.ts'
import {dataLossError} from './errors.ts'

const fields = ['name', 'type', 'auto_delete', 'arguments']

export interface MoveSource extends SourceQueue, DeliveryLimitPlan {
  /** Set if a `risk` was accepted because these queues keep the messages that exceed the delivery limit. */
  deadLetterQueues?: readonly string[]
}

/** @throws ToolError (65) if the queue does not exist, (69) if it is unavailable */
export async function fetchAvailableQueue(client: HttpClient, {vhost, name}: ResourceRef): Promise<Queue> {
  session.assertNoNewline(name)
  const [, queue] = await awaitInOrder([
    assertAvailable(client, vhost, [name]),
    queues.find(client, vhost, name, fields),
  ])
  if (!queue) throw await queues.notFoundErrorWithHint(client, vhost, name)
  return queue
}

/**
 * Fetches the source queue of a move and checks that a shovel can consume from it.
 *
 * @throws ToolError (65) if it does not exist, (69) if it is unavailable, a stream or an auto-delete queue, (2) if it
 *   may drop messages during the move and `isLossAllowed` is false
 */
export async function fetchMoveSource(
  client: HttpClient,
  queueRef: ResourceRef,
  isLossAllowed: boolean,
): Promise<MoveSource> {
  const queue = await fetchAvailableQueue(client, queueRef)
  const {type, auto_delete: isAutoDelete} = queue
  if (type === 'stream')
    throw new ToolError(`'${queueRef.name}' is a stream: its messages can be read, but not moved.`, 'unavailable')
  if (isAutoDelete)
    throw new ToolError(
      `'${queueRef.name}' is an auto-delete queue: it would be deleted after the move, with any remaining messages.`,
      'unavailable',
    )
  const source = {...queueRef, type, arguments: queue.arguments}
  const plan = await planDeliveryLimit(client, source)
  if (!plan.risk || isLossAllowed) return {...source, ...plan}
  const deadLetterQueues = await fetchDeadLetterQueues(client, source, {mayWait: true})
  if (deadLetterQueues.length === 0)
    throw dataLossError(`${describeRisk(plan.risk)}, and no dead-letter queue is certain to keep them`)
  client.warn(`${describeDeadLettering(source.name, deadLetterQueues)}.`)
  return {...source, ...plan, deadLetterQueues}
}

/**
 * A classic queue on another node than the shovel may miss its last acknowledgements, and requeue moved messages (seen
 * on 3.13.7 and 4.2.5). The next shovel would move these duplicates, and leave other messages behind.
 */
export const mayMissAcknowledgements = async (client: HttpClient, {type}: Pick<Queue, 'type'>): Promise<boolean> =>
  type === 'classic' && ((await countNodes(client)) ?? 1) > 1

/** Whether the statistics show a consumer of the source, or are disabled: `GET /api/consumers/{vhost}`. */
export async function mayHaveConsumers(client: HttpClient, source: MoveSource): Promise<boolean> {
  const listing = prefetch(consumers.listOfQueue(client, source))
  return !(await hasStatistics(client)) || (await listing).length > 0
}
