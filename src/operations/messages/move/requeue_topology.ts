import {ignoreNotFound} from '../../../client/api/broker_errors.js'
import {countOf} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import {hasStatistics} from '../../../client/api/statistics.js'
import {clusterSupports} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {awaitAll} from '../../../lib/parallel.js'
import {isDefined, poll} from '../../../lib/poll.js'
import type {ResourceRef} from './counts.js'
import type {DeadLetterOrigins} from './origins.js'
import {TemporaryRoute} from './route.js'

/** The TTL of a counter queue, after which the broker deletes it if rmqctl has not. */
const counterExpiryMs = 3_600_000

/** How long to wait for statistics, which refresh every 5 seconds. */
const statsTimeoutMs = 15_000

/** The values of the `x-last-death-reason` header. */
const deathReasons = ['rejected', 'expired', 'maxlen', 'delivery_limit']

/**
 * Temporary exchanges that route dead letters back to the queues that they came from. From 3.13 on, a header names the
 * queue that last dead-lettered a message; older messages name only the first such queue. Messages that match no queue
 * return to the source.
 *
 * Each queue is paired with a length-limited counter queue, whose length gives small counts and whose statistics give
 * large ones. Statistics alone are not enough, because they sometimes miss a short-lived shovel.
 */
export class RequeueTopology {
  readonly route: TemporaryRoute
  readonly #counters: ReadonlyMap<string, string>

  private constructor(
    private readonly client: HttpClient,
    private readonly source: ResourceRef,
    origins: DeadLetterOrigins,
  ) {
    this.route = new TemporaryRoute(client, source, source.vhost)
    const names = [source.name, ...origins.queues.map(({name}) => name)]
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
    const {route, source} = this
    await awaitAll([...this.#counters.values()].map((name) => this.#declareCounter(name)))
    const fallbackExchange = await route.addExchange('fanout', {suffix: 'rest'})
    await this.#bindWithCounter(fallbackExchange, source.name)
    const firstDeathExchange = await route.addExchange('headers', {
      alternateExchange: fallbackExchange,
      ...(hasLastDeathHeaders && {suffix: 'first'}),
    })
    await this.#bindByHeader(firstDeathExchange, 'x-first-death-queue', [...byFirstDeathQueue])
    if (!hasLastDeathHeaders) return
    const lastDeathExchange = await route.addExchange('headers', {alternateExchange: fallbackExchange, suffix: 'last'})
    const byLastDeathQueue = origins.map(({name}): [string, string] => [name, name])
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
      'x-max-length': 1000,
      'x-max-length-bytes': 10_000_000,
      'x-overflow': 'drop-head',
      'x-dead-letter-exchange': `${name}-nowhere`,
    }
    await queues.declare(this.client, this.source.vhost, name, {durable: true, auto_delete: false, arguments: args})
  }

  #bindByHeader = (exchange: string, header: string, routes: [value: string, queue: string][]) =>
    awaitAll(routes.map(([value, queue]) => this.#bindWithCounter(exchange, queue, matchHeader(header, value))))

  async #bindWithCounter(exchange: string, queue: string, bindingArguments: JsonObject = {}): Promise<void> {
    for (const name of [queue, this.#counters.get(queue) as string])
      await this.route.bind(exchange, {name, type: 'queue'}, '', bindingArguments)
  }

  /**
   * Returns the number of messages routed to each queue, including the source. Waits for the statistics to refresh.
   *
   * @param total the number of messages moved
   * @returns `undefined` if the counts do not reach the total in time, as when the broker collects no statistics
   */
  async fetchCounts(total: number): Promise<Map<string, number> | undefined> {
    const statisticsFields = (await hasStatistics(this.client)) ? ['message_stats'] : []
    const fetchIfComplete = async () => {
      const stats = await queues.list(this.client, this.source.vhost, ['name', 'messages', ...statisticsFields])
      // These are lower bounds, and are exact once they add up to the total.
      const receivedCounts = new Map(stats.map((queue) => [queue.name, minReceivedCount(queue)]))
      const counts = [...this.#counters].map(([name, counter]) => [name, receivedCounts.get(counter) ?? 0] as const)
      return counts.reduce((sum, [, count]) => sum + count, 0) >= total ? new Map(counts) : undefined
    }
    return poll(fetchIfComplete, {until: isDefined, intervalMs: 250, timeoutMs: statsTimeoutMs})
  }

  async close(): Promise<void> {
    await this.route.close()
    const remove = (name: string) => ignoreNotFound(queues.remove(this.client, this.source.vhost, name, []))
    await awaitAll([...this.#counters.values()].map(remove))
  }
}

function minReceivedCount(counter: queues.Queue): number {
  const length = countOf(counter)
  return Math.max(length === 'unknown' ? 0 : length, counter.message_stats?.publish ?? 0)
}

const matchHeader = (header: string, value: string): JsonObject => ({'x-match': 'all-with-x', [header]: value})
