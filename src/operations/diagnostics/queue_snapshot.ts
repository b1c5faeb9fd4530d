import * as overview from '../../client/api/overview.ts'
import {maxNamedObjects} from '../../client/api/queues/single.ts'
import {noStatistics} from '../../client/api/statistics.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {InvalidName} from '../../lib/errors.ts'
import {prefetch} from '../../lib/parallel.ts'
import {supports} from '../../model/capabilities.ts'
import {findDeadLetterRoute} from '../../model/dead_letters.ts'
import {countPolls} from '../../model/polling.ts'
import {isAvailable, QueueUnavailable} from '../../model/queue_counts.ts'
import {addChannelHistories, isStalled, type QueueSnapshot} from '../snapshot/history.ts'
import {findDetails, type QueueDetails} from '../snapshot/queue_details.ts'
import {
  addObjects,
  assertNotDeleted,
  createSnapshotLists,
  type Snapshot,
  takeNodeSnapshot,
} from '../snapshot/snapshot.ts'
import {addActivity} from './activity.ts'
import {ClusterView} from './cluster_view.ts'
import {noConsumerRule} from './health/backlog.ts'

class NeedsFullSnapshot extends Error {}

/**
 * Reads the data for diagnosing one queue: usually only the queue, its dead-letter route and its clients, but the whole
 * virtual host if that is insufficient or impractical. Returns `undefined` if the queue does not exist.
 *
 * @throws the errors of `findDetails`
 */
export async function takeQueueSnapshot(
  client: HttpClient,
  vhost: string,
  name: string,
): Promise<{details: QueueDetails; snapshot: Snapshot} | undefined> {
  await client.awaitStatistics()
  const pendingBase = prefetch(takeBaseSnapshot(client, vhost))
  const details = await findDetails(client, vhost, name)
  if (!details) return undefined
  const prefetched = await pendingBase
  // The virtual host may have been created after the requests for its policies.
  const lacksPolicies = prefetched.hidden.some((list) => list.endsWith('policies'))
  const base = lacksPolicies ? await takeBaseSnapshot(client, vhost) : prefetched
  try {
    return {details, snapshot: await takePartialSnapshot(client, base, details)}
  } catch (error) {
    // Only a listing has a queue named `..`, or before 3.13 one that is down.
    if (![NeedsFullSnapshot, InvalidName, QueueUnavailable].some((kind) => error instanceof kind)) throw error
    const snapshot = await addActivity(client, await addObjects(client, base, vhost), name)
    return {details, snapshot: {...snapshot, hidden: [...new Set(snapshot.hidden)]}}
  }
}

async function takeBaseSnapshot(client: HttpClient, vhost: string): Promise<Snapshot> {
  const hidden: string[] = []
  const list = createSnapshotLists(client, vhost, hidden)
  const nodeSnapshot = prefetch(takeNodeSnapshot(client))
  const [policies, operatorPolicies, base] = await Promise.all([list.policies(), list.operatorPolicies(), nodeSnapshot])
  return {...base, policies, operatorPolicies, hidden: [...base.hidden, ...hidden]}
}

