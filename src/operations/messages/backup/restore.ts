import * as bindings from '../../../client/api/bindings/index.ts'
import * as exchanges from '../../../client/api/exchanges/index.ts'
import * as messages from '../../../client/api/messages/index.ts'
import {getProperties} from '../../../client/api/messages/losses.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {ExchangeNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {repeatAfterDelay} from '../../../client/http/revalidation.ts'
import {clock} from '../../../lib/clock.ts'
import {ToolError} from '../../../lib/errors.ts'
import {Mutex} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {loadVhost} from '../../state/load.ts'
import {isRmqctlObject} from '../../temporary.ts'
import {checkDelivery, declareLastingExchange} from '../lasting_exchange.ts'
import {ArrivalCheck} from './arrival_check.ts'

/**
 * Publishes messages back to their original queues, with their routing keys. No other queue receives a copy: the
 * original exchange is used only if it routes nowhere else, and the lasting exchange otherwise.
 */
export class MessageRestorer {
  /** The exchange through which messages are restored, by `originKey`. */
  readonly #exchangesByOrigin = new Map<string, Promise<string>>()
  /** The lasting exchanges by queue, for messages that cannot use their original exchange. */
  readonly #exchangesByQueue = new Map<string, Promise<string>>()
  readonly #lastingExchanges = new Set<string>()
  #arrivals: ArrivalCheck
  readonly #statesByExchange = new Map<string, Promise<VhostState>>()
  /** The messages that have passed `assertKept` and are not confirmed yet, each with its queue. */
  readonly #unconfirmed = new Map<messages.Message, string | undefined>()
  readonly #checkLock = new Mutex()
  readonly #publisher: HttpClient
  readonly #controller = new AbortController()
  readonly #client: HttpClient
  readonly #vhost: string
  readonly #isLossAllowed: boolean

  /**
   * @param isLossAllowed whether a queue may lose restored messages, or drop older ones to make room for them
   * @param hasFile whether the messages come from a file, unlike those of a pipe, which may be the only copy
   */
  constructor(client: HttpClient, vhost: string, isLossAllowed: boolean, hasFile: boolean) {
    this.#client = client
    this.#vhost = vhost
    this.#arrivals = new ArrivalCheck(client, vhost, hasFile)
    this.#isLossAllowed = isLossAllowed
    const guard = repeatAfterDelay(client, () => this.#checkLock.run(() => this.#checkAgain()), clock.now())
    this.#publisher = client.withGuard(async (hasWritten) => {
      this.#controller.signal.throwIfAborted()
      if (this.#unconfirmed.size > 0) await guard(hasWritten)
    })
  }

  /**
   * Publishes a message that has passed `assertKept`. Calls may overlap.
   *
   * @param queue the queue to restore it to. Without one, the message goes wherever its exchange routes it
   * @returns whether it was routed to a queue
   * @throws ToolError as `messages.publish` does, (65) if the queue does not exist
   */
  publish(queue: string | undefined, message: messages.Message): Promise<boolean> {
    return this.#publish(queue, message).finally(() => this.#unconfirmed.delete(message))
  }

