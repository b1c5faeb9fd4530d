import {createHash} from 'node:crypto'

import * as bindings from '../../../client/api/bindings.js'
import {ExchangeNotFound} from '../../../client/api/broker_errors.js'
import * as exchanges from '../../../client/api/exchanges.js'
import {propertiesOf} from '../../../client/api/message_losses.js'
import * as messages from '../../../client/api/messages.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {Route} from '../move/route.js'
import {Intake} from './capacity_check.js'

/**
 * Puts messages back into the queues that they come from, with their routing keys. No other queue gets a copy: a message
 * goes through its old exchange only if that leads nowhere else, and else through an exchange of our own.
 */
export class Restoration {
  /** The exchange to use, by the queue and the exchange of a message. */
  readonly #ways = new Map<string, Promise<string>>()
  /** Those through our own exchanges. */
  readonly #opened: Promise<Route>[] = []
  readonly #intakes = new Map<string, Promise<Intake>>()
  #closing: Promise<void> | undefined

  /** @param isLossAllowed whether a full queue may drop its oldest messages for those that come back */
  constructor(
    private readonly client: HttpClient,
    private readonly vhost: string,
    private readonly isLossAllowed: boolean,
  ) {}

  /** @throws ToolError as `publish` does, (65) if there is no such queue, and (2) if it would drop another message */
  async publish(queue: string, message: messages.Message): Promise<void> {
    if (!this.isLossAllowed) await this.#expectRoom(queue, message)
    const {exchange, routing_key: key} = message
    const isSentToQueue = exchange === '' && key === queue && !('CC' in (propertiesOf(message).headers ?? {}))
    if (await this.#send(message, isSentToQueue ? '' : await this.#findWay(exchange, queue))) return
    // Somebody has deleted the exchange, the binding or the queue.
    const own = this.#open(queue)
    this.#ways.set(wayOf(exchange, queue), own)
    if (!(await this.#send(message, await own))) throw queues.missing(this.vhost, queue)
  }

  async #expectRoom(queue: string, message: messages.Message): Promise<void> {
    const intake = this.#intakes.get(queue) ?? Intake.open(this.client, this.vhost, queue)
    this.#intakes.set(queue, intake)
    await (await intake).expectRoom(message)
  }

  /** @returns whether a queue took it; an exchange that does not exist has no queue */
  async #send(message: messages.Message, exchange: string): Promise<boolean> {
    if (this.#closing) await endOfProgram()
    try {
      return await messages.publish(this.client, this.vhost, {...message, exchange})
    } catch (error) {
      if (error instanceof ToolError && error.cause instanceof ExchangeNotFound) return false
      throw error
    }
  }

  #findWay(exchange: string, queue: string): Promise<string> {
    const key = wayOf(exchange, queue)
    const found =
      this.#ways.get(key) ??
      this.#leadsOnlyTo(queue, exchange).then((isOnly) => (isOnly ? exchange : this.#open(queue)))
    this.#ways.set(key, found)
    return found
  }

  async #leadsOnlyTo(queue: string, name: string): Promise<boolean> {
    const exchange = name === '' ? undefined : await exchanges.find(this.client, this.vhost, name)
    // A policy may name an alternate exchange, which gets what no binding matches.
    if (!exchange || exchange.internal || exchange.policy || exchange.arguments['alternate-exchange']) return false
    const all = await bindings.listOf(this.client, this.vhost, name)
    return (
      all.length > 0 && all.every(({destination, destination_type: type}) => destination === queue && type === 'queue')
    )
  }

  async #open(queue: string): Promise<string> {
    const {client, vhost} = this
    if (!(await queues.exists(client, vhost, queue))) throw queues.missing(vhost, queue)
    if (this.#closing) await endOfProgram()
    // The same name each time, so that the next command removes what a killed one has left.
    const name = `rmqctl-restore-${createHash('sha256').update(queue).digest('hex').slice(0, 16)}`
    const route = Route.toQueue(client, undefined, {vhost, name: queue}, name)
    this.#opened.push(route)
    return (await route).exchange
  }

  /** Deletes our own exchanges. If an interruption calls it, `publish` sends nothing more. */
  close(): Promise<void> {
    this.#closing ??= this.#closeRoutes()
    return this.#closing
  }

  async #closeRoutes(): Promise<void> {
    for (const opened of this.#opened) {
      const route = await opened.catch(() => undefined)
      await route?.close().catch(() => {
        this.client.warn(
          `the exchange ${route.exchange} could not be deleted and is of no more use: run delete_exchange.`,
        )
      })
    }
  }
}

const endOfProgram = () => new Promise<never>(() => {})

const wayOf = (exchange: string, queue: string) => JSON.stringify([exchange, queue])