async function takePartialSnapshot(client: HttpClient, base: Snapshot, subject: QueueDetails): Promise<Snapshot> {
  const {vhost} = subject
  const hidden = [...base.hidden]
  const list = createSnapshotLists(client, vhost, hidden)
  const requestedQueues = new Set([subject.name])
  /** The exchanges whose bindings have been requested. */
  const requestedSources = new Set([''])
  let snapshot: Snapshot = {...base, queues: [], isPartial: true}
  const listClients = () => Promise.all([list.channels(), list.connections()])
  const prefetchedClients = subject.consumer_details?.length ? prefetch(listClients()) : undefined

  function addQueue({bindings, consumer_details: consumers = [], ...queue}: QueueDetails): void {
    const {name} = queue
    const hasKnownConsumers = isAvailable(queue) && !snapshot.lacksStatistics
    // The broker collects the count and the consumers on separate timers.
    snapshot.queues.push(hasKnownConsumers ? {...queue, consumers: queue.consumers || consumers.length} : queue)
    snapshot.consumers = snapshot.consumers.concat(consumers.map((consumer) => ({...consumer, queue: {vhost, name}})))
    const newBindings = bindings.filter(({source}) => !requestedSources.has(source))
    snapshot.bindings = snapshot.bindings.concat(newBindings.map((binding) => ({...binding, vhost})))
  }

  async function addQueues(names: readonly string[]): Promise<void> {
    const requests = markRequested(requestedQueues, names).map((name) => findDetails(client, vhost, name))
    for (const queue of await Promise.all(requests)) if (queue) addQueue(queue)
  }

  async function addDeadLetterRoute(queue: QueueSnapshot): Promise<void> {
    const retention = new ClusterView(snapshot).retention(queue)
    const exchange = retention.deadLetterExchange
    if (exchange === undefined) return
    const {version, nodes} = snapshot
    const areAllNodesRunning = nodes.length > 0 && nodes.every(({running}) => running)
    if (!supports(version, 'bindingsOfDownQueues') && !areAllNodesRunning) throw new NeedsFullSnapshot()
    if (snapshot.exchanges.length === 0) {
      const [exchanges] = await Promise.all([list.exchanges(noStatistics), addBindingsFrom([exchange])])
      snapshot.exchanges = exchanges
    }
    await addBindings(exchange)
    const route = findDeadLetterRoute({name: queue.name, retention}, new ClusterView(snapshot).state(vhost).routing)
    await addQueues(route?.queues ?? [])
    if (retention.isDelayQueue) await addQueues(route?.ccQueues ?? [])
  }

  /** Adds the bindings of an exchange, and of the exchanges that it leads to. */
  async function addBindings(exchange: string): Promise<void> {
    const reachable = new ClusterView(snapshot).state(vhost).routing.findReachableExchanges(exchange)
    if (reachable.every((name) => requestedSources.has(name))) return
    await addBindingsFrom(reachable)
    await addBindings(exchange)
  }

  async function addBindingsFrom(sources: readonly string[]): Promise<void> {
    const names = markRequested(requestedSources, sources)
    if (names.length === 0) return
    const bindings = await list.bindings(names.map((name) => ({vhost, name})))
    const isNew = ({source}: {source: string}) => names.includes(source)
    snapshot.bindings = [...snapshot.bindings.filter((binding) => !isNew(binding)), ...bindings.filter(isNew)]
  }

  async function addClients(): Promise<void> {
    if (!subject.owner && !snapshot.queues.some((queue) => queue.consumers || countPolls(queue) > 0)) return
    const [channels, connections] = await (prefetchedClients ?? listClients())
    const consuming = new Set(subject.consumer_details?.map(({channel_details: {name}}) => name))
    const stalled = channels.filter((channel) => consuming.has(channel.name) && isStalled(channel))
    const stalledNames = new Set(stalled.map(({name}) => name))
    const others = channels.filter(({name}) => !stalledNames.has(name))
    snapshot.connections = connections
    snapshot.channels = [...(await addChannelHistories(client, stalled)), ...others]
    if (stalled.length === 0) return
    // A stuck channel is judged by all the queues that it consumes from.
    const consumers = await list.consumers()
    const stalledConsumers = consumers.filter(({channel_details: {name}}) => stalledNames.has(name))
    if (!subject.messages_ready) await addQueues(stalledConsumers.map(({queue}) => queue.name))
    snapshot.consumers = consumers
  }

  addQueue(subject)
  // Iterating over an array also visits the elements added during the iteration.
  for (const queue of snapshot.queues) await addDeadLetterRoute(queue)
  snapshot = await addActivity(client, snapshot, subject.name)
  await addClients()
  await assertNotDeleted(client, vhost, hidden)
  // A backlog is expected in a dead-letter queue, and only a full snapshot shows whether this queue is one.
  const findings = noConsumerRule.find(new ClusterView(snapshot, snapshot.queues.slice(0, 1)))
  if (findings.length > 0 && !(await overview.hasManyQueues(client))) throw new NeedsFullSnapshot()
  return {...snapshot, hidden: [...new Set(hidden)].sort()}
}

function markRequested(requested: Set<string>, names: readonly string[]): string[] {
  const newNames = [...new Set(names)].filter((name) => !requested.has(name))
  for (const name of newNames) requested.add(name)
  // Each set starts with one name.
  if (requested.size - 1 > maxNamedObjects) throw new NeedsFullSnapshot()
  return newNames
}
