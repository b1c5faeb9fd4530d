import * as bindings from '../../../client/api/bindings.js'
import {ifThere} from '../../../client/api/broker_errors.js'
import * as exchanges from '../../../client/api/exchanges.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import type {Place} from './counts.js'
import {declareRejecting, findSourceNodes, isExposed} from './node_failures.js'
import {isAbandoned, temporaryName} from './temporary.js'

/** Where a binding leads. */
export interface Target {
  name: string
  type: 'queue' | 'exchange'
}

/**
 * Temporary exchanges that messages go through when a shovel moves them. A shovel that publishes to a queue replaces the
 * routing key, and a header `CC` sends copies to other queues. A fanout exchange does neither.
 *
 * If the queue behind a fanout exchange is deleted, the exchange goes too. The shovel then fails, and the messages stay
 * where they are. They also stay if the node of the queue goes down: see `#guard`.
 */
export class Route {
  readonly #made: string[] = []
  readonly #madeQueues: string[] = []
  #sourceNodes: readonly string[] = []
  /** By the name of an exposed queue, the exchange before it. */
  readonly #guards = new Map<string, Promise<string>>()
  #rejecting: Promise<string> | undefined

  /**
   * @param source the queue that the shovel reads; none for a publisher that is told about unroutable messages
   * @param exchange the name of the first one, to which the shovel publishes
   */
  constructor(
    private readonly client: HttpClient,
    private readonly source: Place | undefined,
    readonly vhost: string,
    readonly exchange = temporaryName('move'),
  ) {}

  /** Makes a route to one queue. */
  static async toQueue(
    client: HttpClient,
    source: Place | undefined,
    {vhost, name}: Place,
    exchange?: string,
  ): Promise<Route> {
    const route = new Route(client, source, vhost, exchange)
    await route.open(async () => route.bind(await route.add('fanout'), {name, type: 'queue'}))
    return route
  }

  /** Makes the exchanges. Removes them again if that fails, and also those of commands that were killed. */
  async open(make: () => Promise<unknown>): Promise<void> {
    const all = await exchanges.list(this.client, this.vhost, ['name'])
    for (const {name} of all) if (isAbandoned(name, 'move')) await this.remove(name)
    if (this.source) this.#sourceNodes = await findSourceNodes(this.client, this.source)
    try {
      await make()
    } catch (error) {
      await this.close()
      throw error
    }
  }

  /**
   * Adds an exchange.
   * @param part tells it from the first one
   * @param rest the exchange that gets the messages which no binding matches
   */
  async add(type: string, {part, rest}: {part?: string; rest?: string} = {}): Promise<string> {
    const name = part === undefined ? this.exchange : `${this.exchange}-${part}`
    this.#made.push(name)
    const more = rest === undefined ? {} : {'alternate-exchange': rest}
    const properties = {type, durable: true, auto_delete: true, internal: false, arguments: more}
    await exchanges.declare(this.client, this.vhost, name, properties)
    return name
  }

  async bind(source: string, target: Target, key = '', match: JsonObject = {}): Promise<void> {
    const {name, type} = target
    // A queue that is named after the route only counts messages.
    const isReceiver = type === 'queue' && !name.startsWith(this.exchange)
    const needsGuard = isReceiver && (await isExposed(this.client, {vhost: this.vhost, name}, this.#sourceNodes))
    await this.#bind(source, needsGuard ? {name: await this.#guard(target), type: 'exchange'} : target, key, match)
  }

  /**
   * Puts an exchange before a queue that may become unroutable. Its alternate exchange leads to queues that reject every message, so
   * that the shovel returns them to the source.
   */
  #guard(queue: Target): Promise<string> {
    const add = async (part: string) => {
      this.#rejecting ??= this.#addRejecting()
      const guard = await this.add('fanout', {part, rest: await this.#rejecting})
      await this.#bind(guard, queue)
      return guard
    }
    const guard = this.#guards.get(queue.name) ?? add(`guard-${this.#guards.size}`)
    this.#guards.set(queue.name, guard)
    return guard
  }

  async #addRejecting(): Promise<string> {
    const exchange = await this.add('fanout', {part: 'reject'})
    for (const [index, node] of this.#sourceNodes.entries()) {
      const name = `${exchange}-${index}`
      this.#madeQueues.push(name)
      await declareRejecting(this.client, {vhost: this.vhost, name}, node)
      await this.#bind(exchange, {name, type: 'queue'})
    }
    return exchange
  }

  #bind(source: string, {name, type}: Target, key = '', match: JsonObject = {}): Promise<void> {
    const ends = {vhost: this.vhost, source, destination: name, destination_type: type}
    return bindings.create(this.client, {...ends, routing_key: key, arguments: match})
  }

  async close(): Promise<void> {
    for (const name of this.#made.splice(0)) await this.remove(name)
    for (const name of this.#madeQueues.splice(0)) await ifThere(queues.remove(this.client, this.vhost, name, []))
  }

  private async remove(name: string): Promise<void> {
    await ifThere(exchanges.remove(this.client, this.vhost, name))
  }
}

/** The broker is away, and will go on with a move when it is back. */
export class StillMoving extends ToolError {}

/** Runs a move, and then removes what was made for it, unless the broker still needs it. */
export async function through<T>(way: {close: () => Promise<void>}, run: () => Promise<T>): Promise<T> {
  try {
    const result = await run()
    await way.close()
    return result
  } catch (error) {
    // The error of the move says more than that of the clean-up.
    if (!(error instanceof StillMoving)) await way.close().catch(() => {})
    throw error
  }
}
