import {hasStaleCounts} from '../../../client/api/queues/index.js'
import {omitUndefined, toCanonicalJson} from '../../../lib/json.js'
import type {EffectivePolicy} from '../../../model/effective_policy.js'
import type {NamedPolicy} from '../../../model/policy.js'
import type {Queue} from '../../../model/queue.js'
import {type Count, countOf, describeOutage, isAvailable} from '../../../model/queue_counts.js'
import {Retention, type RetentionLimit} from '../../../model/retention.js'
import type {Difference} from '../kinds/values.js'

/**
 * The data that a queue may lose when its policies or arguments change. Serialized as is in the JSON output of a plan.
 */
export interface QueueLoss {
  vhost: string
  name: string
  /**
   * The number of messages that are dropped immediately, if it can be calculated. `unknown` if the queue is
   * unavailable.
   */
  messages?: Count
  /** Set if the queue is unavailable: see `describeOutage`. */
  outage?: string
  /** The settings that become stricter, such as `max-length`. */
  fields: Difference[]
}

/** A queue and its candidate policies, one of which is in effect. */
export interface QueueWithPolicies {
  queue: Queue
  policies: readonly EffectivePolicy[]
}

interface LossOptions {
  /** The broker's version, such as `4.0.5`. */
  version: string
  /** Whether the plan sets this policy, so that the user has seen its definition. */
  isSetByPlan: (policy: NamedPolicy) => boolean
}

/**
 * Compares a queue before and after a change; `undefined` if it loses nothing. If several policies may be in effect,
 * the worst case is returned: when they are removed one by one, any of them may be the last.
 */
export function findQueueLoss(
  before: QueueWithPolicies,
  after: QueueWithPolicies,
  {version, isSetByPlan}: LossOptions,
): QueueLoss | undefined {
  if (before.queue === after.queue && serializeSettings(before) === serializeSettings(after)) return undefined
  const isReplaced = before.queue !== after.queue
  // Existing messages keep their TTL, unless they are moved to a new queue.
  const setsTtl = (policy: NamedPolicy | undefined) =>
    !isReplaced && policy?.definition['message-ttl'] !== undefined && isSetByPlan(policy)
  const losses = before.policies.flatMap((policyBefore) => {
    const from = new Retention(before.queue, policyBefore, version)
    // A queue is replaced only after all policies have been changed.
    return [...(isReplaced ? [] : before.policies), ...after.policies].flatMap((policyAfter) => {
      const isTtlExplicit = setsTtl(policyAfter.policy) || setsTtl(policyAfter.operatorPolicy)
      const to = new Retention(after.queue, policyAfter, version)
      return compareRetention(before.queue, from, to, {isReplaced, isTtlExplicit}) ?? []
    })
  })
  const rank = ({messages}: QueueLoss) => (typeof messages === 'number' ? messages : 0)
  return losses.sort((a, b) => rank(b) - rank(a))[0]
}

/** Among several candidates, another pattern may put another one into effect. */
const serializeSettings = ({policies}: QueueWithPolicies) =>
  toCanonicalJson(
    policies.map(({definition, policy, operatorPolicy}) =>
      policies.length > 1 ? [definition, policy?.pattern ?? '', operatorPolicy?.pattern ?? ''] : definition,
    ),
  )

function compareRetention(
  queue: Queue,
  from: Retention,
  to: Retention,
  {isReplaced, isTtlExplicit}: {isReplaced: boolean; isTtlExplicit: boolean},
): QueueLoss | undefined {
  const {vhost, name, type} = queue
  const messages = countOf(queue)
  const mayHaveMessages = hasStaleCounts(queue) || messages !== 0
  const isStricter = (limit: RetentionLimit) => to.limit(limit) < from.limit(limit)
  // A classic queue applies a new length limit before it switches from dropping messages to rejecting them.
  const dropsOldest = to.dropsOldest || (type === 'classic' && !isReplaced && from.dropsOldest)
  const isShorter = (limit: RetentionLimit) =>
    dropsOldest && (from.dropsOldest ? isStricter(limit) : Number.isFinite(to.limit(limit)))
  const excess = isShorter('max-length') ? countExcess(messages, to.limit('max-length')) : 0
  const hasDeadLetterExchange = (retention: Retention) => retention.get('dead-letter-exchange') !== undefined
  const causesLoss = {
    'max-length': excess !== 0 || (isShorter('max-length') && hasStaleCounts(queue) && !isReplaced),
    'max-length-bytes': isShorter('max-length-bytes') && mayHaveMessages,
    'max-age': isStricter('max-age'),
    expires: isStricter('expires'),
    'message-ttl': isStricter('message-ttl') && mayHaveMessages && !isTtlExplicit,
    // Delivery counts start from zero in a new queue.
    'delivery-limit': isStricter('delivery-limit') && type === 'quorum' && !hasDeadLetterExchange(to) && !isReplaced,
    'dead-letter-exchange':
      hasDeadLetterExchange(from) && !hasDeadLetterExchange(to) && (mayHaveMessages || isReplaced),
  }
  const settings = (Object.keys(causesLoss) as (keyof typeof causesLoss)[]).filter((setting) => causesLoss[setting])
  const endsAtLeastOnce = from.deadLettersAtLeastOnce && !to.deadLettersAtLeastOnce && !isReplaced
  if (settings.length === 0 && !endsAtLeastOnce) return undefined
  const changesOverflow =
    settings.some((setting) => setting.startsWith('max-length')) && from.dropsOldest !== to.dropsOldest
  const fields = [...settings, ...(changesOverflow ? ['overflow' as const] : [])].map(
    (path) => ({path, ...omitUndefined({from: from.get(path), to: to.get(path)})}) as Difference,
  )
  if (endsAtLeastOnce) fields.push({path: 'dead-letter-strategy', from: 'at-least-once', to: 'at-most-once'})
  if (!isAvailable(queue)) return {vhost, name, messages: 'unknown', outage: describeOutage(queue), fields}
  return {vhost, name, ...(excess !== 0 && {messages: excess}), fields}
}

const countExcess = (messages: Count, limit: number): Count =>
  messages === 'unknown' ? messages : Math.max(0, messages - limit)
