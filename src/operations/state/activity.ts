import * as channels from '../../client/api/channels.ts'
import {type Connection, list as listAmqpConnections} from '../../client/api/connections/index.ts'
import * as consumers from '../../client/api/consumers.ts'
import {listNamedVhosts} from '../../client/api/lookup.ts'
import * as environment from '../../client/api/nodes/environment.ts'
import * as session from '../../client/api/session/index.ts'
import {statisticsDelayMs} from '../../client/data_sources.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {groupBy} from '../../lib/collections.ts'
import {ignoreError, StatisticsDisabled} from '../../lib/errors.ts'
import {poll} from '../../lib/poll.ts'
import {type DeclarationRules, type QueueActivity, resolveDefaultType} from '../../model/behaviour/clients.ts'
import {supports} from '../../model/capabilities.ts'
import {countOf} from '../../model/queue_counts.ts'
import type {QueueRecord, VhostState} from '../../model/vhost_state.ts'
import * as clients from './clients.ts'
import {findPublishers} from './publishers.ts'

/** These types choose a queue by a hash and by the order of the bindings, which the API does not report. */
const hashExchangeTypes = ['x-consistent-hash', 'x-modulus-hash']

/** How clients use and declare the queues of a virtual host, which decides whether replacing a queue breaks them. */
export interface ClientFacts {
  /**
   * By queue name. `users` consume from the queue or may poll it. `consumerCount` omits consumers without a known user,
   * such as shovels.
   */
  activities: ReadonlyMap<string, QueueActivity & {users: string[]; consumerCount: number}>
  /** Assumes that the virtual host keeps its default queue type; otherwise apply `withDefaultType`. */
  declarations: DeclarationRules
}

/**
 * Fetches how clients use and declare each queue: `GET /api/consumers/{vhost}`, `/api/vhosts/{vhost}` and its
 * `connections` and `channels`. New clients appear within five seconds, which it may wait for before RabbitMQ 4.0.
 *
 * @param state the virtual host, loaded with all queues, exchanges and bindings
 * @throws StatisticsDisabled (69)
 */
export async function fetchClientFacts(client: HttpClient, state: VhostState): Promise<ClientFacts> {
  const {vhost, rules} = state.facts
  if (supports(rules.version, 'globalPrefetchReport')) await awaitNewConsumers(client, state)
  const [receivers, connections, liveChannels, declarationSettings] = await Promise.all([
    clients.listReceiversByQueue(client, vhost),
    clients.listConnections(client, vhost),
    channels.list(client, ['name', 'connection_details.name', 'global_prefetch_count'], vhost),
    fetchDeclarationSettings(client, state),
  ])
  const hashBindings = state.topology.bindings.filter(
    ({source, destination_type: type}) =>
      type === 'queue' && hashExchangeTypes.includes(state.routing.findExchange(source)?.type ?? ''),
  )
  const connectionsByName = new Map(connections.map((connection) => [connection.name, connection]))
  // Without the monitoring tag, the connections of other users are known only from their consumers.
  if (!session.canMonitor(await session.whoami(client)))
    for (const {connection: name, user} of [...receivers.values()].flat())
      connectionsByName.getOrInsert(name, {name, user, vhost, node: ''})
  const globalQosConnections = new Set(clients.listWithGlobalPrefetch(rules.version, connections, liveChannels))
  const hashBindingsByQueue = groupBy(hashBindings, ({destination}) => destination)
  const celeryQueues = findCeleryQueues(state)

  const toActivity = (queue: QueueRecord) => {
    const listApplications = (isSelected: (receiver: clients.QueueClient) => boolean) => {
      const names = new Set(
        receivers
          .get(queue.name)
          ?.filter(isSelected)
          .map(({connection}) => connection),
      )
      return clients.groupByApplication([...names].flatMap((name) => connectionsByName.get(name) ?? []))
    }
    return {
      messages: countOf(queue),
      users: receivers.get(queue.name)?.map(({user}) => user) ?? [],
      consumerCount: receivers.get(queue.name)?.filter(({consumer}) => consumer).length ?? 0,
      clients: listApplications(() => true),
      globalQosClients: listApplications(
        ({consumer, connection}) => !!consumer && globalQosConnections.has(connection),
      ),
      exclusiveClients: listApplications(({consumer}) => consumer?.exclusive === true),
      pollingClients: listApplications(({consumer}) => !consumer),
      isCeleryQueue: celeryQueues.has(queue.name),
      hashExchanges: [...new Set(hashBindingsByQueue.get(queue.name)?.map(({source}) => source))],
    }
  }
  const activities = new Map(state.queues.map((queue) => [queue.name, toActivity(queue)]))
  return {
    activities,
    declarations: {...declarationSettings, vhostClients: listDeclaringClients([...connectionsByName.values()])},
  }
}

