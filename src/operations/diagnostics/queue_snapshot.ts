import * as overview from '../../client/api/overview.js'
import {noStatistics} from '../../client/api/statistics.js'
import type {HttpClient} from '../../client/http/client.js'
import {InvalidName} from '../../lib/errors.js'
import {supports} from '../../model/capabilities.js'
import {findDeadLetterRoute} from '../../model/dead_letters.js'
import {countPolls} from '../../model/polling.js'
import {isAvailable, QueueUnavailable} from '../../model/queue_counts.js'
import {addChannelHistories, isStalled, type QueueSnapshot} from '../snapshot/history.js'
import {findDetails, type QueueDetails} from '../snapshot/queue_details.js'
import {createSnapshotLists, type Snapshot, takeBaseSnapshot, takeSnapshot} from '../snapshot/snapshot.js'
import {addHistories} from './activity.js'
import {ClusterView} from './cluster_view.js'
import {noConsumerRule} from './health/backlog.js'

/** For more queues or exchanges than this, listings are cheaper than requests for each. */
const maxRelatedObjects = 20

class NeedsFullSnapshot extends Error {}

/**
 * Takes a snapshot with what `queueRules` need for one queue, including histories. Usually it is partial: it has the
 * queue, its dead-letter route and its clients. docs/internals/performance.md says when the whole virtual host is read instead.
 */
export async function takeQueueSnapshot(client: HttpClient, queue: QueueDetails): Promise<Snapshot> {
  try {
    return await new PartialSnapshotReader(client, queue).read()
  } catch (error) {
    // Only a listing has a queue named `..`, or before 3.13 one that is down.
    if (![NeedsFullSnapshot, InvalidName, QueueUnavailable].some((kind) => error instanceof kind)) throw error
    return addHistories(client, await takeSnapshot(client, queue.vhost), queue.name)
  }
}

class PartialSnapshotReader {
  readonly #hidden: string[] = []
  readonly #list: ReturnType<typeof createSnapshotLists>
  readonly #requestedQueues = new Set<string>()
  /** The exchanges whose bindings have been requested. */
  readonly #requestedSources = new Set([''])
  readonly #client: HttpClient
  readonly #queue: QueueDetails

  constructor(client: HttpClient, queue: QueueDetails) {
    this.#client = client
    this.#queue = queue
    this.#list = createSnapshotLists(client, queue.vhost, this.#hidden)
    this.#requestedQueues.add(queue.name)
  }

  async read(): Promise<Snapshot> {
    const topology = {...(await takeBaseSnapshot(this.#client, this.#queue.vhost, this.#hidden)), isPartial: true}
    this.#addQueue(topology, this.#queue)
    // Iterating over an array also visits the elements added during the iteration.
    for (const queue of topology.queues) await this.#addDeadLetterRoute(topology, queue)
    const snapshot = await addHistories(this.#client, topology, this.#queue.name)
    await this.#addClients(snapshot)
    // A backlog is only a warning in a dead-letter queue, and any other queue may make it one.
    const findings = noConsumerRule.find(new ClusterView(snapshot, snapshot.queues.slice(0, 1)))
    if (findings.some(({severity}) => severity === 'error') && !(await overview.hasManyQueues(this.#client)))
      throw new NeedsFullSnapshot()
    return {...snapshot, hidden: [...new Set(this.#hidden)].sort()}
  }

  #addQueue(snapshot: Snapshot, {bindings, consumer_details: consumers = [], ...queue}: QueueDetails): void {
    const {vhost, name} = queue
    const hasKnownConsumers = isAvailable(queue) && !snapshot.lacksStatistics
    // The broker collects the count and the consumers on separate timers.
    snapshot.queues.push(hasKnownConsumers ? {...queue, consumers: queue.consumers || consumers.length} : queue)
    snapshot.consumers = snapshot.consumers.concat(consumers.map((consumer) => ({...consumer, queue: {vhost, name}})))
    const newBindings = bindings.filter(({source}) => !this.#requestedSources.has(source))
    snapshot.bindings = snapshot.bindings.concat(newBindings.map((binding) => ({...binding, vhost})))
  }

  async #addQueues(snapshot: Snapshot, names: readonly string[]): Promise<void> {
    const requests = markRequested(this.#requestedQueues, names).map((name) =>
      findDetails(this.#client, this.#queue.vhost, name),
    )
    for (const queue of await Promise.all(requests)) if (queue) this.#addQueue(snapshot, queue)
  }

  async #addDeadLetterRoute(snapshot: Snapshot, queue: QueueSnapshot): Promise<void> {
    const retention = new ClusterView(snapshot).retention(queue)
    const exchange = retention.get('dead-letter-exchange')?.toString()
    if (exchange === undefined) return
    const {version, nodes} = snapshot
    const areAllNodesRunning = nodes.length > 0 && nodes.every(({running}) => running)
    if (!supports(version, 'bindingsOfDownQueues') && !areAllNodesRunning) throw new NeedsFullSnapshot()
    if (snapshot.exchanges.length === 0) snapshot.exchanges = await this.#list.exchanges(noStatistics)
    await this.#addBindings(snapshot, exchange)
    const route = findDeadLetterRoute({name: queue.name, retention}, new ClusterView(snapshot).routing(queue.vhost))
    await this.#addQueues(snapshot, route?.queues ?? [])
  }

  /** Adds the bindings of an exchange, and of the exchanges that it leads to. */
  async #addBindings(snapshot: Snapshot, exchange: string): Promise<void> {
    const {vhost} = this.#queue
    const reachable = new ClusterView(snapshot).routing(vhost).findReachableExchanges(exchange)
    const names = markRequested(this.#requestedSources, reachable)
    if (names.length === 0) return
    const bindings = await this.#list.bindings(names.map((name) => ({vhost, name})))
    const isNew = ({source}: {source: string}) => names.includes(source)
    snapshot.bindings = [...snapshot.bindings.filter((binding) => !isNew(binding)), ...bindings.filter(isNew)]
    await this.#addBindings(snapshot, exchange)
  }

  async #addClients(snapshot: Snapshot): Promise<void> {
    if (!snapshot.queues.some((queue) => queue.consumers || countPolls(queue) > 0)) return
    const [channels, connections] = await Promise.all([this.#list.channels(), this.#list.connections()])
    const consuming = new Set(this.#queue.consumer_details?.map(({channel_details: {name}}) => name))
    const stalled = channels.filter((channel) => consuming.has(channel.name) && isStalled(channel))
    const stalledNames = new Set(stalled.map(({name}) => name))
    const others = channels.filter(({name}) => !stalledNames.has(name))
    snapshot.connections = connections
    snapshot.channels = [...(await addChannelHistories(this.#client, stalled)), ...others]
    if (stalled.length === 0) return
    // A stuck channel is judged by all the queues that it consumes from.
    const consumers = await this.#list.consumers()
    const stalledConsumers = consumers.filter(({channel_details: {name}}) => stalledNames.has(name))
    if (!this.#queue.messages_ready)
      await this.#addQueues(
        snapshot,
        stalledConsumers.map(({queue}) => queue.name),
      )
    snapshot.consumers = consumers
  }
}

/** Adds names to a set, and returns those that were new. */
function markRequested(requested: Set<string>, names: readonly string[]): string[] {
  const newNames = [...new Set(names)].filter((name) => !requested.has(name))
  for (const name of newNames) requested.add(name)
  // Each set starts with one name.
  if (requested.size - 1 > maxRelatedObjects) throw new NeedsFullSnapshot()
  return newNames
}
