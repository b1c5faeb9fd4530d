import type {ReceivedMessage} from '../../client/api/messages/index.ts'
import {getProperties} from '../../client/api/messages/losses.ts'
import {fetchPolicyRules} from '../../client/api/policies/rules.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {HttpError, ignoreError, isTransient, TooLarge, ToolError} from '../../lib/errors.ts'
import {poll} from '../../lib/poll.ts'
import {supports} from '../../model/capabilities.ts'
import {readDeaths} from '../../model/deaths.ts'
import type {PolicyRules} from '../../model/effective_policy.ts'
import type {RetryDelay} from '../../model/retention.ts'
import type {Context} from '../../output/context.ts'
import {checkTag} from '../preflight.ts'
import {awaitQuorumTick, fetchDepth, type ResourceRef} from '../state/counts.ts'
import {
  clearTemporaryPolicy,
  copyPolicy,
  type DeliveryLimitPlan,
  fetchDeadLetterQueues,
  findRetryDelay,
  listPermanentRetentions,
  raiseDeliveryLimit,
  readPermanentSettings,
  type SourceQueue,
  suspendRetryDelay,
  toDeliveryLimitPlan,
  toRiskyPlan,
} from './move/delivery_limit.ts'
import {withRouteCleanup} from './move/errors.ts'

// A quorum queue drops peeked messages that are at its delivery limit. RabbitMQ 4.3 does not count requeues, but still
// drops them if the request is aborted, or fetches more than about 30 messages.

/** Runs a `request` that peeks, after setting the temporary policy of the `PeekPlan`, if it has one. */
export type Peek = <T>(request: () => Promise<T>) => Promise<T>

/**
 * The largest peek that a quorum queue requeues in order (seen on 3.13.7 to 4.3.6), and that does not count towards the
 * delivery limit from RabbitMQ 4.3.
 */
const smallPeekCount = 30

/** 3.10.8 requeues the tenth message of a peek before the second. */
const oldSmallPeekCount = 9

/** How a peek affects the order and the delivery limit of a queue's messages. */
export interface PeekPlan extends DeliveryLimitPlan {
  limit: number
  /** How many messages at the head of the queue a peek can requeue without raising their delivery count. */
  uncounted: number
  /** The largest peek without `--allow-data-loss`. It is finite only if the queue may drop messages at its limit. */
  maxCount: number
  /** The queues that keep the messages which exceed the limit. Empty if rmqctl can raise the limit. */
  deadLetterQueues: readonly string[]
  /**
   * Where a quorum queue puts the messages of a peek; `undefined` if they keep their places.
   * - `redelivered`: behind the other redelivered messages (seen on 3.10.8 to 4.3.6).
   * - `all`: at its tail, if it has no delivery limit (3.13.7 and 4.2.5; on 4.3.6, they can also go where `redelivered` says).
   */
  reorders?: 'redelivered' | 'all' | undefined
  /** The largest peek whose messages are not shuffled. */
  orderedCount: number
  /** Whether a dead letter shows the delivery count of its previous queue, until it is first requeued. */
  inheritsCounts?: boolean
  /** Waits for a tick, and returns the number of ready messages. */
  recount?: () => Promise<number>
}

/** The plan for a queue without a delivery limit that keeps its order, such as a classic queue. */
export const plainPeek: PeekPlan = {
  limit: Number.POSITIVE_INFINITY,
  uncounted: 0,
  maxCount: Number.POSITIVE_INFINITY,
  orderedCount: Number.POSITIVE_INFINITY,
  deadLetterQueues: [],
}

/**
 * Determines how to keep a peek from dropping messages at the delivery limit. Changes nothing.
 *
 * @param minCount the wanted size of a peek. If it needs a dead-letter queue, measuring that can take seconds.
 * @param keepsOrder whether the temporary policy should also keep the messages from being delayed or put at the tail
 */
export async function planPeek(
  client: HttpClient,
  queue: SourceQueue,
  minCount = 0,
  keepsOrder = false,
): Promise<PeekPlan> {
  if (queue.type !== 'quorum') return plainPeek
  const rules = await fetchPolicyRules(client, queue.vhost)
  const retentions = listPermanentRetentions(queue, rules)
  const retryDelay = findRetryDelay(retentions)
  const raising = toDeliveryLimitPlan(queue, rules)
  const wanted = keepsOrder
    ? suspendRetryDelay(addMissingLimit(raising, queue, rules), queue, rules)
    : {...raising, retryDelay}
  const reason = wanted.temporaryPolicy && (await checkTag(client, {purpose: 'raise it meanwhile', tag: 'policymaker'}))
  const withoutPolicy = raising.temporaryPolicy ? toRiskyPlan(queue, `and ${reason}`) : raising
  const feasible = reason ? {...withoutPolicy, retryDelay} : wanted
  const plan: PeekPlan = {
    ...plainPeek,
    ...feasible,
    ...readPermanentSettings(retentions),
    uncounted: supports(rules.version, 'uncountedRequeues') ? smallPeekCount : 0,
    reorders: requeuesAtTail(feasible, queue, rules) ? 'all' : 'redelivered',
    orderedCount: supports(rules.version, 'requeueAtTail') ? smallPeekCount : oldSmallPeekCount,
    inheritsCounts: supports(rules.version, 'inheritedDeliveryCounts'),
    recount: () =>
      awaitQuorumTick(client, clock.now()).then(async () => (await fetchDepth(client, queue)).messages_ready),
  }
  if (!plan.risk) return plan
  const maxCount = plan.limit === 0 ? 0 : smallPeekCount
  const deadLetterQueues = await fetchDeadLetterQueues(client, queue, {mayWait: minCount > maxCount})
  return deadLetterQueues.length > 0 ? {...plan, deadLetterQueues} : {...plan, maxCount}
}

