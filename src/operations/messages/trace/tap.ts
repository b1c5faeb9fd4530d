import {randomUUID} from 'node:crypto'
import * as bindings from '../../../client/api/bindings/index.js'
import {listNamedVhosts} from '../../../client/api/lookup.js'
import * as messages from '../../../client/api/messages/index.js'
import * as queues from '../../../client/api/queues/index.js'
import * as vhosts from '../../../client/api/vhosts.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {createWithoutImport, importTopicBindings} from '../../state/topic_bindings.js'

/**
 * The length limit of the temporary queue that receives copies of traced messages. Beyond it, the oldest copies are dropped.
 */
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
    const tapBindings = keys.map((key) => ({...binding, routing_key: key, arguments: {}}))
    // Deleting a broken binding with the tap would stop the binding of an application from routing.
    const create = (await importTopicBindings(this.#client, tapBindings)) ? bindings.create : createWithoutImport
    for (const each of tapBindings) await create(this.#client, each)
  }

  /** Fetches and removes up to `count` messages. */
  fetchMessages = (count: number) => messages.get(this.#client, this, {count, ackMode: 'remove'})

  /** Deletes the queue. Errors are ignored, because the queue expires anyway. */
  async close(): Promise<void> {
    await queues.remove(this.#client, this.vhost, this.name, []).catch(() => {})
  }
}

/**
 * The name prefix of the queues from which `trace_tail --enable` reads, if it or a concurrent `trace_tail` has turned
 * tracing on. rmqctl turns tracing off again after deleting the last such queue.
 */
export const autoDisableTapPrefix = 'rmqctl-trace-off-'
/** The name prefix of all temporary queues from which `trace_tail` reads copies of messages (tap queues). */
export const tapPrefix = 'rmqctl-trace-'

/**
 * Makes sure that tracing is on in a virtual host, and enables it if `mayEnable` (--enable) is set.
 *
 * @returns the name prefix for the `TapQueue`, normally `tapPrefix`. It is `autoDisableTapPrefix` if tracing is to be
 *   turned off afterwards: `mayEnable` is set, and this or a concurrent `trace_tail` has turned it on.
 * @throws ToolError (69) if tracing is off and `mayEnable` is not set
 */
export async function ensureTracing(client: HttpClient, vhost: string, mayEnable: boolean): Promise<string> {
  const isEnabled = (await listNamedVhosts(client, [vhost], ['tracing']))[0]?.tracing
  if (isEnabled) {
    if ((await listAutoDisableTaps(client, vhost)).length === 0) return tapPrefix
    // Any client can declare a queue with the name of a tap, so only `mayEnable` permits disabling tracing.
    if (mayEnable) return autoDisableTapPrefix
    client.warn('another trace_tail will turn tracing off when it ends: add --enable to keep it on for this command.')
    return tapPrefix
  }
  if (!mayEnable)
    throw new ToolError(
      `tracing is off in vhost '${vhost}': run trace_on first, or add --enable to turn it on while this command runs.`,
      'unavailable',
    )
  await vhosts.update(client, vhost, {tracing: true})
  return autoDisableTapPrefix
}

/**
 * Disables tracing in a virtual host, unless it still has a queue whose name starts with `autoDisableTapPrefix`. A
 * `trace_tail` without --enable does not keep tracing on.
 */
export async function disableTracingIfUnused(client: HttpClient, vhost: string): Promise<void> {
  const [tap] = await listAutoDisableTaps(client, vhost)
  if (tap)
    client.warn(`tracing stays on for the queue '${tap.name}': run trace_off unless another trace_tail is running.`)
  else await vhosts.update(client, vhost, {tracing: false})
}

const listAutoDisableTaps = (client: HttpClient, vhost: string) =>
  queues.list(client, vhost, ['name'], {prefix: autoDisableTapPrefix, source: 'metadata'})
