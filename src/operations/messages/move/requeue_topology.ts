import * as bindings from '../../../client/api/bindings/index.js'
import * as queues from '../../../client/api/queues/index.js'
import {maxNamedObjects} from '../../../client/api/queues/single.js'
import {hasStatistics} from '../../../client/api/statistics.js'
import {clusterSupports} from '../../../client/api/versions.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {awaitAll, consumeConcurrently, mapConcurrently} from '../../../lib/parallel.js'
import {isDefined, poll} from '../../../lib/poll.js'
import {countOf, isAvailable} from '../../../model/queue_counts.js'
import type {ResourceRef} from '../../state/counts.js'
import type {DeadLetterOrigins} from './origins.js'
import {type BindingDestination, TemporaryRoute} from './route.js'

/** The TTL of a counter queue, after which the broker deletes it if rmqctl has not. */
const counterExpiryMs = 3_600_000

/** The number of messages that a counter queue keeps. */
const counterLength = 1000

/** How long to wait for statistics, which refresh every 5 seconds. */
const statsTimeoutMs = 15_000

/** The values of the `x-last-death-reason` header. */
const deathReasons = ['rejected', 'expired', 'maxlen', 'delivery_limit']

/**
 * Temporary exchanges that route dead letters back to the queues that they came from. From 3.13 on, a header names the
 * queue that last dead-lettered a message; older messages name only the first such queue. Messages that match no queue
 * return to the source, and so do those of a queue that is deleted meanwhile.
 *
 * Each queue is paired with a length-limited counter queue, which is counted and purged between shovels. Its statistics
 * are used only if it has overflowed, because the broker may discard those of a short-lived shovel before it has
 * collected them (4.2.5).
 */
export class RequeueTopology {
  readonly route: TemporaryRoute
  readonly #counters: ReadonlyMap<string, string>
  /** The exchange in front of each queue of origin, by queue name. */
  readonly #originExchanges = new Map<string, string>()
  readonly #purgedCounts = new Map<string, number>()
  /** The number of messages that shovels were to move since the last purge. */
  #unpurgedCount = 0
  readonly #client: HttpClient
  readonly #source: ResourceRef

  private constructor(client: HttpClient, source: ResourceRef, origins: DeadLetterOrigins) {
    this.#client = client
    this.#source = source
    this.route = new TemporaryRoute(client, source, source.vhost)
    const names = [source.name, ...origins.queues]
    this.#counters = new Map(names.map((name, index) => [name, `${this.route.exchange}-${index}`]))
  }

