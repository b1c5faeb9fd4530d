import {effectivePolicy} from '../api/effective_policy.js'
import * as overview from '../api/overview.js'
import * as policies from '../api/policies.js'
import type {Queue} from '../api/queue.js'
import * as queues from '../api/queues.js'
import {Retention, waitingLimits} from '../api/retention.js'
import {Routing} from '../api/routing.js'
import type {Http} from '../http/client.js'
import {duration, size} from '../output/numbers.js'
import {countNow} from './counts.js'

/** A queue and the messages that it keeps. It need not exist. */
export interface Keeper {
  vhost: string
  name: string
  keeps: Retention
}

/** Finds out which messages queues keep. The broker itself may tell that of a new queue only after some seconds. */
export async function findKeepers(
  http: Http,
  vhost: string,
  all: readonly Pick<Queue, 'name' | 'type' | 'arguments'>[],
): Promise<Keeper[]> {
  const [{rabbitmq_version: release}, own, ofOperator] = await Promise.all([
    overview.get(http),
    policies.listInVhost(http, 'policies', vhost),
    policies.listInVhost(http, 'operator-policies', vhost),
  ])
  const rules = {policies: own, operatorPolicies: ofOperator, release}
  return all.map((queue) => {
    const policy = effectivePolicy({queue: queue.name, type: queue.type}, rules)
    return {vhost, name: queue.name, keeps: new Retention(queue, policy, release)}
  })
}

/** Messages in a queue, or on their way to it. */
export interface Load {
  messages: number
  /** See countBytes. It is asked only if the bytes matter. */
  bytes: () => Promise<number>
}

export const noLoad: Load = {messages: 0, bytes: async () => 0}

/**
 * How many messages can come without that one of these queues refuses any. A shovel puts a refused message back, which a
 * quorum queue counts as a delivery: after some of them it would drop the message.
 *
 * @param losing queues that must not drop their oldest messages either
 */
export async function roomInAll(
  http: Http,
  all: readonly Keeper[],
  losing: ReadonlySet<Keeper> = new Set(),
): Promise<number> {
  const limited = all.filter(
    (queue) => (!queue.keeps.dropsOldest || losing.has(queue)) && Number.isFinite(queue.keeps.limit('max-length')),
  )
  const rooms = limited.map(async (queue) => {
    const {messages} = await countNow(http, queue)
    return Math.max(0, queue.keeps.limit('max-length') - messages)
  })
  return Math.min(...(await Promise.all(rooms)))
}

/** The queues that may get the dead letters of another one. */
export function deadLetterQueues({keeps}: Keeper, routing: Routing): Set<string> {
  const exchange = keeps.get('dead-letter-exchange')
  const key = keeps.get('dead-letter-routing-key')?.toString()
  return exchange === undefined ? new Set() : routing.queuesBehind(String(exchange), key)
}

/** Finds out whether dead letters of a queue come to one that keeps them, perhaps through others. */
export async function findLetterBoxes(http: Http, vhost: string): Promise<(queue: Keeper) => boolean> {
  const [routing, all] = await Promise.all([
    Routing.read(http, vhost),
    queues.list(http, vhost, ['name', 'type', 'arguments']),
  ])
  const keepers = new Map((await findKeepers(http, vhost, all)).map((queue) => [queue.name, queue]))
  const keepsLetters = (queue: Keeper, passed: readonly string[] = []): boolean =>
    [...deadLetterQueues(queue, routing)].some((name) => {
      const next = keepers.get(name)
      if (!next || passed.includes(name)) return false
      return !isLimited(next) || keepsLetters(next, [...passed, name])
    })
  return (queue) => keepsLetters(queue)
}

/** Whether a queue may refuse or lose messages at all. */
export const isLimited = ({keeps}: Keeper): boolean =>
  waitingLimits.some((limit) => Number.isFinite(keeps.limit(limit)))

/**
 * Says in a clause why a queue would lose messages that are moved there; nothing if it keeps them. What becomes a dead
 * letter is not lost if another queue keeps it.
 *
 * @param isIdle whether nobody consumes from the queue
 */
export async function whyLost(
  http: Http,
  queue: Keeper,
  coming: Load,
  {isIdle, ...present}: Load & {isIdle: boolean},
): Promise<string | undefined> {
  const {name, vhost, keeps} = queue
  const expires = keeps.limit('expires')
  if (isIdle && Number.isFinite(expires))
    return `'${name}' is deleted with its messages when nobody has used it for ${duration(expires)}`
  const ttl = keeps.limit('message-ttl')
  const reason =
    isIdle && Number.isFinite(ttl)
      ? `'${name}' has no consumer and deletes messages after ${duration(ttl)}`
      : await whyDropped(queue, coming, present)
  if (reason === undefined || (await findLetterBoxes(http, vhost))(queue)) return undefined
  return reason
}

/** Says in a clause why a queue would drop its oldest messages, which may become dead letters; nothing if it keeps all. */
export async function whyDropped({name, keeps}: Keeper, coming: Load, present: Load): Promise<string | undefined> {
  if (!keeps.dropsOldest) return undefined
  const total = coming.messages + present.messages
  const surplus = total - keeps.limit('max-length')
  if (surplus > 0)
    return `'${name}' keeps at most ${keeps.limit('max-length')} messages and would drop ${surplus} of ${total}`
  return (await isTooLarge(keeps, coming, present))
    ? `'${name}' keeps at most ${size(keeps.limit('max-length-bytes'))} of messages and would drop the rest`
    : undefined
}

/** Whether the messages of two queues together exceed the limit in bytes. */
export async function isTooLarge(keeps: Retention, coming: Load, present: Load): Promise<boolean> {
  const limit = keeps.limit('max-length-bytes')
  if (!Number.isFinite(limit)) return false
  const [more, there] = await Promise.all([coming.bytes(), present.bytes()])
  return more + there > limit
}