/**
 * Waits until the statistics have the global QoS of new consumers. A channel reports it up to five seconds after its
 * consumer is listed, together with its `consumer_count`.
 */
async function awaitNewConsumers(client: HttpClient, {facts: {vhost}, queues}: VhostState): Promise<void> {
  const queueNames = new Set(queues.filter(({type}) => type !== 'stream').map(({name}) => name))
  const listConsumingChannels = async () => {
    const listed = await consumers.listWithStreams(client, vhost, ['queue.name', 'channel_details'])
    return new Set(listed.filter(({queue}) => queueNames.has(queue.name)).map(({channel_details: {name}}) => name))
  }
  // Unless its user is blocked for another reason, a consumer that is not listed yet keeps its queue from being deleted.
  const mayBlock =
    (await listConsumingChannels()).size > 0 || (await findPublishers(client, {vhost, name: ''})).isActive
  if (!mayBlock) return
  await listAmqpConnections(client, ['name', 'vhost', 'connected_at'], vhost)
  const consuming = await listConsumingChannels()
  const isReported = async () =>
    (await channels.list(client, ['name', 'consumer_count'], vhost)).every(
      ({name, consumer_count: count}) => count !== 0 || !consuming.has(name),
    )
  await client.waitFor('the statistics of new consumers', () =>
    poll(isReported, {until: Boolean, intervalMs: 500, timeoutMs: statisticsDelayMs}),
  )
}

/** The exchanges of Celery's default queue, events and remote control. They outlast its workers. */
const celeryExchanges = ['celery', 'celeryev', 'celery.pidbox']

/** Celery binds a task queue to the exchange `celery`, or to an exchange and a routing key named like the queue. */
export function findCeleryQueues({routing, topology}: VhostState): Set<string> {
  if (!celeryExchanges.some((name) => routing.findExchange(name))) return new Set()
  const taskBindings = topology.bindings.filter(
    ({source, destination, routing_key: key}) => source === 'celery' || (source === destination && key === destination),
  )
  return new Set(taskBindings.map(({destination}) => destination))
}

/** Fetches what decides whether redeclarations succeed. `vhostClients` is `'unknown'` without statistics. */
export async function fetchDeclarationRules(client: HttpClient, state: VhostState): Promise<DeclarationRules> {
  const [settings, connections] = await Promise.all([
    fetchDeclarationSettings(client, state),
    clients.listConnections(client, state.facts.vhost).catch(ignoreError(StatisticsDisabled)),
  ])
  return {...settings, vhostClients: connections ? listDeclaringClients(connections) : 'unknown'}
}

/** MQTT and stream protocol clients cannot declare arbitrary queues. */
const listDeclaringClients = (connections: readonly Connection[]) =>
  clients.listExternalApplications(connections.filter(({protocol = ''}) => !/mqtt|stream/i.test(protocol)))

async function fetchDeclarationSettings(client: HttpClient, {facts: {vhost, rules}}: VhostState) {
  const [liveVhosts, hasRelaxedChecks] = await Promise.all([
    listNamedVhosts(client, [vhost], ['default_queue_type', 'metadata']),
    fetchHasRelaxedChecks(client),
  ])
  const stored = liveVhosts.find(({name}) => name === vhost)
  const storedType = stored?.metadata?.default_queue_type ?? stored?.default_queue_type
  const type = resolveDefaultType(storedType, rules.version)
  return {defaultType: {before: type, after: type}, hasRelaxedChecks}
}

/**
 * Whether `quorum_relaxed_checks_on_redeclaration` is on, so that a client may redeclare an existing quorum queue as classic
 * without an error: `GET /api/config/effective`. False if the setting cannot be read.
 */
export async function fetchHasRelaxedChecks(client: HttpClient): Promise<boolean> {
  return (await environment.findSetting(client, 'quorum_relaxed_checks_on_redeclaration')) === true
}
