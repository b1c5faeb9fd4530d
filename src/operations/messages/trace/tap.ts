import {randomUUID} from 'node:crypto'
import * as bindings from '../../../client/api/bindings/index.ts'
import {listNamedVhosts} from '../../../client/api/lookup.ts'
import * as messages from '../../../client/api/messages/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import * as vhosts from '../../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {createWithoutImport, importTopicBindings} from '../../state/topic_bindings.ts'
import {tapPrefix} from '../../temporary.ts'
import type {TraceSource} from './sources.ts'

/** The length limit of a tap, beyond which it drops the oldest copies. */
const maxLength = 10_000
const expiryMs = 60_000

/** A temporary queue that receives copies of messages. It expires if it is not polled for a minute. */
export class TapQueue {
  readonly name: string
  readonly #client: HttpClient
  readonly vhost: string

  constructor(client: HttpClient, vhost: string, prefix: string) {
    this.vhost = vhost
    this.#client = client
    this.name = `${prefix}${randomUUID()}`
  }

  async open(source: TraceSource): Promise<void> {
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
    await this.bind(source)
  }

  async bind({exchange, keys}: TraceSource): Promise<void> {
    const {vhost, name} = this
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

/** The name prefix of the taps for which `trace_tail --enable` has turned tracing on, until the last one is deleted. */
export const autoDisableTapPrefix = `${tapPrefix}off-`

/**
 * Makes sure that tracing is on in a virtual host, and enables it if `mayEnable` (--enable) is set.
 *
 * @returns the name prefix for the `TapQueue`, normally `tapPrefix`. It is `autoDisableTapPrefix` if tracing is to be
 *   turned off afterwards: `mayEnable` is set, and this or a concurrent `trace_tail` has turned it on.
 * @throws ToolError (69) if tracing is off and `mayEnable` is not set
 */
export async function ensureTracing(client: HttpClient, vhost: string, mayEnable: boolean): Promise<string> {
  if (await isTracing(client, vhost)) {
    // Any client can declare a queue with the name of a tap, so only `mayEnable` permits disabling tracing.
    const isTemporary = mayEnable && (await listAutoDisableTaps(client, vhost)).length > 0
    return isTemporary ? autoDisableTapPrefix : tapPrefix
  }
  if (!mayEnable)
    throw new ToolError(
      `tracing is off in vhost '${vhost}': run trace_on first, or add --enable to turn it on while this command runs.`,
      'unavailable',
    )
  await vhosts.update(client, vhost, {tracing: true})
  return autoDisableTapPrefix
}

/** Disables tracing in a virtual host, unless it still has a tap with `autoDisableTapPrefix`. */
export async function disableTracingIfUnused(client: HttpClient, vhost: string): Promise<void> {
  const [tap] = await listAutoDisableTaps(client, vhost)
  if (tap)
    client.warn(`tracing stays on for the queue '${tap.name}': run trace_off unless another trace_tail is running.`)
  else await vhosts.update(client, vhost, {tracing: false})
}

const listAutoDisableTaps = (client: HttpClient, vhost: string) =>
  queues.list(client, vhost, ['name'], {prefix: autoDisableTapPrefix, source: 'metadata'})

/** Whether tracing is on in a virtual host on the serving node: `GET /api/vhosts/{name}`. */
export const isTracing = async (client: HttpClient, vhost: string) =>
  (await listNamedVhosts(client, [vhost], ['tracing']))[0]?.tracing === true

const tracingCheckIntervalMs = 5000

/** Notices that tracing was turned off while `trace_tail` runs, for example by `trace_off` or by another `trace_tail`. */
export class TracingMonitor {
  readonly #client: HttpClient
  readonly #vhost: string
  #checkedAt = clock.now()
  #hasWarned = false

  constructor(client: HttpClient, vhost: string) {
    this.#client = client
    this.#vhost = vhost
  }

  /** Warns, only once, if tracing is off: `GET /api/vhosts/{name}`, at most every 5 seconds. */
  async warnIfOff(): Promise<void> {
    if (this.#hasWarned || clock.now() - this.#checkedAt < tracingCheckIntervalMs) return
    this.#checkedAt = clock.now()
    if (await isTracing(this.#client, this.#vhost)) return
    this.#hasWarned = true
    this.#client.warn(`tracing is now off in vhost '${this.#vhost}' on the serving node: run trace_on to resume it.`)
  }
}
