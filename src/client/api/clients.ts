import {groupBy} from '../../lib/text.js'
import type {HttpClient} from '../http/client.js'
import type {Channel} from './channels.js'
import * as channels from './channels.js'
import type {Connection} from './connections.js'
import * as consumers from './consumers.js'
import * as exchanges from './exchanges.js'
import {isAtLeast} from './versions.js'

/** Somebody who uses a queue, as far as the API tells. */
export interface Client {
  user: string
  /** The name of its connection, such as `10.0.0.5:50123 -> 10.0.0.1:5672`. */
  connection: string
}

/** An application with all its connections from one host. Texts that it does not send are empty. */
export interface Application {
  /** What its developers call it. */
  name: string
  /** Its client library with the version, such as `pika 1.3.2`. */
  product: string
  user: string
  host: string
  /** The names of its connections. */
  connections: string[]
}

/** Shovels and federation links of the broker have no user. */
const isUser = (user: string) => user !== 'none' && user !== ''

/** What `listApplications` needs to know of connections. */
export const clientMembers = [
  'name',
  'user',
  'user_provided_name',
  'client_properties',
  'container_id',
  'peer_host',
] as const

/** Lists the connections of all protocols, with what `listApplications` needs. */
export const listConnections = (client: HttpClient): Promise<Connection[]> =>
  client.list<Connection>(
    '/connections',
    {columns: ['type', 'protocol', 'vhost', ...clientMembers].join()},
    {name: 'string'},
  )

/** Finds out whose connections these are. */
export function listApplications(connections: readonly Connection[]): Application[] {
  const found = new Map<string, Application>()
  for (const connection of connections) {
    const {product = '', connection_name: name = '', ...own} = connection.client_properties ?? {}
    // py-amqp has a name of its own for the version.
    const {version = own.product_version ?? ''} = own
    const application = {
      // Clients of MQTT and AMQP 1.0 have other names for it.
      name: String(connection.user_provided_name || name || own.client_id || connection.container_id || ''),
      product: [product, version].filter((text) => text !== '').join(' '),
      user: isUser(connection.user) ? connection.user : '',
      host: connection.peer_host ?? '',
    }
    const key = JSON.stringify(application)
    const known = found.get(key) ?? {...application, connections: []}
    known.connections.push(connection.name)
    found.set(key, known)
  }
  return [...found.values()]
}

/**
 * Lists the connections on which one prefetch limit holds for a whole channel, by their names. Quorum queues refuse that before
 * 4.3. From 4.0 on the broker does not tell who sets it. py-amqp does, so Celery does too.
 */
export const listWithGlobalPrefetch = (
  release: string,
  connections: readonly Connection[],
  all: readonly Channel[],
): string[] =>
  isAtLeast(release, '4.0')
    ? connections.flatMap(({name, client_properties: own}) => (own?.product === 'py-amqp' ? [name] : []))
    : all.flatMap(({global_prefetch_count: limit, connection_details: own}) => (limit && own ? [own.name] : []))

/** The clients that consume from queues, by the names of the queues. */
export async function listConsuming(client: HttpClient, vhost: string): Promise<Map<string, Client[]>> {
  const all = await consumers.list(client, vhost, ['queue.name', 'channel_details'])
  const found = all.flatMap(({queue, channel_details: {user = '', name, connection_name: connection = name}}) =>
    isUser(user) ? [{queue: queue.name, client: {user, connection}}] : [],
  )
  return new Map([...groupBy(found, ({queue}) => queue)].map(([queue, own]) => [queue, own.map(({client}) => client)]))
}

/**
 * The clients that may publish straight to any queue of a virtual host, over the default exchange. The API does not tell to
 * which one. None if nobody has used that exchange.
 */
export async function listPublishingDirectly(client: HttpClient, vhost: string): Promise<Client[]> {
  const {message_stats: stats} = (await exchanges.find(client, vhost, '')) ?? {}
  if (!stats?.publish_in) return []
  const members = ['vhost', 'name', 'user', 'connection_details.name', 'message_stats.publish']
  return (await channels.list(client, members))
    .filter((channel) => channel.vhost === vhost && channel.message_stats?.publish && isUser(channel.user))
    .map(({user, name, connection_details: connection}) => ({user, connection: connection?.name ?? name}))
}