  static async open(client: HttpClient, source: ResourceRef, origins: DeadLetterOrigins): Promise<RequeueTopology> {
    const topology = new RequeueTopology(client, source, origins)
    const hasLastDeathHeaders = await clusterSupports(client, 'lastDeathHeaders')
    await topology.route
      .open(() => topology.#build(origins, hasLastDeathHeaders))
      .catch(async (error) => {
        await topology.close()
        throw error
      })
    return topology
  }

  async #build({queues: origins, byFirstDeathQueue}: DeadLetterOrigins, hasLastDeathHeaders: boolean): Promise<void> {
    const {route} = this
    await awaitAll([...this.#counters.values()].map((name) => this.#declareCounter(name)))
    const fallbackExchange = await route.addExchange('fanout', {suffix: 'rest'})
    await this.#bindWithCounter(fallbackExchange, this.#source.name)
    await awaitAll(origins.map((name, index) => this.#addOriginExchange(name, `origin-${index}`, fallbackExchange)))
    const firstDeathExchange = await route.addExchange('headers', {
      alternateExchange: fallbackExchange,
      ...(hasLastDeathHeaders && {suffix: 'first'}),
    })
    await this.#bindByHeader(firstDeathExchange, 'x-first-death-queue', [...byFirstDeathQueue])
    if (!hasLastDeathHeaders) return
    const lastDeathExchange = await route.addExchange('headers', {alternateExchange: fallbackExchange, suffix: 'last'})
    const byLastDeathQueue = origins.map((name): [string, string] => [name, name])
    await this.#bindByHeader(lastDeathExchange, 'x-last-death-queue', byLastDeathQueue)
    const entryExchange = await route.addExchange('headers', {alternateExchange: firstDeathExchange})
    const destination = {name: lastDeathExchange, type: 'exchange'} as const
    for (const reason of deathReasons)
      await route.bind(entryExchange, destination, '', matchHeader('x-last-death-reason', reason))
  }

  /** The queue arguments override any catch-all policy, which would dead-letter the messages that the counter drops. */
  async #declareCounter(name: string): Promise<void> {
    const args = {
      'x-queue-type': 'classic',
      'x-expires': counterExpiryMs,
      'x-max-length': counterLength,
      'x-max-length-bytes': 10_000_000,
      'x-overflow': 'drop-head',
      'x-dead-letter-exchange': `${name}-nowhere`,
    }
    await queues.declare(this.#client, this.#source.vhost, name, {durable: true, auto_delete: false, arguments: args})
  }

  /** If a queue were bound directly and then deleted, its counter alone would confirm the messages, and drop them. */
  async #addOriginExchange(queue: string, suffix: string, alternateExchange: string): Promise<void> {
    const exchange = await this.route.addExchange('fanout', {suffix, alternateExchange, autoDelete: false})
    await this.route.bind(exchange, {name: queue, type: 'queue'})
    this.#originExchanges.set(queue, exchange)
  }

  #bindByHeader = (exchange: string, header: string, routes: [value: string, queue: string][]) =>
    awaitAll(routes.map(([value, queue]) => this.#bindWithCounter(exchange, queue, matchHeader(header, value))))

  async #bindWithCounter(exchange: string, queue: string, bindingArguments: JsonObject = {}): Promise<void> {
    const originExchange = this.#originExchanges.get(queue)
    const destinations: BindingDestination[] = [
      originExchange ? {name: originExchange, type: 'exchange'} : {name: queue, type: 'queue'},
      {name: this.#counters.get(queue) as string, type: 'queue'},
    ]
    for (const destination of destinations) await this.route.bind(exchange, destination, '', bindingArguments)
  }

  /**
   * Checks that the queues to which messages were routed are still bound, since their counts are wrong otherwise.
   *
   * @param counts the result of `fetchCounts`
   * @throws ToolError (3) if one was deleted, even if it has been declared again
   */
  async assertOriginsBound(counts: ReadonlyMap<string, number> | undefined): Promise<void> {
    const {vhost, name: source} = this.#source
    await consumeConcurrently([...this.#originExchanges], async ([queue, exchange]) => {
      if (counts?.get(queue) === 0 || (await bindings.listBySource(this.#client, vhost, exchange)).length > 0) return
      throw new ToolError(
        `queue '${queue}' was deleted during the move. The messages that had not been requeued yet are still in '${source}'.`,
        'partial',
      )
    })
  }

  /** Counts and purges the counter queues if the next `size` messages might not fit. No shovel may be running. */
  async reserveCapacity(size: number): Promise<void> {
    if (this.#unpurgedCount > 0 && this.#unpurgedCount + size > counterLength) {
      await consumeConcurrently([...(await this.#fetchLengths())], async ([counter, length]) => {
        await queues.purge(this.#client, this.#source.vhost, counter)
        this.#purgedCounts.set(counter, (this.#purgedCounts.get(counter) ?? 0) + length)
      })
      this.#unpurgedCount = 0
    }
    this.#unpurgedCount += size
  }

  /**
   * Returns the number of messages routed to each queue, including the source. If a counter queue has overflowed, waits
   * for the statistics to refresh.
   *
   * @param total the number of messages moved
   * @returns `undefined` if the counts do not reach the total in time, as when the broker collects no statistics
   */
  async fetchCounts(total: number): Promise<Map<string, number> | undefined> {
    const lengths = await this.#fetchLengths()
    // These are lower bounds, and are exact once they add up to the total.
    const toCountsIfComplete = (statistics: readonly queues.Queue[]) => {
      const publishCounts = new Map(statistics.map((queue) => [queue.name, queue.message_stats?.publish]))
      const counts = [...this.#counters].map(([name, counter]) => {
        const counted = (this.#purgedCounts.get(counter) ?? 0) + (lengths.get(counter) ?? 0)
        return [name, Math.max(counted, publishCounts.get(counter) ?? 0)] as const
      })
      return counts.reduce((sum, [, count]) => sum + count, 0) >= total ? new Map(counts) : undefined
    }
    const counts = toCountsIfComplete([])
    if (counts || !(await hasStatistics(this.#client))) return counts
    const fetchIfComplete = async () => toCountsIfComplete(await this.#fetchCounters(['name', 'message_stats']))
    return poll(fetchIfComplete, {until: isDefined, intervalMs: 250, timeoutMs: statsTimeoutMs})
  }

  /**
   * Fetches the current length of each counter queue that is known to have messages.
   *
   * @throws ToolError (3) if one is down. It then rejects a message that its queue of origin accepts, so the shovel
   *   requeues that message, and moves it again instead of the next one.
   */
  async #fetchLengths(): Promise<Map<string, number>> {
    const counters = await this.#fetchCounters(['name', 'type', 'messages'])
    if (!counters.every(isAvailable))
      throw new ToolError(
        `the move stopped, because the node of its temporary queues is down. The remaining messages are still in '${this.#source.name}', and some of them may also have been requeued, even several times.`,
        'partial',
      )
    const lengths = counters.flatMap((queue) => {
      const length = countOf(queue)
      return length !== 'unknown' && length > 0 ? [[queue.name, length] as const] : []
    })
    return new Map(lengths)
  }

  async #fetchCounters(fields: string[]): Promise<queues.Queue[]> {
    const names = new Set(this.#counters.values())
    const list = (filter = {}) => queues.list(this.#client, this.#source.vhost, fields, filter)
    const listed =
      names.size > maxNamedObjects ? await list() : (await mapConcurrently(names, (name) => list({name}))).flat()
    return listed.filter(({name}) => names.has(name))
  }

  async close(): Promise<void> {
    await this.route.close()
    const remove = (name: string) => ignoreNotFound(queues.remove(this.#client, this.#source.vhost, name, []))
    await awaitAll([...this.#counters.values()].map(remove))
  }
}

const matchHeader = (header: string, value: string): JsonObject => ({'x-match': 'all-with-x', [header]: value})
