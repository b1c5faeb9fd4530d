// A quorum queue puts peeked messages behind its other redelivered messages or, without a delivery limit, behind all
// messages. So a peek rotates that part of the queue, and further peeks can complete the rotation.
import {createHash} from 'node:crypto'
import {omitDeliveryCounts, type ReceivedMessage} from '../../client/api/messages/index.ts'
import {getProperties} from '../../client/api/messages/losses.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {type Json, toCanonicalJson} from '../../lib/json.ts'
import {costsAttempts, countRequeues, mayBeInherited, type PeekPlan, selectExceeded} from './peek.ts'

interface OrderedPeekOptions {
  plan: PeekPlan
  /** Fetches and requeues up to `count` messages. */
  fetch: (count: number) => Promise<ReceivedMessage[]>
  /**
   * Receives the messages that a request has pushed over the delivery limit, by their original position from 0. Without it,
   * not even a message that the command is going to take is fetched again at that limit.
   */
  onExceeded?: (messages: ReadonlyMap<number, ReceivedMessage>) => Promise<void>
  /** How many messages the command is going to take from the head. They need no attempts, and may exceed `maxRotatedCount`. */
  takenCount?: number
  /** The most redelivered messages whose order is worth the time, even where fetches cost no attempts. */
  maxCount?: number | undefined
}

/** The most redelivered messages whose order is worth their attempts. */
export const maxRotatedCount = 30

/** The end of the redelivered messages shows only when the first comes again, so restoring their order fetches each twice. */
const fetchesPerPeek = 2

/**
 * Counts the requeues that a message has to spare after an `OrderedPeek`: up to its delivery limit if it is to be taken, and
 * otherwise up to half of that, less the one with which a later command finds out that it must stop.
 */
export function countSpareRequeues(plan: PeekPlan, message: ReceivedMessage, isTaken: boolean): number {
  const allowed = isTaken ? plan.limit : Math.floor(plan.limit / 2) - 1
  return allowed - countRequeues(message) - (costsAttempts(plan) ? fetchesPerPeek : 0)
}

/**
 * A peek that leaves the queue in its order, unless clients change it meanwhile. Where fetches cost attempts, it does so only
 * among `maxRotatedCount` redelivered messages, and while none passes half of its delivery limit.
 */
export class OrderedPeek {
  /** The number of messages that were ready at the first fetch. */
  length = 0
  /** Says, as a clause, why the order was not restored. */
  obstacle: string | undefined
  /** The messages of the first rotation, in their original order. */
  readonly #seen: ReceivedMessage[] = []
  readonly #exceeded = new Set<ReceivedMessage>()
  /** The lowest delivery count among the `#seen` messages with each fingerprint. */
  readonly #deliveries = new Map<string, number>()
  /** The messages that have yet to follow the first one, once that has come again. */
  #secondRotation: ReceivedMessage[] | undefined
  readonly #options: OrderedPeekOptions

  private constructor(options: OrderedPeekOptions) {
    this.#options = options
  }

  /** Peeks at up to `count` messages. */
  static async run(count: number, options: OrderedPeekOptions): Promise<OrderedPeek> {
    const peek = new OrderedPeek(options)
    const requested = await peek.#fetch(count)
    peek.length = readQueueLength(requested)
    await peek.#restoreOrder(requested.at(-1))
    return peek
  }

  /** The messages that were seen and are still in the queue, from its head on. They may be more than were asked for. */
  get head(): ReceivedMessage[] {
    return this.#seen.filter((message) => !this.#exceeded.has(message))
  }

  get exceededCount(): number {
    return this.#exceeded.size
  }

  /** Whether the first `count` messages were seen, so that they need no other peek. */
  covers(count: number): boolean {
    return this.#seen.length >= Math.min(count, this.length)
  }

  /** Returns the first `count` messages as one fetch would have. */
  selectFirst(count: number): ReceivedMessage[] {
    const renumber = (message: ReceivedMessage, index: number) => ({...message, message_count: this.length - index - 1})
    return this.#options.plan.reorders ? this.#seen.slice(0, count).map(renumber) : this.#seen.slice(0, count)
  }

  async #restoreOrder(lastRequested: ReceivedMessage | undefined): Promise<void> {
    const {plan, takenCount = 0, maxCount: worthwhile = Number.POSITIVE_INFINITY} = this.#options
    const affordable = costsAttempts(plan) ? Math.max(maxRotatedCount, takenCount) : Number.POSITIVE_INFINITY
    // A queue that requeues at its tail would put the first messages behind those that were never delivered.
    const maxCount = plan.reorders === 'all' ? Number.POSITIVE_INFINITY : Math.min(worthwhile, affordable)
    let last = lastRequested
    while (last && plan.reorders && (plan.reorders === 'all' || last.redelivered) && this.#pendingCount > 0) {
      const room = maxCount + 1 - this.#seen.length
      this.obstacle = room > 0 ? this.#findSpentMessage(takenCount) : `more than ${maxCount} are redelivered`
      if (this.obstacle) return
      const size = this.#secondRotation ? this.#pendingCount : Math.min(this.#pendingCount, room)
      last = (await this.#fetch(Math.min(size, plan.orderedCount))).at(-1)
    }
  }

