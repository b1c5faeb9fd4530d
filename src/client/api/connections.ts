import {setTimeout} from 'node:timers/promises'
import {HttpError, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {ConnectionNotFound} from './broker_errors.js'
import {noStatistics} from './statistics.js'
import * as releases from './versions.js'

/** Some members are missing without statistics, without TLS or with some protocols. */
export interface Connection {
  name: string
  node: string
  /** `network`, or `direct` for a connection within the broker. Stream connections have no type. */
  type?: string
  /** `AMQP 0-9-1`, `AMQP 1-0`, `Direct 0-9-1`, `MQTT 3.1.1`, `stream`, … */
  protocol?: string
  user: string
  /** The client's own name for the connection, from its property connection_name. */
  user_provided_name?: string
  vhost: string
  state?: string
  host?: string
  port?: number
  peer_host?: string
  peer_port?: number
  auth_mechanism?: string
  ssl?: boolean
  ssl_protocol?: string | null
  ssl_key_exchange?: string | null
  ssl_cipher?: string | null
  ssl_hash?: string | null
  peer_cert_subject?: string | null
  peer_cert_issuer?: string | null
  peer_cert_validity?: string | null
  peer_cert_serial_number?: string | null
  container_id?: string | null
  channels?: number
  channel_max?: number
  frame_max?: number
  timeout?: number
  client_properties?: JsonObject
  /** In milliseconds since 1970. */
  connected_at?: number
  recv_oct?: number
  recv_cnt?: number
  send_oct?: number
  send_cnt?: number
  send_pend?: number
  /** See markShared. */
  isShared?: boolean
}

const connectionShape = {protocol: 'string?'} as const

/**
 * Marks connections whose name also exists on another node, as happens when clients connect to their own host. The API
 * closes connections by name and might close the wrong one.
 */
export function markShared<T extends {node: string}>(items: T[], nameOf: (item: T) => string | undefined): T[] {
  const nodes = new Map<string | undefined, string>()
  const shared = new Set<string | undefined>()
  for (const item of items) {
    const name = nameOf(item)
    if ((nodes.get(name) ?? item.node) !== item.node) shared.add(name)
    nodes.set(name, item.node)
  }
  return shared.size === 0 ? items : items.map((item) => ({...item, isShared: shared.has(nameOf(item))}))
}

const fetch = async (client: HttpClient, members: string[]) =>
  markShared(
    await client.list<Connection>('/connections', {columns: [...new Set(members)].join(',')}, connectionShape),
    ({name}) => name,
  )

/**
 * Lists the AMQP connections of clients, as rabbitmqctl does. The API also lists streams, MQTT and internal
 * connections.
 */
export async function list(client: HttpClient, members: string[]): Promise<Connection[]> {
  const all = await fetch(client, [...members, 'protocol', 'type'])
  // 3.10.8 reports AMQP 1.0 connections as `direct`, and its rabbitmqctl does not list them.
  return all.filter(({protocol, type}) => type === 'network' && protocol?.startsWith('AMQP'))
}

/**
 * Lists the names of all open connections in a virtual host or on a node, of any protocol and including internal ones.
 * Without statistics the API asks the connections themselves up to 4.2. From 4.3 on it lists only connections that are
 * in the statistics, which are usually up to 5 seconds old.
 */
export async function listOpen(client: HttpClient, where: {vhost: string} | {node: string}): Promise<string[]> {
  const all = await client.list<Connection>(
    '/connections',
    {...noStatistics, columns: 'name,vhost,node'},
    {name: 'string'},
  )
  const isThere = ({vhost, node}: Connection) => ('node' in where ? node === where.node : vhost === where.vhost)
  return all.filter(isThere).map(({name}) => name)
}

/** Adds to items the name that the client has given its connection. The API has it only in the list of connections. */
export async function withClientNames<T extends {user_provided_name?: string}>(
  client: HttpClient,
  items: readonly T[],
  connectionOf: (item: T) => string | undefined,
): Promise<T[]> {
  const all = await client.list<Connection>('/connections', {columns: 'name,user_provided_name'}, {name: 'string'})
  const names = new Map(all.map(({name, user_provided_name: own}) => [name, own]))
  return items.map((item) => {
    const own = names.get(connectionOf(item) ?? '')
    return own === undefined ? item : {...item, user_provided_name: own}
  })
}

/** The reason as the X-Reason header carries it, and the text that clients will read. */
export interface Reason {
  header: string
  text: string
}

/**
 * A header cannot hold control characters or more than 4096 bytes, nor begin or end with a space. Up to 3.11 the broker
 * reads it as UTF-8, from 3.12 on as Latin-1.
 */
export async function reason(client: HttpClient, explanation: string): Promise<Reason> {
  const line = [...explanation.replace(/[^\P{Cc}\t]+/gu, ' ')].slice(0, 1000).join('').trim()
  const isLatin = /[^\0-\x7f]/.test(line) && (await releases.isSince(client, '3.12'))
  if (!isLatin) return {header: Buffer.from(line).toString('latin1'), text: line}
  const text = line.replace(/[^\0-\xff]/gu, '?')
  return {header: text, text}
}

/** Finds the names of connections by the address of their client, such as `10.0.0.5:50123`, or by the name that it uses. */
export async function findByClient(client: HttpClient, clientName: string): Promise<string[]> {
  const all = await client.list<Connection>('/connections', {columns: 'name,user_provided_name'}, {name: 'string'})
  return all
    .filter(({name, user_provided_name: own}) => own === clientName || name.startsWith(`${clientName} -> `))
    .map(({name}) => name)
}

/** @throws ConnectionNotFound */
export async function close(client: HttpClient, name: string, {header}: Reason): Promise<void> {
  try {
    await client.delete(`${path`/connections/${name}`}?disable_stats=true`, {headers: {'x-reason': header}})
  } catch (error) {
    throw HttpError.is(error, 404) ? new ConnectionNotFound(name) : error
  }
}

/**
 * Closes the connections one by one. A connection that is already gone counts as closed.
 * @throws ToolError (3) if only some could be closed
 */
export async function closeAll(client: HttpClient, names: string[], why: Reason, delayMs: number): Promise<void> {
  client.changes.expected = names.length
  const failures: ToolError[] = []
  for (const [i, name] of names.entries()) {
    if (i > 0 && delayMs > 0) await setTimeout(delayMs)
    try {
      await close(client, name, why)
    } catch (error) {
      if (error instanceof ConnectionNotFound) continue
      if (!(error instanceof ToolError)) throw error
      failures.push(error)
      if (!(error instanceof HttpError)) return throwPartialFailure(i - failures.length + 1, names.length, error)
    }
  }
  if (failures[0]) throwPartialFailure(names.length - failures.length, names.length, failures[0])
}

function throwPartialFailure(closed: number, all: number, first: ToolError): never {
  if (closed === 0) throw first
  throw new ToolError(`closed ${closed} of ${all} connections. ${first.message}`, 'partial', {cause: first})
}

/** @throws ToolError (69) if the release cannot do this */
export async function closeForUser(client: HttpClient, username: string, {header}: Reason): Promise<void> {
  try {
    await client.delete(path`/connections/username/${username}`, {
      headers: {'x-reason': header},
      // A second request would also close clients that have reconnected since.
      ifLost: 'unknown',
    })
  } catch (error) {
    if (HttpError.is(error, 404, 405))
      throw await releases.missingFeature(client, 'a way to close all connections of a user', '3.10.8')
    throw error
  }
}

/** @param protocol matches the name and version, such as `MQTT 3.1.1` */
export async function listByProtocol(client: HttpClient, protocol: RegExp, members: string[]): Promise<Connection[]> {
  const all = await fetch(client, [...members, 'protocol'])
  return all.filter((connection) => connection.protocol !== undefined && protocol.test(connection.protocol))
}

/**
 * Counts the client connections on a node as rabbitmqctl does: AMQP connections and, from 3.12 on, also streams and
 * MQTT.
 */
export async function countOnNode(client: HttpClient, node: string, release: string): Promise<number> {
  const members = ['node', 'protocol', 'type']
  const all = releases.isAtLeast(release, '3.12')
    ? await client.list<Connection>('/connections', {columns: members.join()})
    : await list(client, members)
  return all.filter((connection) => connection.node === node && connection.type !== 'direct').length
}

/** Lists AMQP 1.0 connections. Releases before 4.0 return one item per session, all with the name of the connection. */
export async function listAmqp10(client: HttpClient, members: string[]): Promise<Connection[]> {
  const all = await listByProtocol(client, /^AMQP 1[.-]0$/, [...members, 'name', 'node'])
  return [...new Map(all.map((each) => [JSON.stringify([each.node, each.name]), each])).values()]
}
