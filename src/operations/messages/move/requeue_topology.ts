import {setTimeout} from 'node:timers/promises'
import {ifThere} from '../../../client/api/broker_errors.js'
import {countOf} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import * as releases from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {awaitAll} from '../../../lib/parallel.js'
import type {Place} from './counts.js'
import type {Origins} from './origins.js'
import {Route} from './route.js'

/** After this many milliseconds the broker removes a counter, if nobody else does. */
const counterMs = 3_600_000

/** How long to wait for statistics, which are taken every 5 seconds. */
const patienceMs = 15_000

/** Why a message became a dead letter, as its header `x-last-death-reason` says it. */
const reasons = ['rejected', 'expired', 'maxlen', 'delivery_limit']

/**
 * The way of dead letters back to the queues that they come from. From 4.0 on, a header of each message names the queue in
 * which it became a dead letter last. Older ones have only the first such queue. What belongs to no queue goes back to the
 * source.
 *
 * Beside each queue there is a short one that counts how many messages went there: few by its length, and many by its statistics.
 * The statistics alone would not do, since they sometimes miss a shovel that has run only for a moment.
 */
export class Detour {
  readonly route: Route
  readonly #counters: ReadonlyMap<string, string>

  private constructor(
    private readonly client: HttpClient,
    private readonly source: Place,
    origins: Origins,
  ) {
    this.route = new Route(client, source, source.vhost)
    const names = [source.name, ...origins.queues.map(({name}) => name)]
    this.#counters = new Map(names.map((name, at) => [name, `${this.route.exchange}-${at}`]))
  }

  static async open(client: HttpClient, source: Place, origins: Origins): Promise<Detour> {
    const detour = new Detour(client, source, origins)
    const knowsLast = await releases.isSince(client, '4.0')
    await detour.route
      .open(() => detour.#build(origins, knowsLast))
      .catch(async (error) => {
        await detour.close()
        throw error
      })
    return detour
  }

  async #build({queues: all, byFirst}: Origins, knowsLast: boolean): Promise<void> {
    const {route, source} = this
    await awaitAll([...this.#counters.values()].map((name) => this.#addCounter(name)))
    const rest = await route.add('fanout', {part: 'rest'})
    await this.#lead(rest, source.name)
    const first = await route.add('headers', {rest, ...(knowsLast && {part: 'first'})})
    await awaitAll([...byFirst].map(([name, to]) => this.#lead(first, to, matching('x-first-death-queue', name))))
    if (!knowsLast) return
    const last = await route.add('headers', {rest, part: 'last'})
    await awaitAll(all.map(({name}) => this.#lead(last, name, matching('x-last-death-queue', name))))
    const entry = await route.add('headers', {rest: first})
    for (const reason of reasons)
      await route.bind(entry, {name: last, type: 'exchange'}, '', matching('x-last-death-reason', reason))
  }

  /** The arguments of a counter count more than a policy for all queues, which would make dead letters of what it drops. */
  async #addCounter(name: string): Promise<void> {
    const limits = {
      'x-queue-type': 'classic',
      'x-expires': counterMs,
      'x-max-length': 1000,
      'x-max-length-bytes': 10_000_000,
      'x-overflow': 'drop-head',
      'x-dead-letter-exchange': `${name}-nowhere`,
    }
    await queues.declare(this.client, this.source.vhost, name, {durable: true, auto_delete: false, arguments: limits})
  }

  /** Binds a queue and its counter. */
  async #lead(exchange: string, queue: string, match: JsonObject = {}): Promise<void> {
    for (const name of [queue, this.#counterOf(queue)])
      await this.route.bind(exchange, {name, type: 'queue'}, '', match)
  }

  #counterOf = (queue: string): string => this.#counters.get(queue) as string

  /**
   * How many messages each queue was given, the source too. The statistics know it after some seconds.
   * @param total how many there are in all
   * @returns nothing if the broker keeps no statistics
   */
  async count(total: number): Promise<Map<string, number> | undefined> {
    for (const end = Date.now() + patienceMs; Date.now() < end; await setTimeout(250)) {
      const stats = await queues.list(this.client, this.source.vhost, ['name', 'messages', 'message_stats'])
      // These are lower bounds, which are right once they add up to the total.
      const given = new Map(stats.map((queue) => [queue.name, leastReceived(queue)]))
      const all = [...this.#counters].map(([name, counter]) => [name, given.get(counter) ?? 0] as const)
      if (all.reduce((sum, [, count]) => sum + count, 0) >= total) return new Map(all)
    }
    return undefined
  }

  async close(): Promise<void> {
    await this.route.close()
    await awaitAll([...this.#counters.values()].map((name) => this.#removeCounter(name)))
  }

  async #removeCounter(name: string): Promise<void> {
    await ifThere(queues.remove(this.client, this.source.vhost, name, []))
  }
}

function leastReceived(counter: queues.Queue): number {
  const length = countOf(counter)
  return Math.max(length === 'unknown' ? 0 : length, counter.message_stats?.publish ?? 0)
}

const matching = (header: string, value: string): JsonObject => ({'x-match': 'all-with-x', [header]: value})
