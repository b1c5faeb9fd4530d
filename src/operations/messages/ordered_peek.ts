// A quorum queue puts peeked messages behind its other redelivered messages or, without a delivery limit, behind all
// messages. So a peek rotates that part of the queue, and further peeks can complete the rotation.
import {createHash} from 'node:crypto'
import {omitDeliveryCounts, type ReceivedMessage} from '../../client/api/messages/index.js'
import {getProperties} from '../../client/api/messages/losses.js'
import {type Json, toCanonicalJson} from '../../lib/json.js'
import {countRequeues, type PeekPlan, selectExceeded} from './peek.js'

interface OrderedPeekOptions {
  plan: PeekPlan
  /** Fetches and requeues up to `count` messages. */
  fetch: (count: number) => Promise<ReceivedMessage[]>
  /** Receives the messages that a request has pushed over the delivery limit, by their original position from 0. */
  onExceeded?: (messages: ReadonlyMap<number, ReceivedMessage>) => Promise<void>
  /** Whether to give up the order instead of fetching a message again that is known to be at its delivery limit. */
  sparesLastDelivery?: boolean
}

/** A peek that leaves the queue in its order, unless clients change it meanwhile. Use an instance once. */
export class OrderedPeek {
  /** Whether the rotation was stopped to keep a message within its delivery limit. */
  isAbandoned = false
  /** The messages of the first rotation, in their original order. */
  readonly #seen: ReceivedMessage[] = []
  readonly #exceeded = new Set<ReceivedMessage>()
  /** The lowest delivery count among the `#seen` messages with each fingerprint. */
  readonly #deliveries = new Map<string, number>()
  /** The end of the rotating part shows only when its first message comes again. These must then follow it once more. */
  #secondRotation: ReceivedMessage[] | undefined
  readonly #options: OrderedPeekOptions

  constructor(options: OrderedPeekOptions) {
    this.#options = options
  }

  /** The messages that were seen and are still in the queue, from its head on. They may be more than were asked for. */
  get head(): ReceivedMessage[] {
    return this.#seen.filter((message) => !this.#exceeded.has(message))
  }

  /** Peeks at up to `count` messages, and returns them. */
  async run(count: number): Promise<ReceivedMessage[]> {
    const {reorders, orderedCount} = this.#options.plan
    const requested = await this.#fetch(count)
    const length = requested.length + (requested.at(-1)?.message_count ?? 0)
    let last = requested.at(-1)
    while (last && reorders && (reorders === 'all' || last.redelivered)) {
      // A request for more messages than are known to rotate could mix others in among them.
      const knownCount = Math.min(this.#seen.length - this.#exceeded.size, length - this.#seen.length)
      const size = Math.min(this.#secondRotation?.length ?? knownCount, orderedCount)
      this.isAbandoned = size > 0 && this.#mustSpare()
      if (size <= 0 || this.isAbandoned) break
      last = (await this.#fetch(size)).at(-1)
    }
    return requested
  }

  #mustSpare(): boolean {
    const {plan, sparesLastDelivery} = this.#options
    if (!sparesLastDelivery || !plan.risk || plan.uncounted > 0) return false
    return this.head.some((message) => countRequeues(message) + 1 >= plan.limit)
  }

  async #fetch(count: number): Promise<ReceivedMessage[]> {
    const {plan, fetch, onExceeded} = this.#options
    const fetched = await fetch(count)
    const originals = fetched.map((message) => this.#findOriginal(message))
    const exceeded = new Map<number, ReceivedMessage>()
    for (const message of selectExceeded(plan, fetched)) {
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
    // The delivery count tells a message that comes again from another one with the same content.
    const isRepeated = () => countDeliveries(message) > this.#countFirstDeliveries(fingerprintMessage(message))
    if (!this.#secondRotation && this.#deliveries.size > 0 && isRepeated()) this.#secondRotation = this.head
    const original = this.#secondRotation?.shift()
    if (!original) this.#seen.push(message)
    return original ?? message
  }

  #countFirstDeliveries(fingerprint: string): number {
    return this.#deliveries.get(fingerprint) ?? Number.POSITIVE_INFINITY
  }
}

/** From RabbitMQ 4.3, a peek raises only `x-acquired-count`. */
function countDeliveries(message: ReceivedMessage): number {
  const acquiredCount = message.redelivered ? Number(getProperties(message).headers?.['x-acquired-count']) || 0 : 0
  return countRequeues(message) + acquiredCount
}

/** Returns a hash of a message that does not depend on how often it was delivered. */
export function fingerprintMessage(message: ReceivedMessage): string {
  const {headers, ...properties} = getProperties(message)
  const {exchange, routing_key, payload} = message
  const content = [exchange, routing_key, properties, omitDeliveryCounts(headers)] as Json
  return createHash('sha256').update(toCanonicalJson(content)).update(payload).digest('base64')
}
