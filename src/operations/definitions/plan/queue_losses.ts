import type {EffectivePolicy} from '../../../client/api/effective_policy.js'
import type {NamedPolicy} from '../../../client/api/policies.js'
import type {Queue} from '../../../client/api/queue.js'
import {type Count, countOf, describeOutage, isAvailable} from '../../../client/api/queue_counts.js'
import {type Limit, Retention} from '../../../client/api/retention.js'
import {canonical} from '../../../lib/json.js'
import {type Difference, defined} from '../kinds/values.js'

/** What a queue loses when its policies or its arguments change. */
export interface QueueLoss {
  vhost: string
  name: string
  /** How many messages it drops at once, if that can be counted. Unknown if the queue is unavailable. */
  messages?: Count
  /** Set if the queue is unavailable: see `describeOutage`. */
  outage?: string
  /** The settings that are stricter than before, such as `max-length`. */
  fields: Difference[]
}

/** A queue, and the policies of which one is in effect on it. */
export interface Ruled {
  queue: Queue
  policies: readonly EffectivePolicy[]
}

interface Context {
  /** Of the broker, such as `4.0.5`. */
  release: string
  /** Whether the change sets this policy, so that people know what is in it. */
  isNamed: (policy: NamedPolicy) => boolean
}

/**
 * Compares a queue with itself after a change. Where several policies may be in effect, the worst case counts: when they are
 * removed one after the other, each of them may be the last.
 */
export function lossOf(before: Ruled, after: Ruled, {release, isNamed}: Context): QueueLoss | undefined {
  if (before.queue === after.queue && settingsOf(before) === settingsOf(after)) return undefined
  const isReplaced = before.queue !== after.queue
  // Messages that are there keep the time that they had, unless they move to a new queue.
  const setsTtl = (found: NamedPolicy | undefined) =>
    !isReplaced && found?.definition['message-ttl'] !== undefined && isNamed(found)
  const losses = before.policies.flatMap((one) => {
    const from = new Retention(before.queue, one, release)
    return [...before.policies, ...after.policies].flatMap((other) => {
      const isTtlNamed = setsTtl(other.policy) || setsTtl(other.operatorPolicy)
      const to = new Retention(after.queue, other, release)
      return compare(before.queue, from, to, {isReplaced, isTtlNamed}) ?? []
    })
  })
  const rank = ({messages}: QueueLoss) => (typeof messages === 'number' ? messages : 0)
  return losses.sort((one, other) => rank(other) - rank(one))[0]
}

const settingsOf = ({policies}: Ruled) => canonical(policies.map(({definition}) => definition))

interface Circumstances {
  isReplaced: boolean
  isTtlNamed: boolean
}

function compare(
  queue: Queue,
  from: Retention,
  to: Retention,
  {isReplaced, isTtlNamed}: Circumstances,
): QueueLoss | undefined {
  const {vhost, name, type} = queue
  const messages = countOf(queue)
  // RabbitMQ's count for other types can be seconds old.
  const mayHold = type !== 'classic' || messages !== 0
  const isStricter = (limit: Limit) => to.limit(limit) < from.limit(limit)
  // A classic queue hears of its new length before it hears that it is to refuse messages, and not to drop them.
  const drops = to.dropsOldest || (type === 'classic' && !isReplaced && from.dropsOldest)
  const isShorter = (limit: Limit) => drops && (from.dropsOldest ? isStricter(limit) : Number.isFinite(to.limit(limit)))
  const surplus = isShorter('max-length') ? surplusOf(messages, to.limit('max-length')) : 0
  const hasDeadLetters = (retention: Retention) => retention.get('dead-letter-exchange') !== undefined
  const lost = {
    'max-length': surplus !== 0 || (isShorter('max-length') && type !== 'classic' && !isReplaced),
    'max-length-bytes': isShorter('max-length-bytes') && mayHold,
    'max-age': isStricter('max-age'),
    expires: isStricter('expires'),
    'message-ttl': isStricter('message-ttl') && mayHold && !isTtlNamed,
    // A new queue counts from the beginning.
    'delivery-limit': isStricter('delivery-limit') && type === 'quorum' && !hasDeadLetters(to) && !isReplaced,
    'dead-letter-exchange': hasDeadLetters(from) && !hasDeadLetters(to) && (mayHold || isReplaced),
  }
  const names = (Object.keys(lost) as (keyof typeof lost)[]).filter((each) => lost[each])
  if (names.length === 0) return undefined
  const isOverflow = names.some((each) => each.startsWith('max-length')) && from.dropsOldest !== to.dropsOldest
  const fields = [...names, ...(isOverflow ? ['overflow' as const] : [])].map(
    (path) => ({path, ...defined({from: from.get(path), to: to.get(path)})}) as Difference,
  )
  if (!isAvailable(queue)) return {vhost, name, messages: 'unknown', outage: describeOutage(queue), fields}
  return {vhost, name, ...(surplus !== 0 && {messages: surplus}), fields}
}

const surplusOf = (messages: Count, limit: number): Count =>
  messages === 'unknown' ? messages : Math.max(0, messages - limit)
