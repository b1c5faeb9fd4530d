import {randomUUID} from 'node:crypto'

import * as bindings from '../../../client/api/bindings.js'
import * as messages from '../../../client/api/messages.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'

/** How many messages wait for us at most; older ones are dropped. */
const length = 10_000
const expiryMs = 60_000

/** A queue that copies of messages go to. The broker removes it if nobody asks it for a minute. */
export class Tap {
  readonly name: string

  constructor(
    private readonly client: HttpClient,
    readonly vhost: string,
    prefix: string,
  ) {
    this.name = `${prefix}${randomUUID()}`
  }

  async open(exchange: string, keys: readonly string[]): Promise<void> {
    const {client, vhost, name} = this
    const own: JsonObject = {
      'x-queue-type': 'classic',
      'x-expires': expiryMs,
      'x-max-length': length,
      // These override a policy for all queues, by which a full tap would reject publishes or dead-letter its copies.
      'x-overflow': 'drop-head',
      'x-dead-letter-exchange': `${name}-nowhere`,
    }
    await queues.declare(client, vhost, name, {durable: true, auto_delete: false, arguments: own})
    for (const key of keys)
      await bindings.create(client, {
        vhost,
        source: exchange,
        destination: name,
        destination_type: 'queue',
        routing_key: key,
        arguments: {},
      })
  }

  /** Takes the next messages, if there are any. */
  take = (count: number) => messages.get(this.client, this, {count, fate: 'remove'})

  /** If this fails, the broker deletes the queue later by itself. */
  async close(): Promise<void> {
    await queues.remove(this.client, this.vhost, this.name, []).catch(() => {})
  }
}
