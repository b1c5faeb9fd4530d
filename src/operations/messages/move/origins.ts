import type {JsonObject} from '../../../lib/json.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {isRmqctlObject} from '../../temporary.ts'

/**
 * The kinds of header that can name the queue in which a message has failed, most reliable first:
 * - `death`: `x-last-death-queue`, if it names a queue in `Origins.deadLettering`.
 * - `nservicebus`, `masstransit`, `spring`: the error headers of these frameworks.
 * - `earlier-death`: `x-last-death-queue`, if it names any other queue. It may be left over from a delayed retry.
 * - `first-death`: `x-first-death-queue`.
 */
export const evidenceKinds = ['death', 'nservicebus', 'masstransit', 'spring', 'earlier-death', 'first-death'] as const

export interface Origin {
  /** `undefined` if the origin is ambiguous, missing, exclusive, a stream, one of rmqctl's own, or the source. */
  queue: string | undefined
  evidence: (typeof evidenceKinds)[number]
  /** The headers that identify the origin. */
  headers: JsonObject
}

/**
 * Finds the origin of each message in a dead-letter or error queue. A publisher can forge any header, so only queues in
 * the same virtual host are accepted, and never streams, exclusive queues or rmqctl's own.
 *
 * @see https://www.rabbitmq.com/docs/dlx#effects
 */
export class Origins {
  /** The possible origins that dead-letter to the source, except shared delay queues, in which messages only wait. */
  readonly deadLettering: readonly string[]
  /** The likely origins: those that dead-letter to the source, and `orders` for the source `orders_error`. */
  readonly expected: readonly string[]
  readonly #state: VhostState
  readonly #source: string
  readonly #lastHops = new Map<string, string | undefined>()

  /** @param state the virtual host, loaded with all its queues and routes */
  constructor(state: VhostState, source: string) {
    this.#state = state
    this.#source = source
    const names = state.queues.map(({name}) => name).filter((name) => this.#isEligible(name))
    this.deadLettering = names.filter((name) => this.deadLettersHere(name) && !this.#isSharedDelayQueue(name))
    this.expected = [...new Set([...this.deadLettering, ...names.filter((name) => `${name}_error` === source)])]
  }

  deadLettersHere = (queue: string): boolean => this.#listDeadLetterQueues(queue).includes(this.#source)

  /** Whether messages may be sent back to `queue` without the user's confirmation. */
  isTrusted = (queue: string): boolean => this.deadLettersHere(queue) || this.expected.includes(queue)

  /** Finds the origin of a message by its most reliable header, or returns `undefined` if no header names one. */
  find(headers: JsonObject): Origin | undefined {
    const read = (name: string) => (typeof headers[name] === 'string' ? headers[name] : undefined)
    const toOrigin = (queue: string | undefined, evidence: Origin['evidence'], ...names: string[]) => ({
      queue: queue !== undefined && this.#isEligible(queue) ? queue : undefined,
      evidence,
      headers: Object.fromEntries(Object.entries(headers).filter(([name]) => names.includes(name))),
    })

    const lastDeath = read('x-last-death-queue')
    if (lastDeath && this.deadLettering.includes(lastDeath)) return toOrigin(lastDeath, 'death', 'x-last-death-queue')

    const failedQueue = read('NServiceBus.FailedQ')
    if (failedQueue) return toOrigin(failedQueue, 'nservicebus', 'NServiceBus.FailedQ')

    const address = read('MT-Fault-InputAddress')
    if (address) return toOrigin(parseAddress(address, this.#state.facts.vhost), 'masstransit', 'MT-Fault-InputAddress')

    const [exchange, key] = [read('x-original-exchange'), read('x-original-routingKey')]
    if (exchange && this.deadLettering.length === 1)
      return toOrigin(this.deadLettering[0], 'spring', 'x-original-exchange')
    if (exchange !== undefined && key !== undefined)
      return toOrigin(this.#findReceiver(exchange, key), 'spring', 'x-original-exchange', 'x-original-routingKey')

    if (lastDeath) return toOrigin(lastDeath, 'earlier-death', 'x-last-death-queue')

    // Before 3.13, RabbitMQ names only the first queue that dead-lettered a message.
    const firstDeath = read('x-first-death-queue')
    return firstDeath ? toOrigin(this.#findLastHop(firstDeath), 'first-death', 'x-first-death-queue') : undefined
  }

  #isEligible(name: string): boolean {
    const queue = this.#state.findQueue(name)
    if (!queue || queue.exclusive || queue.type === 'stream') return false
    return name !== this.#source && !isRmqctlObject(name)
  }

  #listDeadLetterQueues(name: string): string[] {
    return (this.#state.findQueue(name) && this.#state.deadLetterRoute(name)?.queues) ?? []
  }

  #isSharedDelayQueue(name: string): boolean {
    const hasTtl = Number.isFinite(this.#state.retention(name).limit('message-ttl'))
    return hasTtl && this.#listDeadLetterQueues(name).length > 1
  }

  /** Spring's headers may route to several queues. One that is related to the source is then preferred. */
  #findReceiver(exchange: string, routingKey: string): string | undefined {
    const receivers = this.#state.findReceivers(exchange, {routingKey})
    const related = receivers.filter((name) => this.isTrusted(name) || `${name}.dlq` === this.#source)
    const candidates = related.length > 0 ? related : receivers
    return candidates.length === 1 ? candidates[0] : undefined
  }

  /**
   * Follows the dead-letter route of `firstQueue` to the queue that dead-letters to the source.
   *
   * @returns `firstQueue` if the route has no such queue, and `undefined` if it has several
   */
  #findLastHop(firstQueue: string): string | undefined {
    return this.#lastHops.getOrInsertComputed(firstQueue, () => {
      const reachable = new Set([firstQueue])
      for (const name of reachable) for (const next of this.#listDeadLetterQueues(name)) reachable.add(next)
      const lastHops = [...reachable].filter((name) => name !== this.#source && this.deadLettersHere(name))
      return lastHops.length > 1 ? undefined : (lastHops[0] ?? firstQueue)
    })
  }
}

/** Reads the queue from a MassTransit address, `rabbitmq://HOST[/VHOST]/QUEUE[?OPTIONS]`, if it is in `vhost`. */
function parseAddress(address: string, vhost: string): string | undefined {
  try {
    const segments = new URL(address).pathname.split('/').slice(1).map(decodeURIComponent)
    const queue = segments.pop()
    return segments.length === 0 || segments.join('/') === vhost ? queue : undefined
  } catch {
    return undefined
  }
}