  async #publish(queue: string | undefined, message: messages.Message): Promise<boolean> {
    if (queue === undefined) return messages.publish(this.#publisher, this.#vhost, message)
    const {exchange} = message
    const isSentToQueue = exchange === '' && listKeys(message).every((key) => key === queue)
    const target = isSentToQueue ? '' : await this.#resolveExchange(exchange, queue)
    const usedRoute = this.#lastingExchanges.has(target) ? this.#exchangesByQueue.get(queue) : undefined
    if (await this.#send(message, target)) return true
    // Unroutable: the exchange, the binding or the queue has been deleted. Concurrent messages share one new route.
    if (this.#exchangesByQueue.get(queue) === usedRoute) this.#exchangesByQueue.delete(queue)
    const lastingExchange = this.#getLastingExchange(queue)
    this.#exchangesByOrigin.set(originKey(exchange, queue), lastingExchange)
    if (await this.#send(message, await lastingExchange)) return true
    throw queues.notFoundError(this.#vhost, queue)
  }

  /**
   * Checks that a queue would lose neither this message nor those restored before it. `publish` repeats the check if a
   * retry or a rate limiter delays the message. Does nothing with --allow-data-loss.
   *
   * @param target the queue to restore to; `undefined` for all that the message's own exchange and routing keys may
   *   reach
   * @param total the number of messages in the whole restore, if it is known
   * @throws ToolError (2) if a receiving queue would lose messages
   */
  async assertKept(target: string | undefined, message: messages.Message, total?: number): Promise<void> {
    if (this.#isLossAllowed) return
    this.#arrivals.total = total
    await this.#checkLock.run(async () => {
      await this.#assertReceiversKeep(target, message)
      this.#unconfirmed.set(message, target)
    })
  }

  /**
   * Repeats the message loss check of `assertKept` for all `#unconfirmed` messages, with fresh queue lengths. It first waits
   * for the publishes in flight, so that no message is counted both in a queue's length and as unconfirmed.
   */
  async #checkAgain(): Promise<void> {
    await poll(async () => this.#client.changes.inFlight.size === 0, {until: Boolean, intervalMs: 20})
    this.#statesByExchange.clear()
    this.#arrivals = new ArrivalCheck(this.#client, this.#vhost, this.#arrivals.hasFile)
    for (const [message, target] of [...this.#unconfirmed]) await this.#assertReceiversKeep(target, message)
  }

  async #assertReceiversKeep(target: string | undefined, message: messages.Message): Promise<void> {
    if (target !== undefined) return this.#assertQueueKeeps(target, message)
    const exchange = message.exchange === 'amq.default' ? '' : message.exchange
    const load = () => loadVhost(this.#client, this.#vhost, {exchanges: [exchange]})
    const state = exchange === '' ? undefined : await this.#statesByExchange.getOrInsertComputed(exchange, load)
    const receivers = listKeys(message).flatMap(
      (routingKey) => state?.findReceivers(exchange, {routingKey}) ?? routingKey,
    )
    for (const queue of new Set(receivers.filter(Boolean))) await this.#assertQueueKeeps(queue, message)
  }

  async #assertQueueKeeps(name: string, message: messages.Message): Promise<void> {
    const {payload, payload_encoding: encoding} = message
    // A message is dead-lettered with the keys in its CC and BCC headers too.
    const routingKey = listKeys(message).length === 1 ? message.routing_key : undefined
    const bytes = Buffer.byteLength(payload, encoding === 'base64' ? 'base64' : 'utf8')
    const reason = await this.#arrivals.add(name, {routingKey, bytes})
    if (reason) throw new ToolError(`${reason}. To publish anyway, add --allow-data-loss.`, 'differs')
  }

  /** @returns whether the message was routed to a queue; `false` if the exchange does not exist */
  async #send(message: messages.Message, exchange: string): Promise<boolean> {
    try {
      return await messages.publish(this.#publisher, this.#vhost, {...message, exchange})
    } catch (error) {
      if (error instanceof ToolError && error.cause instanceof ExchangeNotFound) return false
      throw error
    }
  }

  #resolveExchange(exchange: string, queue: string): Promise<string> {
    return this.#exchangesByOrigin.getOrInsertComputed(originKey(exchange, queue), async () =>
      (await this.#routesOnlyTo(queue, exchange)) ? exchange : this.#getLastingExchange(queue),
    )
  }

  async #routesOnlyTo(queue: string, name: string): Promise<boolean> {
    const exchange =
      name === '' || isRmqctlObject(name) ? undefined : await exchanges.find(this.#client, this.#vhost, name)
    // A policy may set an alternate exchange, which receives unroutable messages.
    if (!exchange || exchange.internal || exchange.policy || exchange.arguments['alternate-exchange']) return false
    const outgoing = await bindings.listBySource(this.#client, this.#vhost, name)
    return (
      outgoing.length > 0 &&
      outgoing.every(({destination, destination_type: type}) => destination === queue && type === 'queue')
    )
  }

  #getLastingExchange(queue: string): Promise<string> {
    return this.#exchangesByQueue.getOrInsertComputed(queue, () => this.#declareLastingExchange(queue))
  }

  async #declareLastingExchange(queue: string): Promise<string> {
    const vhost = this.#vhost
    if (!(await queues.exists(this.#client, vhost, queue))) throw queues.notFoundError(vhost, queue)
    await checkDelivery(this.#client, {vhost, name: queue})
    this.#controller.signal.throwIfAborted()
    const exchange = await declareLastingExchange(this.#client, {vhost, name: queue})
    this.#lastingExchanges.add(exchange)
    return exchange
  }

  /** Makes `publish` reject instead of sending, for example during a shutdown. */
  stop(): void {
    this.#controller.abort()
  }
}

function listKeys(message: messages.Message): string[] {
  const {CC = [], BCC = []} = getProperties(message).headers ?? {}
  return [message.routing_key, CC, BCC].flat().map(String)
}

const originKey = (exchange: string, queue: string) => JSON.stringify([exchange, queue])