  /** How many messages are known to rotate next. A request for more could mix others in among them. */
  get #pendingCount(): number {
    const seenCount = this.#seen.length
    return this.#secondRotation?.length ?? Math.min(seenCount - this.exceededCount, this.length - seenCount)
  }

  #findSpentMessage(takenCount: number): string | undefined {
    const {plan, onExceeded} = this.#options
    if (!costsAttempts(plan)) return undefined
    const isSpent = (message: ReceivedMessage, position: number) => {
      const isTaken = position < takenCount
      const isSpared = !isTaken || (plan.risk && !onExceeded)
      if (isSpared && countSpareRequeues(plan, message, isTaken) < 0) return true
      // A refusal, which comes after one fetch, would leave the message in the queue. A spent one must be removable alone.
      return position > 0 && takenCount < this.length && countRequeues(message) >= plan.limit / 2
    }
    const hasSpent = this.#seen.some((message, position) => !this.#exceeded.has(message) && isSpent(message, position))
    return hasSpent ? `one could pass half of its delivery limit of ${plan.limit}` : undefined
  }

  async #fetch(count: number): Promise<ReceivedMessage[]> {
    const {plan, fetch, onExceeded} = this.#options
    const fetched = await fetch(count)
    const originals = fetched.map((message) => this.#findOriginal(message))
    const exceeded = new Map<number, ReceivedMessage>()
    for (const message of await findExceeded(plan, fetched)) {
      const original = originals[fetched.indexOf(message)] as ReceivedMessage
      this.#exceeded.add(original)
      exceeded.set(this.#seen.indexOf(original), message)
    }
    if (exceeded.size > 0) await onExceeded?.(exceeded)
    for (const message of plan.reorders ? fetched : []) {
      const fingerprint = fingerprintMessage(message)
      this.#deliveries.set(fingerprint, Math.min(countDeliveries(message), this.#countFirstDeliveries(fingerprint)))
    }
    return fetched
  }

  /** Returns a message as it was first seen, and records it if it is new. */
  #findOriginal(message: ReceivedMessage): ReceivedMessage {
    if (!this.#secondRotation && this.#deliveries.size > 0 && this.#isRepeated(message))
      this.#secondRotation = this.head
    const original = this.#secondRotation?.shift()
    if (!original) this.#seen.push(message)
    return original ?? message
  }

  /** The delivery count tells a message that comes again from another with the same content. An inherited one restarts at 1. */
  #isRepeated(message: ReceivedMessage): boolean {
    const [count, firstCount] = [countDeliveries(message), this.#countFirstDeliveries(fingerprintMessage(message))]
    return (
      count > firstCount || (count === 1 && Number.isFinite(firstCount) && mayBeInherited(this.#options.plan, message))
    )
  }

  #countFirstDeliveries(fingerprint: string): number {
    return this.#deliveries.get(fingerprint) ?? Number.POSITIVE_INFINITY
  }
}

/** Returns the text of a warning that a peek at the queue `name` has met an `OrderedPeek.obstacle`. */
export const describeDisorder = (name: string, obstacle: string): string =>
  `redelivered messages of '${name}' may have changed places: restoring their order has stopped, because ${obstacle}.`

/** Returns the error (2) for a command that needs the first messages after an `OrderedPeek.obstacle`. */
export const createOrderRefusal = (name: string, obstacle: string, outcome: string): ToolError =>
  new ToolError(
    `${outcome}, because other messages than the first could be taken. Reading '${name}' has put those behind its other redelivered messages, and rmqctl cannot restore their order, since ${obstacle}. Take all messages instead: move them to a classic queue with move_messages, and choose there.`,
    'differs',
  )

/** Before RabbitMQ 4.3, an inherited count does not count towards the limit, so only the length of the queue can tell. */
async function findExceeded(plan: PeekPlan, fetched: readonly ReceivedMessage[]): Promise<ReceivedMessage[]> {
  const exceeded = selectExceeded(plan, fetched)
  if (exceeded.length === 0 || !exceeded.every((message) => mayBeInherited(plan, message))) return exceeded
  return (await plan.recount?.().catch(ignoreError(ToolError))) === readQueueLength(fetched) ? [] : exceeded
}

/** Returns how many messages were ready before a fetch. */
export const readQueueLength = (fetched: readonly ReceivedMessage[]): number =>
  fetched.length + (fetched.at(-1)?.message_count ?? 0)

/** From RabbitMQ 4.3, a peek raises only `x-acquired-count`. */
const countDeliveries = (message: ReceivedMessage): number =>
  (message.redelivered && Number(getProperties(message).headers?.['x-acquired-count'])) || countRequeues(message)

/** Returns a hash of a message that does not depend on how often it was delivered. */
export function fingerprintMessage(message: ReceivedMessage): string {
  const {headers, ...properties} = getProperties(message)
  const {exchange, routing_key, payload} = message
  const content = [exchange, routing_key, properties, omitDeliveryCounts(headers)] as Json
  return createHash('sha256').update(toCanonicalJson(content)).update(payload).digest('base64')
}
