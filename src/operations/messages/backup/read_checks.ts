import * as messages from '../../../client/api/messages/index.ts'
import {awaitConsumers} from '../../../client/api/new_consumers.ts'
import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import type {Queue} from '../../../model/queue.ts'
import {describeRetryDelay} from '../../../model/retention.ts'
import {describeRisk} from '../../../model/risks/risk.ts'
import {describeAmqp10Loss, hasAmqp10Clients} from '../../state/amqp10.ts'
import {fetchMovableCount} from '../../state/counts.ts'
import {findPeekDelay, type PeekPlan} from '../peek.ts'

/** What `get_messages` is about to do. */
export interface Read {
  queue: Queue
  plan: PeekPlan
  /** The number of messages in the first request, which for a removal in chunks is 1. */
  peekCount: number
  /** A `backup` is a removal whose output is meant for a restore. */
  kind: 'look' | 'removal' | 'backup'
}

/** The most messages that one request may fetch, and the reason with its remedy, as sentences. */
export interface Cap {
  count: number
  reason: string
}

/** A classic queue takes 25 seconds to requeue 10,000 messages, and blocks its clients meanwhile (seen on 4.2.5). */
const maxRequeuedCount = 2500

/** The longest queue that is rotated as a whole to keep its order, which marks all its messages as redelivered. */
const maxRotatedCount = 1000

/** Returns the error (2) for a `reason` that ends with the safe way. */
export const createRefusal = (reason: string, outcome = 'nothing was fetched'): ToolError =>
  new ToolError(`${outcome}: ${reason} To go ahead anyway, add --allow-data-loss.`, 'differs')

/**
 * Checks that a read leaves the queue working, and the messages that stay in their order. Changes nothing.
 *
 * @returns the cap on a request, if `peekCount` exceeds it and the queue seems not to. Its length may be stale.
 * @throws ToolError (2)
 */
export async function assertHarmless(client: HttpClient, read: Read): Promise<Cap | undefined> {
  const {queue, plan, peekCount, kind} = read
  const {name} = queue
  const delay = findPeekDelay(plan, kind === 'look' ? Math.min(peekCount, plan.orderedCount) : peekCount)
  if (delay)
    throw createRefusal(
      `${describeRetryDelay(name, delay)}, and rmqctl cannot suspend it. That takes the policymaker tag, and no operator policy may set it.`,
    )
  if (plan.risk && plan.maxCount === 0)
    throw createRefusal(`${describeRisk(plan.risk)}. The limit is 0, so read it with a consumer.`)
  if (plan.reorders === 'all' && (await isLongerThan(client, queue, maxRotatedCount)))
    throw createRefusal(
      `the quorum queue '${name}' has no delivery limit, so it would put the fetched messages behind more than ${maxRotatedCount} others. Run the command as a user with the policymaker tag, or have a policy set a delivery-limit.`,
    )
  const cap = findCap(read)
  if (peekCount > cap.count && (await isLongerThan(client, queue, cap.count))) throw createRefusal(cap.reason)
  if (kind === 'look') await assertCanReturn(client, read)
  if (kind === 'backup') await assertCanBackUp(client, queue)
  return peekCount > cap.count ? cap : undefined
}

async function assertCanBackUp(client: HttpClient, queue: Queue): Promise<void> {
  const {vhost, name} = queue
  if ((await hasAmqp10Clients(client, vhost)) && (await fetchMovableCount(client, queue)) > 0)
    throw createRefusal(`${describeAmqp10Loss(vhost)}. Keep them in another queue with move_messages.`)
  if (await awaitConsumers(client, {kind: 'delivery', vhost, name}))
    throw createRefusal(
      `'${name}' has consumers, which would process saved messages while unsaved ones are removed. Stop them, or move the messages to a queue of their own with move_messages, back that up, and restore with publish_message --to-queue.`,
    )
}

/** Returns the most messages that one request can fetch without harm. */
export function findCap({
  queue: {name, type},
  plan: {risk, maxCount, orderedCount},
  kind,
}: Omit<Read, 'peekCount'>): Cap {
  const isLook = kind === 'look'
  const toCap = (count: number, harm: string): Cap => {
    const move = type === 'quorum' ? 'move them all to a classic queue' : 'move them in parts to other queues'
    const alternatives = isLook
      ? `take the messages out with --remove --output-file, or ${move} with move_messages and look there`
      : 'or --output-file, which works in batches'
    return {count, reason: `${harm}. Use --count ${count} or less, ${alternatives}.`}
  }
  if (isLook && Number.isFinite(orderedCount))
    return toCap(orderedCount, `a look at more than ${orderedCount} messages would reorder the quorum queue '${name}'`)
  if (risk && Number.isFinite(maxCount)) return toCap(maxCount, describeRisk(risk))
  return toCap(
    maxRequeuedCount,
    `requeueing more than ${maxRequeuedCount} messages at once can block '${name}' for a long time`,
  )
}

/** Whether a queue has more than `count` ready messages, by the last tick in the case of a quorum queue. */
async function isLongerThan(client: HttpClient, {vhost, name}: Queue, count: number): Promise<boolean> {
  return Number((await queues.find(client, vhost, name, ['name', 'messages_ready']))?.messages_ready) > count
}

/** A look must be able to publish a message back that it pushes over the delivery limit. */
async function assertCanReturn(client: HttpClient, {queue, plan}: Read): Promise<void> {
  if (!plan.risk || plan.uncounted > 0 || plan.deadLetterQueues.length > 0) return
  if (await messages.mayPublish(client, queue.vhost)) return
  throw createRefusal(
    `${describeRisk(plan.risk)}, and you may not publish them back. Get the write permission on amq.default, or give the queue a dead-letter queue.`,
  )
}
