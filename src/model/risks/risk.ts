import {groupValues} from '../../lib/collections.ts'
import {type Json, toCanonicalJson} from '../../lib/json.ts'
import {type Count, describeOutage, isAvailable} from '../queue_counts.ts'
import type {VhostState} from '../vhost_state.ts'

/** The causes of message loss, each with the description that reports print for one affected object or several. */
export const riskCauses = {
  deletion: 'messages are deleted with their queue',
  'max-length': 'a full queue drops its oldest messages',
  'max-length-bytes': 'a full queue drops its oldest messages',
  'message-ttl': 'unconsumed messages expire',
  'max-age': 'old messages are discarded',
  expires: 'an unused queue is deleted with its messages',
  'expiry-renewal': 'a declaration no longer renews expires, so a queue without consumers is deleted with its messages',
  'delivery-limit': 'a message that exceeds the delivery limit is dropped',
  requeue: 'the operation requeues messages, which counts toward the delivery limit',
  rejection: 'the messages that a full queue rejects are dropped',
  displacement: 'dead letters or unroutable messages may fill a queue, which then drops its oldest messages',
  flooding: 'a full queue floods its dead-letter queues with copies',
  'dead-letter-exchange': 'rejected and expired messages are no longer dead-lettered',
  'dead-letter-route': 'dead letters become unroutable, or go to a queue that drops them',
  'dead-letter-queue': 'a dead-letter queue no longer gets its messages',
  'dead-letter-strategy': 'unconfirmed dead letters are discarded',
  'alternate-exchange': 'unroutable messages are no longer kept by an alternate exchange',
  federation: 'exchange federation links restart or stop, which may delete their buffered messages',
  shovel: 'a shovel stops, which deletes the queue in which it buffers the messages of its source exchange',
  'shovel-route': 'a shovel keeps running without its source, or without the route to its destination',
  disconnection: 'an exclusive or auto-delete queue is deleted when the broker disconnects its user',
  replacement: 'messages may be lost during the replacement',
  'topic-permissions':
    'topic permissions are deleted with their exchange, so users are unrestricted if it is declared again',
} as const

type RiskCause = keyof typeof riskCauses

const lengthRemedy = 'raise the limit, or let consumers shorten the queue'
const routeRemedy = 'keep the route until the queue is empty and idle'

/** The generic advice for avoiding each cause. Some `replacement` risks set `Risk.remedy` instead. */
export const riskRemedies: Record<RiskCause, string | undefined> = {
  deletion: 'empty it with move_messages or purge_queue',
  'max-length': lengthRemedy,
  'max-length-bytes': lengthRemedy,
  'message-ttl': 'empty the queue, or give it a dead-letter queue',
  'max-age': 'keep the previous max-age',
  expires: 'exclude the queue from expires',
  'expiry-renewal': 'keep it a classic queue, or remove expires',
  'delivery-limit': 'give the queue a dead-letter queue',
  requeue: 'let consumers empty the queue',
  rejection: 'keep the overflow setting, or raise the length limit',
  displacement: lengthRemedy,
  flooding: 'set overflow to reject-publish',
  'dead-letter-exchange': routeRemedy,
  'dead-letter-route': routeRemedy,
  'dead-letter-queue': 'keep the binding of its dead-letter queue',
  'dead-letter-strategy': 'keep at-least-once until the queue is empty and idle',
  'alternate-exchange': 'keep a queue without limits behind its alternate exchange',
  federation: 'check that its buffer queues on the upstreams are empty',
  shovel: 'check the route with describe_exchange',
  'shovel-route': 'delete the shovel first, or keep its queues, exchanges and bindings',
  disconnection: 'let its client empty it, or stop that client first',
  replacement: undefined,
  'topic-permissions': 'keep it, or clear its topic permissions first',
}

export interface RiskObject {
  kind: 'queue' | 'exchange'
  vhost: string
  name: string
}

