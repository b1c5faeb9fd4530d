import {effectivePolicy} from '../../../client/api/effective_policy.js'
import * as overview from '../../../client/api/overview.js'
import * as policies from '../../../client/api/policies.js'
import type {Queue} from '../../../client/api/queue.js'
import {type Count, QueueUnavailable, sumOf} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import {Retention, waitingLimits} from '../../../client/api/retention.js'
import {Routing} from '../../../client/api/routing.js'
import {listUnavailable} from '../../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {duration, size} from '../../../lib/numbers.js'
import {countNow} from './counts.js'

/** A queue and the messages that it keeps. It need not exist. */
export interface Keeper {
  vhost: string
  name: string
  keeps: Retention
}

/** Finds out which messages queues keep. The broker itself may tell that of a new queue only after some seconds. */
export async function findKeepers(
  client: HttpClient,
  vhost: string,
  all: readonly Pick<Queue, 'name' | 'type' | 'arguments'>[],
): Promise<Keeper[]> {
  const [{rabbitmq_version: release}, own, ofOperator] = await Promise.all([
    overview.get(client),
    policies.listInVhost(client, 'policies', vhost),
    policies.listInVhost(client, 'operator-policies', vhost),
  ])
  const rules = {policies: own, operatorPolicies: ofOperator, release}
  return all.map((queue) => {
    const policy = effectivePolicy({queue: queue.name, type: queue.type}, rules)
    return {vhost, name: queue.name, keeps: new Retention(queue, policy, release)}
  })
}

/** Messages in a queue, or on their way to it. */
export interface Load {
  messages: Count
  /** See countBytes. It is asked only if the bytes matter. */
  bytes: () => Promise<Count>
}

export const noLoad: Load = {messages: 0, bytes: async () => 0}

/**
 * How many messages can come without that one of these queues refuses any. A shovel puts a refused message back, which a
 * quorum queue counts as a delivery: after some of them it would drop the message.
 *
 * @param losing queues that must not drop their oldest messages either
 */
export async function roomInAll(
  client: HttpClient,
  all: readonly Keeper[],
  losing: ReadonlySet<Keeper> = new Set(),
): Promise<number> {
  const limited = all.filter(
    (queue) => (!queue.keeps.dropsOldest || losing.has(queue)) && Number.isFinite(queue.keeps.limit('max-length')),
  )
  const rooms = limited.map(async (queue) => {
    const {messages} = await countNow(client, queue)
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

/**
 * Checks that the dead letters of a queue would arrive: the broker drops those for a queue that is down.
 * @throws QueueUnavailable
 */
export async function assertDeadLettersArrive(
  client: HttpClient,
  vhost: string,
  queue: Pick<Queue, 'name' | 'type' | 'arguments'>,
): Promise<void> {
  const unavailable = await listUnavailable(client, vhost)
  if (unavailable.length === 0) return
  const [[keeper], routing] = await Promise.all([findKeepers(client, vhost, [queue]), Routing.read(client, vhost)])
  const receivers = deadLetterQueues(keeper as Keeper, routing)
  const down = unavailable.find(({name}) => receivers.has(name))
  if (down) throw new QueueUnavailable(down)
}

/** Finds out whether dead letters of a queue come to one that keeps them, perhaps through others. */
export async function findLetterBoxes(client: HttpClient, vhost: string): Promise<(queue: Keeper) => boolean> {
  const [routing, all, unavailable] = await Promise.all([
    Routing.read(client, vhost),
    queues.list(client, vhost, ['name', 'type', 'arguments']),
    listUnavailable(client, vhost),
  ])
  const keepers = new Map((await findKeepers(client, vhost, all)).map((queue) => [queue.name, queue]))
  // Dead letters for a queue that is down are dropped.
  for (const {name} of unavailable) keepers.delete(name)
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
  client: HttpClient,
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
  if (reason === undefined || (await findLetterBoxes(client, vhost))(queue)) return undefined
  return reason
}

/** Says in a clause why a queue would drop its oldest messages, which may become dead letters; nothing if it keeps all. */
export async function whyDropped({name, keeps}: Keeper, coming: Load, present: Load): Promise<string | undefined> {
  if (!keeps.dropsOldest) return undefined
  const [maxLength, total] = [keeps.limit('max-length'), sumOf([coming.messages, present.messages])]
  if (mayExceed(total, maxLength)) {
    const effect =
      total === 'unknown' ? ', and the message count is unknown' : ` and would drop ${total - maxLength} of ${total}`
    return `'${name}' keeps at most ${maxLength} messages${effect}`
  }
  const [maxBytes, bytes] = [keeps.limit('max-length-bytes'), await bytesIfLimited(keeps, coming, present)]
  if (!mayExceed(bytes, maxBytes)) return undefined
  const effect = bytes === 'unknown' ? ', and their size is unknown' : ' and would drop the rest'
  return `'${name}' keeps at most ${size(maxBytes)} of messages${effect}`
}

/** Whether the messages of two queues together may exceed the limit in bytes. */
export const mayBeTooLarge = async (keeps: Retention, coming: Load, present: Load): Promise<boolean> =>
  mayExceed(await bytesIfLimited(keeps, coming, present), keeps.limit('max-length-bytes'))

const mayExceed = (count: Count, limit: number): boolean =>
  count === 'unknown' ? Number.isFinite(limit) : count > limit

/** Counting bytes takes seconds, so it is done only for a queue that limits them. An empty queue may have no statistics yet. */
async function bytesIfLimited(keeps: Retention, ...loads: Load[]): Promise<Count> {
  if (!Number.isFinite(keeps.limit('max-length-bytes'))) return 'unknown'
  return sumOf(await Promise.all(loads.filter(({messages}) => messages !== 0).map(({bytes}) => bytes())))
}
