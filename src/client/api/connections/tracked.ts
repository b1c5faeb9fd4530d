import {getProplistValue, parseTerm} from '../../../lib/erlang/parse.ts'
import {Atom, type Term, Tuple} from '../../../lib/erlang/term.ts'
import {InvalidName, ignoreError, ignoreStatus} from '../../../lib/errors.ts'
import {VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as health from '../health.ts'
import * as environment from '../nodes/environment.ts'
import * as permissions from '../permissions/index.ts'
import * as session from '../session/index.ts'
import {noStatistics} from '../statistics.ts'
import {nodeSupports} from '../versions.ts'

/** An entry of the broker's connection tracking, which records a connection of any protocol as soon as it is open. */
export interface TrackedConnection {
  name: string
  node: string
  user: string
  vhost: string
  host?: string
  port?: number
  peer_host?: string
  peer_port?: number
}

const requestTracked = (client: HttpClient, requestPath: string): Promise<TrackedConnection[]> =>
  client.list<TrackedConnection>(requestPath, {...noStatistics, columns: 'name,vhost,user,node'}, {name: 'string'})

/** Lists the open connections of a user in all virtual hosts: `GET /api/connections/username/{username}`. */
export const listTrackedForUser = async (client: HttpClient, username: string): Promise<TrackedConnection[]> =>
  requestTracked(client, path`/connections/username/${username}`)

/** With more users, waiting for the statistics is cheaper than one request for each user. */
const maxUserCount = 24

/**
 * Lists the open connections that the user may see, including those too new to have statistics.
 *
 * - Before 4.3, it sends `GET /api/connections?disable_stats=true`.
 * - From 4.3 on, that endpoint lags like the statistics, so it sends `GET /api/connections/username/{username}` for
 *   each user. This omits direct connections inside the broker.
 *
 * @param vhost restricts the list to one virtual host. If at most `maxUserCount` users have permissions in it, the
 *   requests per user may be used before 4.3 too, to avoid the cluster-wide list.
 * @returns `undefined` from 4.3 on, if `listUsernames` cannot list the users or finds more than `maxUserCount`
 */
export async function listTracked(client: HttpClient, vhost?: string): Promise<TrackedConnection[] | undefined> {
  const listByUser = async () => {
    const requests = (await listUsernames(client, vhost))?.map((name) => listTrackedForUser(client, name))
    return (requests && (await Promise.all(requests).catch(ignoreError(InvalidName))))?.flat()
  }
  const hasList = await nodeSupports(client, 'trackedConnections')
  // Other users see only their own connections in the list, and 3.10.8 responds with 500 if they ask by name.
  const isScoped = vhost !== undefined && session.isAdministrator(await session.whoami(client))
  const prefersUsers = !hasList || (isScoped && (await nodeSupports(client, 'closingByUser')))
  const listed =
    (prefersUsers ? await listByUser() : undefined) ??
    (hasList ? await requestTracked(client, '/connections') : undefined)
  return listed?.filter((connection) => (vhost ?? connection.vhost) === connection.vhost).map(withAddresses)
}

/**
 * Lists the users whose connections the caller may see, or returns `undefined` if there are too many or they cannot all
 * be listed, as when another backend, such as LDAP, may authenticate users.
 */
async function listUsernames(client: HttpClient, vhost: string | undefined): Promise<string[] | undefined> {
  const caller = await session.whoami(client)
  if (!session.canMonitor(caller)) return [caller.name]
  if (!session.isAdministrator(caller)) return undefined
  const listAll = async () => {
    const query = {columns: 'name', page: '1', page_size: `${maxUserCount + 1}`}
    return (await client.get<{items: {name: string}[]}>('/users', query, {items: 'list'})).items.map(({name}) => name)
  }
  // A new connection needs permissions. Older ones are in the statistics.
  const listPermitted = async (name: string) =>
    ((await permissions.listInVhost(client, name).catch(ignoreError(VhostNotFound))) ?? []).map(({user}) => user)
  const [names, backends] = await Promise.all([
    vhost === undefined ? listAll() : listPermitted(vhost),
    environment.findSetting(client, 'auth_backends'),
  ])
  const isInternal = (backend: Term) => backend instanceof Atom && backend.name === 'rabbit_auth_backend_internal'
  return names.length <= maxUserCount && Array.isArray(backends) && backends.every(isInternal) ? names : undefined
}

/**
 * Whether a connection is tracked but has no statistics yet: `GET /api/connections/{name}`. That request fails without
 * the monitoring tag, so `GET /api/connections` is then filtered by name instead.
 */
export async function lacksStatistics(client: HttpClient, {name, user}: TrackedConnection): Promise<boolean> {
  const isListed = async (listPath: string, query: object = {}) => {
    const filter = {...query, columns: 'name', name, page: '1'}
    return (await client.get<{items: unknown[]}>(listPath, filter, {items: 'list'})).items.length > 0
  }
  const isReported = session.canMonitor(await session.whoami(client))
    ? await client.get(path`/connections/${name}`, {columns: 'name'}).catch(ignoreStatus(404))
    : await isListed('/connections')
  if (isReported) return false
  const hasList = await nodeSupports(client, 'trackedConnections')
  return isListed(hasList ? '/connections' : path`/connections/username/${user}`, noStatistics)
}

/** Adds the hosts and ports in a connection's name. A direct connection is named after its process, and has none. */
export function withAddresses(connection: TrackedConnection): TrackedConnection {
  const [, peerHost, peerPort, host, port] =
    /^\[?([^\s\]]+)\]?:(\d+) -> \[?([^\s\]]+)\]?:(\d+)$/.exec(connection.name) ?? []
  if (peerHost === undefined || host === undefined) return connection
  return {...connection, peer_host: peerHost, peer_port: Number(peerPort), host, port: Number(port)}
}

/**
 * Lists the non-AMQP ports of the serving node: those that the failing `GET /api/health/checks/port-listener/0` names,
 * except the AMQP ports in `GET /api/config/effective`.
 *
 * @returns `undefined` if the user is not an administrator, or the RabbitMQ version lacks `GET /api/config/effective`
 */
export async function findOtherProtocolPorts(client: HttpClient): Promise<number[] | undefined> {
  const text = await environment.findText(client)
  if (text === undefined) return undefined
  const settings = parseTerm(text)
  const amqpPorts = ['tcp_listeners', 'ssl_listeners']
    .flatMap((key) => getProplistValue(settings, 'rabbit', key) ?? [])
    .map((listener) => (listener instanceof Tuple ? listener.elements[1] : listener))
  const {ports} = await health.fetchCheck(client, '/port-listener/0')
  return ports?.filter((port) => !amqpPorts.includes(port))
}
