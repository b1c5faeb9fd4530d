import * as bindings from '../../../client/api/bindings/index.js'
import * as exchanges from '../../../client/api/exchanges/index.js'
import * as queues from '../../../client/api/queues/index.js'
import {treatsDownQueuesAsMissing} from '../../../client/api/queues/single.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {replicaFields} from '../../../model/queue.js'
import type {ResourceRef} from '../../state/counts.js'
import {generateMoveName, generateTemporaryName, isAbandoned, maxTemporaryAgeMs, movePrefix} from '../../temporary.js'

export interface BindingDestination {
  name: string
  type: 'queue' | 'exchange'
}

/**
 * Temporary exchanges that a shovel publishes through. Publishing directly to a queue would replace the routing key,
 * and a `CC` header would send copies to other queues. A fanout exchange avoids both.
 *
 * If the queue behind a fanout exchange is deleted, the exchange is auto-deleted, the shovel fails, and the messages
 * stay in the source. They also stay there if the node of the queue goes down; see `#ensureGuard`.
 */
export class TemporaryRoute {
  /** The entry exchange, to which the shovel publishes. */
  readonly exchange: string
  readonly #declaredExchanges: string[] = []
  readonly #declaredQueues: string[] = []
  readonly #topicExchanges = new Set<string>()
  #sourceNodes: readonly string[] = []
  /** The guard exchange of each queue that may become unroutable, by queue name. */
  readonly #guards = new Map<string, Promise<string>>()
  #rejectingExchange: Promise<string> | undefined
  readonly #client: HttpClient
  readonly #source: ResourceRef | undefined
  readonly #name: string | undefined

  /**
   * @param source the queue that the shovel consumes from; `undefined` for a publisher that is notified of unroutable
   *   messages
   * @param name of the entry exchange, if the caller cleans up after killed runs itself. Otherwise the name is
   *   generated, and `open` deletes abandoned exchanges with such names.
   */
  constructor(
    client: HttpClient,
    source: ResourceRef | undefined,
    readonly vhost: string,
    name?: string,
  ) {
    this.#client = client
    this.#source = source
    this.#name = name
    this.exchange = name ?? (source ? generateMoveName(source) : generateTemporaryName('move'))
  }

  /** Opens a route to a single queue. */
  static async toQueue(
    client: HttpClient,
    source: ResourceRef | undefined,
    {vhost, name}: ResourceRef,
    exchange?: string,
  ): Promise<TemporaryRoute> {
    const route = new TemporaryRoute(client, source, vhost, exchange)
    await route.open(async () => route.bind(await route.addExchange('fanout'), {name, type: 'queue'}))
    return route
  }