/** One way in which an operation may lose messages of a queue or an exchange. */
export interface Risk extends RiskObject {
  cause: RiskCause
  /** `now` if the operation itself drops messages, and `later` if that takes time or further traffic. */
  when: 'now' | 'later'
  /** How many are certain to be lost unless they are consumed; `'unknown'` if the loss or the number is uncertain. */
  messages: Count
  /** The changed settings that cause the risk, by policy key. `from` or `to` is absent if unset. */
  fields: readonly {path: string; from?: Json; to?: Json}[]
  /** Replaces the description in `riskCauses`. It follows the object's name, as in `keeps at most 10 messages`. */
  detail?: string | undefined
  /** Advice on avoiding this risk, which replaces the generic advice in `riskRemedies`. */
  remedy?: string
  /** A queue that the dead-letter or alternate exchange routes to before the change, but not after it. */
  lostTarget?: string | undefined
  /** An example of a routing key that the operation may make unroutable at the dead-letter or alternate exchange. */
  routingKey?: string | undefined
  /** The last known number of messages in the queue; `'unknown'` without a count, or for a 0 that may be stale. */
  backlog?: Count
  /** Why the queue is unavailable, if it is, such as `queue 'orders' in vhost '/' is down on node rabbit@three`. */
  outage?: string
  /** The time until the messages are lost: the sum of the TTLs and other time limits along their dead-letter route. */
  delayMs?: number
  /**
   * Whether the messages at risk may be passed on by a dead-letter or alternate exchange instead of being dropped. The
   * risk remains because no queue is certain to keep them, or because they may push other messages out of a full queue.
   */
  isDeadLettered?: boolean
  /**
   * The queues that may exceed a length limit, and drop older messages, because they receive messages through a
   * dead-letter or alternate exchange. For the cause `requeue`, the list also has the queues that may reject the dead
   * letters.
   */
  displaced?: readonly string[]
  /** For a risk that a length limit causes, whether the queue with that limit still has room for another message. */
  isBelowLimit?: boolean
}

/** A partial `Risk` that does not yet name its queue or exchange. */
export type Hazard = Pick<Risk, 'cause'> & Partial<Risk>

/** Completes a hazard to the risk of a queue or an exchange. */
export function toRisk(object: RiskObject, hazard: Hazard): Risk {
  const {kind, vhost, name} = object
  return {when: 'later', messages: 'unknown', fields: [], ...hazard, kind, vhost, name}
}

/** Converts a queue's hazards to risks. Of each cause it keeps the most severe, with the merged `displaced`. */
export function toQueueRisks(state: VhostState, name: string, hazards: readonly Hazard[]): Risk[] {
  const {vhost} = state.facts
  const {queue} = state.queueState(name)
  const usage = {
    backlog: state.backlog(name),
    ...(!isAvailable(queue) && {outage: describeOutage({...queue, vhost})}),
  }
  const risks = hazards.map((hazard) => toRisk({kind: 'queue', vhost, name}, {...hazard, ...usage}))
  return groupValues(risks, ({cause}) => cause).map((group) => {
    const displaced = group.flatMap((risk) => (risk.isBelowLimit ? [] : (risk.displaced ?? [])))
    return {...group.sort(bySeverity)[0], ...(displaced.length > 0 && {displaced})}
  })
}

const bySeverity = (a: Risk, b: Risk): number =>
  Number(a.isBelowLimit === true) - Number(b.isBelowLimit === true) ||
  (a.delayMs ?? 0) - (b.delayMs ?? 0) ||
  Number(a.isDeadLettered === true) - Number(b.isDeadLettered === true) ||
  Number(b.when === 'now') - Number(a.when === 'now')

/** Returns a key by which the same risk can be found in another plan, also in one parsed from JSON output. */
export const toRiskKey = ({kind, vhost, name, cause}: Partial<Record<keyof Risk, unknown>>): string =>
  JSON.stringify([kind, vhost, name, cause])

/** Describes a risk as a clause, such as `'orders' keeps at most 10 messages and would drop 5 of 15`. */
export function describeRisk(risk: Risk): string {
  const uncertainty =
    risk.isDeadLettered && risk.cause === 'message-ttl' ? ', unless its dead-letter route keeps them' : ''
  const consequence = risk.displaced?.length
    ? `, and its dead letters may overflow '${risk.displaced[0]}'`
    : uncertainty
  return `${risk.kind === 'exchange' ? 'exchange ' : ''}'${risk.name}' ${risk.detail ?? `may lose messages: ${describeCause(risk)}`}${consequence}`
}

/** Describes the cause of a risk as a clause, such as `max-length changes from none to 10`. */
export function describeCause({cause, fields}: Risk): string {
  const format = (value: Json | undefined) => (value === undefined ? 'none' : toCanonicalJson(value))
  const changes = fields.map(({path, from, to}) => `${path} changes from ${format(from)} to ${format(to)}`)
  return changes.join(', ') || riskCauses[cause]
}
