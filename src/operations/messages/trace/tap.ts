import {randomUUID} from 'node:crypto'

import * as bindings from '../../../client/api/bindings/index.js'
import * as messages from '../../../client/api/messages/index.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'

/** The length limit of a tap queue. Beyond it, the oldest copies are dropped. */
const maxLength = 10_000
const expiryMs = 60_000

/** A temporary queue that receives copies of messages. It expires if it is not polled for a minute. */
export class TapQueue {
  readonly name: string
  readonly #client: HttpClient

  constructor(
    client: HttpClient,
    readonly vhost: string,
    prefix: string,
  ) {
    this.#client = client
    this.name = `${prefix}${randomUUID()}`
  }

  async open(exchange: string, keys: readonly string[]): Promise<void> {
    const {vhost, name} = this
    const queueArguments: JsonObject = {
      'x-queue-type': 'classic',
      'x-expires': expiryMs,
      'x-max-length': maxLength,
      // These override any catch-all policy that would make a full tap reject publishes or dead-letter its copies.
      'x-overflow': 'drop-head',
      'x-dead-letter-exchange': `${name}-nowhere`,
    }
    await queues.declare(this.#client, vhost, name, {durable: true, auto_delete: false, arguments: queueArguments})
    const binding = {vhost, source: exchange, destination: name, destination_type: 'queue'} as const
    for (const key of keys) await bindings.create(this.#client, {...binding, routing_key: key, arguments: {}})
  }

  /** Fetches and removes up to `count` messages. */
  fetchMessages = (count: number) => messages.get(this.#client, this, {count, ackMode: 'remove'})

  /** Deletes the queue. Errors are ignored, because the queue expires anyway. */
  async close(): Promise<void> {
    await queues.remove(this.#client, this.vhost, this.name, []).catch(() => {})
  }
}