  /** Calls `declare` to build the route. Rolls back if that fails. */
  async open(declare: () => Promise<unknown>): Promise<void> {
    if (this.#name === undefined) await this.#deleteAbandonedExchanges()
    if (this.#source) this.#sourceNodes = await fetchSourceNodes(this.#client, this.#source)
    try {
      await declare()
    } catch (error) {
      await this.close()
      throw error
    }
  }

  async #deleteAbandonedExchanges(): Promise<void> {
    const existing = await exchanges.listNamesByPrefix(this.#client, this.vhost, movePrefix)
    for (const name of existing) if (isAbandoned(name, 'move')) await this.#deleteExchange(name)
  }

  /**
   * Declares an exchange and returns its name.
   *
   * @param autoDelete whether it is deleted with its last binding
   * @param suffix appended to the name of the entry exchange; omit it to declare the entry exchange itself
   */
  async addExchange(
    type: string,
    {
      suffix,
      alternateExchange,
      autoDelete = true,
    }: {suffix?: string; alternateExchange?: string; autoDelete?: boolean} = {},
  ): Promise<string> {
    const name = suffix === undefined ? this.exchange : `${this.exchange}-${suffix}`
    this.#declaredExchanges.push(name)
    if (type === 'topic') this.#topicExchanges.add(name)
    const exchangeArguments = alternateExchange === undefined ? {} : {'alternate-exchange': alternateExchange}
    const properties = {type, durable: true, auto_delete: autoDelete, internal: false, arguments: exchangeArguments}
    await exchanges.declare(this.#client, this.vhost, name, properties)
    return name
  }

  async bind(source: string, destination: BindingDestination, routingKey = '', args: JsonObject = {}): Promise<void> {
    const {name, type} = destination
    // A queue named after the route is only a counter.
    const isReceiver = type === 'queue' && !name.startsWith(this.exchange)
    const needsGuard =
      isReceiver && (await mayBecomeUnroutable(this.#client, {vhost: this.vhost, name}, this.#sourceNodes))
    const target: BindingDestination = needsGuard
      ? {name: await this.#ensureGuard(destination), type: 'exchange'}
      : destination
    await this.#createBinding(source, target, routingKey, args)
  }

  /**
   * Puts a guard exchange in front of a queue that may become unroutable. Its alternate exchange routes to queues that
   * reject every publish, so that the shovel requeues the messages in the source.
   */
  #ensureGuard(queue: BindingDestination): Promise<string> {
    const addGuard = async (suffix: string) => {
      this.#rejectingExchange ??= this.#addRejectingExchange()
      const guard = await this.addExchange('fanout', {suffix, alternateExchange: await this.#rejectingExchange})
      await this.#createBinding(guard, queue)
      return guard
    }
    const guard = this.#guards.get(queue.name) ?? addGuard(`guard-${this.#guards.size}`)
    this.#guards.set(queue.name, guard)
    return guard
  }

  async #addRejectingExchange(): Promise<string> {
    const exchange = await this.addExchange('fanout', {suffix: 'reject'})
    for (const [index, node] of this.#sourceNodes.entries()) {
      const name = `${exchange}-${index}`
      this.#declaredQueues.push(name)
      await declareRejectingQueue(this.#client, {vhost: this.vhost, name}, node)
      await this.#createBinding(exchange, {name, type: 'queue'})
    }
    return exchange
  }

  #createBinding(source: string, {name, type}: BindingDestination, routingKey = '', args: JsonObject = {}) {
    const binding = {vhost: this.vhost, source, destination: name, destination_type: type}
    // A retry would succeed even if the first attempt has broken a topic binding; see `selectBindingsToImport`.
    const outcomeIfLost = async () => (this.#topicExchanges.has(source) ? 'unknown' : 'undone')
    return bindings.create(this.#client, {...binding, routing_key: routingKey, arguments: args}, outcomeIfLost)
  }

  /**
   * A shovel that publishes to a missing exchange requeues its messages until they reach their delivery limit.
   *
   * @throws ToolError (3) if the entry exchange is gone, for example because the process was suspended and a later move
   *   took it for killed
   */
  async assertOpen(): Promise<void> {
    if (await exchanges.find(this.#client, this.vhost, this.exchange)) return
    throw new ToolError(
      'the move stopped, because its temporary exchange was deleted. Run the command again.',
      'partial',
    )
  }

  async close(): Promise<void> {
    for (const name of this.#declaredExchanges.splice(0)) await this.#deleteExchange(name)
    for (const name of this.#declaredQueues.splice(0))
      await ignoreNotFound(queues.remove(this.#client, this.vhost, name, []))
  }

  #deleteExchange = (name: string) => ignoreNotFound(exchanges.remove(this.#client, this.vhost, name))
}

// Before 3.13, a classic queue loses its bindings while its node is down. The broker then confirms a shovel's publishes
// and drops the messages (seen on 3.10.8). Later versions reject them.

/**
 * Returns up to two nodes that host the source queue of a shovel. After any single node failure, either one of them is
 * running or the source is down too.
 *
 * @returns an empty array from 3.13 on, where a node failure makes no queue unroutable
 */
export async function fetchSourceNodes(client: HttpClient, {vhost, name}: ResourceRef): Promise<string[]> {
  if (!(await treatsDownQueuesAsMissing(client))) return []
  const {node, online, slave_nodes: mirrors} = await queues.get(client, vhost, name, replicaFields)
  return [...new Set([node, online, mirrors].flatMap((names) => names || []))].slice(0, 2)
}

/**
 * Returns whether a single node failure can make a queue unroutable while the source keeps running.
 *
 * @param sourceNodes the result of `fetchSourceNodes`
 * @throws QueueNotFound
 * @throws QueueUnavailable
 */
export async function mayBecomeUnroutable(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  sourceNodes: readonly string[],
): Promise<boolean> {
  if (sourceNodes.length === 0) return false
  const queue = await queues.get(client, vhost, name, replicaFields)
  const isReplicated = queue.type !== 'classic' || Boolean(queue.synchronised_slave_nodes?.length)
  return !isReplicated && sourceNodes.some((node) => node !== queue.node)
}

/**
 * Declares, on the given node, a queue that rejects every publish. If rmqctl fails to delete it, it expires after a day
 * or disappears when its node stops.
 */
async function declareRejectingQueue(client: HttpClient, {vhost, name}: ResourceRef, node: string): Promise<void> {
  const queueArguments = {
    'x-queue-type': 'classic',
    'x-queue-master-locator': 'client-local',
    'x-max-length': 0,
    'x-overflow': 'reject-publish',
    'x-expires': maxTemporaryAgeMs,
  }
  await queues.declare(client, vhost, name, {node, durable: false, auto_delete: false, arguments: queueArguments})
}

/** The broker is unavailable, and will resume the move when it recovers. */
export class MoveInProgressError extends ToolError {}

/**
 * Runs a move and then closes its route. Leaves the route open after a `MoveInProgressError`, because the shovel still
 * needs it.
 */
export async function withRouteCleanup<T>(route: {close: () => Promise<void>}, run: () => Promise<T>): Promise<T> {
  try {
    const result = await run()
    await route.close()
    return result
  } catch (error) {
    // The error of the move is more useful than a cleanup error.
    if (!(error instanceof MoveInProgressError)) await route.close().catch(() => {})
    throw error
  }
}
