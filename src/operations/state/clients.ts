import type {Channel} from '../../client/api/channels.ts'
import * as channels from '../../client/api/channels.ts'
import {
  type Connection,
  clientNameFields,
  getClientName,
  isAmqp10Client,
  listAllProtocols,
} from '../../client/api/connections/index.ts'
import {listConsumedQueues} from '../../client/api/connections/sessions.ts'
import * as consumers from '../../client/api/consumers.ts'
import {isTemporaryUser} from '../../client/api/permissions/marker.ts'
import * as queues from '../../client/api/queues/index.ts'
import {getStatistics} from '../../client/api/queues/statistics.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {groupBy} from '../../lib/collections.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import type {ClientApplication} from '../../model/application.ts'
import {supports} from '../../model/capabilities.ts'
import {countPolls, findPollingChannels, pollFields} from '../../model/polling.ts'
import {migrationPrefix} from '../temporary.ts'
import type {ResourceRef} from './counts.ts'

/** A client that consumes from a queue, or may poll it or publish to it. */
export interface QueueClient {
  user: string
  /** The connection name, such as `10.0.0.5:50123 -> 10.0.0.1:5672`. */
  connection: string
  /** The properties of the client's consumer. Absent for a client that only polls or publishes. */
  consumer?: {exclusive: boolean}
}

/** Shovels and federation links that connect inside the broker without credentials have no user. rmqctl is no application either. */
const isRealUser = (user: string) => user !== 'none' && user !== '' && !isTemporaryUser(user)

/** The connection fields that identify a client application: its name, library, user and host. */
export const applicationFields = [
  'name',
  'user',
  ...clientNameFields,
  ...['product', 'version', 'product_version'].map((name) => `client_properties.${name}`),
  'peer_host',
] as const

/** Lists the connections of all protocols, with `applicationFields`: `GET /api[/vhosts/{vhost}]/connections`. */
export const listConnections = (client: HttpClient, vhost?: string): Promise<Connection[]> =>
  listAllProtocols(client, ['type', 'protocol', 'vhost', ...applicationFields], vhost)

/** Groups connections by client-provided name, client library, user and host. */
export function groupByApplication(connections: readonly Connection[]): ClientApplication[] {
  const applications = new Map<string, ClientApplication>()
  for (const connection of connections) {
    const {product = '', ...properties} = connection.client_properties ?? {}
    // py-amqp reports its version as `product_version`.
    const {version = properties.product_version ?? ''} = properties
    const application = {
      name: getClientName(connection),
      product: [product, version].filter((text) => text !== '').join(' '),
      user: isRealUser(connection.user) ? connection.user : '',
      host: connection.peer_host ?? '',
    }
    const key = JSON.stringify(application)
    applications.getOrInsertComputed(key, () => ({...application, connections: []})).connections.push(connection.name)
  }
  return [...applications.values()]
}

/** Groups connections into client applications, omitting those inside the broker and those of rmqctl's migration shovels. */
export function listExternalApplications(connections: readonly Connection[]): ClientApplication[] {
  // The type `direct` would also match some MQTT, STOMP and AMQP 1.0 connections.
  const external = connections.filter(({protocol}) => !protocol?.startsWith('Direct'))
  return groupByApplication(external).filter(({name}) => !name.startsWith(`Shovel ${migrationPrefix}`))
}

/**
 * Returns the names of the connections that use global QoS (a per-channel prefetch limit), which quorum queues reject
 * before 4.3. From 4.0 on the API does not report it, so the result is a guess: all connections of py-amqp, with which
 * Celery sets it, but oslo.messaging does not.
 */
export const listWithGlobalPrefetch = (
  version: string,
  connections: readonly Connection[],
  allChannels: readonly Channel[],
): string[] =>
  !supports(version, 'globalPrefetchReport')
    ? connections.flatMap(({name, client_properties: details}) => (details?.product === 'py-amqp' ? [name] : []))
    : allChannels.flatMap(({name, global_prefetch_count: limit, connection_details: details}) =>
        limit ? [details?.name ?? name] : [],
      )