/** Whether a small peek uses up attempts that the messages could need. */
export const costsAttempts = ({limit, uncounted}: PeekPlan): boolean => uncounted === 0 && Number.isFinite(limit)

/** Returns the delayed retry that a peek at `count` messages can trigger, as any counted requeue does. */
export const findPeekDelay = ({retryDelay, uncounted}: PeekPlan, count: number): RetryDelay | undefined =>
  retryDelay?.includesNacks || count > uncounted ? retryDelay : undefined

function requeuesAtTail({temporaryPolicy}: DeliveryLimitPlan, queue: SourceQueue, rules: PolicyRules): boolean {
  const retentions = listPermanentRetentions(queue, rules, temporaryPolicy && [temporaryPolicy])
  const isUnlimited = retentions.some((each) => !Number.isFinite(each.limit('delivery-limit')))
  return isUnlimited && supports(rules.version, 'requeueAtTail')
}

/** Any delivery limit, however high, keeps a queue from requeueing at its tail. */
function addMissingLimit(plan: DeliveryLimitPlan, queue: SourceQueue, rules: PolicyRules): DeliveryLimitPlan {
  const temporaryPolicy = requeuesAtTail(plan, queue, rules) && copyPolicy(queue, rules)
  return temporaryPolicy ? {...plan, temporaryPolicy} : plan
}

/**
 * Returns how often a message was requeued in its current queue, from its `x-delivery-count` header. Returns 0 if the
 * message is not marked as redelivered, because any such header was then set by a previous queue.
 */
export const countRequeues = (message: ReceivedMessage): number =>
  message.redelivered ? Number(getProperties(message).headers?.['x-delivery-count']) || 0 : 0

/** Whether the delivery count of a message may be that of its previous queue. */
export const mayBeInherited = ({inheritsCounts}: PeekPlan, message: ReceivedMessage): boolean =>
  inheritsCounts === true && message.redelivered && readDeaths(getProperties(message).headers).length > 0

/**
 * Selects the peeked messages that exceeded the delivery limit when they were requeued, so that the queue has dropped or
 * dead-lettered them. From RabbitMQ 4.3, where not every requeue counts, the result is an estimate.
 */
export const selectExceeded = ({risk, limit, uncounted}: PeekPlan, peeked: readonly ReceivedMessage[]) =>
  risk ? peeked.slice(uncounted).filter((message) => countRequeues(message) >= limit) : []

/** How long to wait without progress. Consumers can keep the count of unacknowledged messages from falling back. */
export const requeueTimeoutMs = 5000

/**
 * Runs a `request` that peeks at a classic queue, and waits until the messages are ready again. The broker responds before
 * that, so a move that followed at once would leave some behind.
 */
export async function awaitingRequeues<T>(
  client: HttpClient,
  queue: ResourceRef,
  request: () => Promise<T>,
): Promise<T> {
  // The peek reports what is wrong with the queue, and its result must not be lost to a failed count.
  const countHeld = async () => (await fetchDepth(client, queue).catch(ignoreError(ToolError)))?.messages_unacknowledged
  const before = await countHeld()
  const result = await request()
  if (before === undefined) return result
  let lowest = Number.POSITIVE_INFINITY
  const watch = async (resetTimeout: () => void) => {
    const held = (await countHeld()) ?? before
    if (held < lowest) resetTimeout()
    lowest = Math.min(lowest, held)
    return held
  }
  await poll(watch, {until: (held) => held <= before, intervalMs: 50, timeoutMs: requeueTimeoutMs})
  return result
}

/** A broker that has responded has requeued the messages. After an abandoned request, it may hold them indefinitely. */
function mayHoldMessages(error: unknown): boolean {
  if (!(error instanceof ToolError) || error instanceof TooLarge) return false
  return isTransient(error) && !HttpError.is(error.cause, 400)
}

/**
 * Runs `work` with a `Peek`, and deletes its temporary policy afterwards, or before an early exit. The policy stays,
 * with a warning, if the last request has failed and the broker may still requeue its messages.
 *
 * @throws AlreadyReported if `work` peeks after an early exit has begun
 */
export async function withPeeks<T>(
  client: HttpClient,
  {io, shutdown}: Context,
  plan: DeliveryLimitPlan,
  work: (peek: Peek) => Promise<T>,
): Promise<T> {
  const {temporaryPolicy} = plan
  if (!temporaryPolicy) return work((request) => request())
  let lastPeek: Promise<unknown> | undefined
  let restoring: Promise<void> | undefined
  const peek: Peek = async (request) => {
    if (restoring) throw shutdown.createInterruption()
    const response = raiseDeliveryLimit(client, plan).then(request)
    lastPeek = response
    return response
  }
  const restore = async () => {
    if (await lastPeek?.then(() => false, mayHoldMessages))
      io.alert(
        `Warning: the policy '${temporaryPolicy.name}' may remain, because the broker may still requeue messages. Delete it later with clear_policy.`,
      )
    else await clearTemporaryPolicy(client, plan)
  }
  const close = () => (restoring ??= restore())
  const removeHook = shutdown.addHook(close)
  return withRouteCleanup({close}, () => work(peek)).finally(removeHook)
}