/** Omits the consumers of streams, and those without a user. */
async function listConsumersByQueue(client: HttpClient, vhost: string): Promise<Map<string, QueueClient[]>> {
  const clientsByQueue = new Map<string, QueueClient[]>()
  const fields = ['queue.name', 'channel_details', 'exclusive']
  const listed = await consumers.list(client, vhost, fields)
  for (const {queue, channel_details, exclusive} of await withAmqp10Owners(client, vhost, listed)) {
    const {user = '', name, connection_name: connection = name} = channel_details
    if (!isRealUser(user)) continue
    clientsByQueue.getOrInsertComputed(queue.name, () => []).push({user, connection, consumer: {exclusive}})
  }
  return clientsByQueue
}

/**
 * Adds the user and the connection to AMQP 1.0 consumers, whose `channel_details` are empty (4.0 to 4.3.6):
 * `GET /api/vhosts/{vhost}/connections` and the sessions of each AMQP 1.0 connection, if there is such a consumer.
 */
export async function withAmqp10Owners(client: HttpClient, vhost: string, listed: consumers.Consumer[]) {
  const hasOwner = ({channel_details: {name}}: consumers.Consumer) => name !== undefined
  if (listed.every(hasOwner)) return listed
  const connections = (await listAllProtocols(client, ['name', 'user', 'protocol'], vhost)).filter(isAmqp10Client)
  const links = await mapConcurrently(connections, async ({name, user}) =>
    (await listConsumedQueues(client, name)).map((queue) => ({queue, owner: {name: '', user, connection_name: name}})),
  )
  const linksByQueue = groupBy(links.flat(), ({queue}) => queue)
  return listed.map((consumer) => {
    const link = hasOwner(consumer) ? undefined : linksByQueue.get(consumer.queue.name)?.pop()
    return link ? {...consumer, channel_details: link.owner} : consumer
  })
}

/**
 * Lists the clients that consume from or may poll each queue, by queue name: `GET /api/consumers/{vhost}`,
 * `GET /api/vhosts/{vhost}/channels`, and `GET /api/queues/{vhost}` if a channel polls.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listReceiversByQueue(client: HttpClient, vhost: string): Promise<Map<string, QueueClient[]>> {
  const [receivers, allChannels] = await Promise.all([
    listConsumersByQueue(client, vhost),
    channels.list(client, [...channelFields, ...pollFields], vhost),
  ])
  const pollingChannels = allChannels.filter((channel) => countPolls(channel) > 0 && isRealUser(channel.user))
  if (pollingChannels.length === 0) return receivers
  for (const queue of await queues.list(client, vhost, ['name', ...pollFields])) {
    const pollers = findPollingChannels({...queue, vhost}, pollingChannels).map(toQueueClient)
    if (pollers.length > 0) receivers.set(queue.name, [...(receivers.get(queue.name) ?? []), ...pollers])
  }
  return receivers
}

const channelFields = ['vhost', 'name', 'user', 'connection_details.name']

const toQueueClient = ({user, name, connection_details: connection}: Channel): QueueClient => ({
  user,
  connection: connection?.name ?? name,
})

/**
 * Lists the clients that may be publishing to any exchange of a virtual host: `GET /api/vhosts/{vhost}/channels`.
 *
 * @param isCounted whether the broker collects message rates. If not, every client is returned.
 */
export async function listPublishers(client: HttpClient, vhost: string, isCounted: boolean): Promise<QueueClient[]> {
  return (await channels.list(client, [...channelFields, 'message_stats.publish'], vhost))
    .filter((channel) => isRealUser(channel.user))
    .filter((channel) => !isCounted || channel.message_stats?.publish)
    .map(toQueueClient)
}

/**
 * Returns the name of the connection that owns an exclusive queue: `GET /api/queues/{vhost}/{name}`. It is `undefined` if
 * that connection has closed, or is not in the statistics yet. Only the queue's own node reports the owner; the others
 * reveal it only if it consumes.
 */
export async function findOwnerConnection(client: HttpClient, queue: ResourceRef): Promise<string | undefined> {
  type Details = {owner_pid_details?: {name?: string}; consumer_details?: consumers.Consumer[]}
  const details = await ignoreNotFound(
    getStatistics<Details>(client, queue, {columns: 'owner_pid_details,consumer_details'}),
  )
  return details?.owner_pid_details?.name ?? details?.consumer_details?.[0]?.channel_details.connection_name
}
