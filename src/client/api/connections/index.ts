import {groupValues} from '../../../lib/collections.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {supports} from '../../../model/capabilities.ts'
import {collectionDelayMs, selectFields} from '../../data_sources.ts'
import type {HttpClient} from '../../http/client.ts'
import {isLoopback} from '../../http/options.ts'
import {listAlarms} from '../health.ts'
import {awaitNewObjects} from '../new_objects.ts'
import {assertStatistics, hasStatistics, type MetricDetails} from '../statistics.ts'
import {countNodes, mayRunPlugin, nodeSupports} from '../versions.ts'
import {inferProtocols, type ProtocolName, toProtocolName} from './protocols.ts'
import {assertFieldsReported, listFromStatistics} from './statistics.ts'
import {findOtherProtocolPorts, lacksStatistics, listTracked, type TrackedConnection} from './tracked.ts'

export {type CloseReason, close, closeAll, closeForUser, toCloseReason} from './close.ts'

/** An item of `GET /api/connections`. Some fields are absent without statistics, without TLS or for some protocols. */
export interface Connection extends TrackedConnection {
  /** `network`, or `direct` for a connection inside the broker. Stream connections have no type. */
  type?: string
  /** `AMQP 0-9-1`, `AMQP 1-0`, `Direct 0-9-1`, `MQTT 3.1.1`, `stream`, … */
  protocol?: string
  /** The client-provided name, from the client property `connection_name`. */
  user_provided_name?: string
  state?: string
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
  /** When the connection was opened, in milliseconds since the Unix epoch. */
  connected_at?: number
  recv_oct?: number
  recv_cnt?: number
  send_oct?: number
  send_cnt?: number
  send_pend?: number
  /** Whether another node has a connection of the same name. Added by `listWithSharedNames`. */
  isShared?: boolean
  /** The protocol that the connection's port implies, such as `AMQP`. Set only while the connection has no statistics. */
  inferredProtocol?: string
}

const connectionShape = {protocol: 'string?'} as const

/** Sets `isShared` on the connections or channels whose connection name also exists on another node. */
export function markDuplicateNames<T extends {node: string}>(items: T[], nameOf: (item: T) => string | undefined): T[] {
  const shared = groupValues(items, nameOf).filter((group) => group.some(({node}) => node !== group[0].node))
  const duplicates = new Set(shared.map(([first]) => nameOf(first)))
  return duplicates.size === 0 ? items : items.map((item) => ({...item, isShared: duplicates.has(nameOf(item))}))
}

/**
 * Lists connections or channels, and sets `isShared` on those whose connection name also exists on another node. The API
 * closes connections by name, so it might close the wrong one. A name consists of the two socket addresses, so names collide
 * only if clients connect to localhost on several nodes. The colliding connections may be in different virtual hosts.
 *
 * @param list lists the connections or channels of a virtual host, or of all, with the fields `node` and `vhost`
 */
export async function listWithSharedNames<T extends {node: string; vhost: string}>(
  client: HttpClient,
  vhost: string | undefined,
  list: (vhost: string | undefined) => Promise<T[]>,
  nameOf: (item: T) => string | undefined,
): Promise<T[]> {
  const items = await list(vhost)
  const isLocal = (item: T) => isLoopback(/ -> (\S+):\d+$/.exec(nameOf(item) ?? '')?.[1] ?? '')
  if (vhost === undefined || !items.some(isLocal) || (await countNodes(client)) === 1)
    return markDuplicateNames(items, nameOf)
  return markDuplicateNames(await list(undefined), nameOf).filter((item) => item.vhost === vhost)
}

/** Lists the connections of all protocols, including direct ones: `GET /api/[vhosts/{vhost}/]connections`. */
export const listAllProtocols = (client: HttpClient, fields: string[], vhost?: string): Promise<Connection[]> =>
  listFromStatistics<Connection>(client, 'connections', {vhost, fields}, {name: 'string'})

/** Like `listAllProtocols`, for a virtual host whose clients may well have been stopped. */
export const listRemaining = (client: HttpClient, fields: string[], vhost?: string): Promise<Connection[]> =>
  listFromStatistics<Connection>(client, 'connections', {vhost, fields, expectsNone: true}, {name: 'string'})

const keyOf = ({node, name}: Connection) => JSON.stringify([node, name])
const deduplicate = (connections: Connection[]) => [...new Map(connections.map((each) => [keyOf(each), each])).values()]

/** Includes the client connections that are too new to have statistics, which have no `protocol` field. */
async function listKnown(client: HttpClient, fields: string[], vhost?: string): Promise<Connection[]> {
  const request = {vhost, fields: [...new Set([...fields, 'protocol', 'name', 'node'])]}
  const [listed, tracked] = await Promise.all([
    listFromStatistics<Connection>(client, 'connections', request, connectionShape),
    listTracked(client, vhost),
  ])
  if (!tracked && (await client.awaitStatistics())) return listKnown(client, fields, vhost)
  const reported = listed.filter((connection) => !isUnreported(connection))
  if (!tracked && reported.length === 0) await assertStatistics(client, 'connections')
  const reportedKeys = new Set(reported.map(keyOf))
  const isMissing = (connection: Connection) => connection.port !== undefined && !reportedKeys.has(keyOf(connection))
  return [...reported, ...(tracked ?? []).filter(isMissing)]
}

const isUnreported = ({protocol}: Connection) => protocol === undefined

interface ConnectionRequest {
  fields: string[]
  vhost?: string | undefined
  /** New connections whose port implies another protocol are not awaited. */
  protocol?: ProtocolName
  /** Whether the caller needs the statistics of new connections that use `protocol`. */
  needsStatistics: boolean
  /** Whether new connections need a `state`. It is awaited during an alarm, and otherwise assumed to be `running`. */
  needsState?: boolean
}

const hasStatisticsFields = (fields: string[]) => selectFields('connections', fields, 'tracking').length < fields.length

/**
 * The API omits details of a new connection, such as its protocol, until its first statistics, so this waits up to
 * about five seconds. If only the protocol is needed and the port implies it, it sets `inferredProtocol` instead.
 */
async function awaitKnown(client: HttpClient, request: ConnectionRequest): Promise<Connection[]> {
  const {fields, vhost, protocol, needsStatistics, needsState} = request
  const known = await listKnown(client, fields, vhost)
  const newKeys = new Set(known.filter(isUnreported).map(keyOf))
  if (newKeys.size === 0 || !(await hasStatistics(client))) return known
  const findProtocol = protocol && (await inferProtocols(client, known))
  const needsWait =
    needsStatistics ||
    (protocol === 'AMQP' && (await mayShareAmqpPort(client))) ||
    (needsState && (await mayHaveAlarm(client)))
  const classify = (connection: Connection): Connection[] => {
    if (!isUnreported(connection)) return [connection]
    // Later connections are omitted, or the wait would never end on a busy broker.
    if (!newKeys.has(keyOf(connection))) return []
    const inferredProtocol = findProtocol?.(connection)
    const isAwaited = inferredProtocol === undefined || (inferredProtocol === protocol && needsWait)
    return [isAwaited ? connection : {...connection, inferredProtocol, ...(needsState && {state: 'running'})}]
  }
  const initial = known.flatMap(classify)
  let latest = known
  const awaited = await client.waitFor('the statistics of new connections', () =>
    awaitNewObjects({
      initial,
      list: async () => {
        latest = await listKnown(client, fields, vhost)
        return latest.flatMap(classify)
      },
      selectPending: (listed) => listed.filter(hasUnknownProtocol),
      isPending: (connection) => lacksStatistics(client, connection),
      intervalMs: 500,
      // Part of a short --timeout is left for the last poll and the rest of the command.
      timeoutMs: Math.min(collectionDelayMs, client.remainingMs - 3000),
    }),
  )
  const connections = [...awaited, ...selectSuccessors(initial.filter(hasUnknownProtocol), latest, newKeys)]
  if (connections.some(hasUnknownProtocol))
    client.warn('some connections have no statistics yet, so the result is incomplete.')
  return connections
}

/** A client that keeps reconnecting may never have statistics. Its later connections stand for those that have closed. */
function selectSuccessors(awaited: Connection[], latest: Connection[], newKeys: ReadonlySet<string>): Connection[] {
  const clientOf = ({user, vhost, peer_host: host, port}: Connection) => JSON.stringify([user, vhost, host, port])
  const open = new Set(latest.map(keyOf))
  const clients = new Set(awaited.filter((each) => !open.has(keyOf(each))).map(clientOf))
  return latest.filter((each) => isUnreported(each) && !newKeys.has(keyOf(each)) && clients.has(clientOf(each)))
}

const hasUnknownProtocol = (connection: Connection) => isUnreported(connection) && !connection.inferredProtocol

/** Before 4.0, the AMQP 1.0 plugin shares the port of AMQP 0-9-1, so that port does not imply the protocol. */
const mayShareAmqpPort = async (client: HttpClient) =>
  !(await nodeSupports(client, 'nativeAmqp10')) && mayRunPlugin(client, 'rabbitmq_amqp1_0')

/** A new connection is `running` without an alarm, and `blocking` with one (rabbit_reader.erl). */
const mayHaveAlarm = async (client: HttpClient) =>
  (await listAlarms(client).catch(ignoreError(ToolError)))?.length !== 0

const fetchConnections = (client: HttpClient, request: ConnectionRequest) =>
  listWithSharedNames(
    client,
    request.vhost,
    (vhost) => awaitKnown(client, {...request, vhost}),
    ({name}) => name,
  )

/**
 * Lists AMQP client connections as rabbitmqctl does, without stream, MQTT and direct ones: `GET /api/connections`.
 *
 * @param fields must include `vhost` if the list is limited to one virtual host
 * @throws StatisticsDisabled (69) if one of the fields needs statistics, and they are disabled
 */
export async function list(client: HttpClient, fields: string[], vhost?: string): Promise<Connection[]> {
  const connections = await fetchConnections(client, {
    fields: [...fields, 'protocol', 'type'],
    vhost,
    protocol: 'AMQP',
    needsStatistics: hasStatisticsFields(fields.filter((field) => field !== 'state')),
    needsState: fields.includes('state'),
  })
  const [statisticsField] = selectFields('connections', fields, 'firstStatistics', 'statistics')
  // With `management.disable_stats`, RabbitMQ 4.3 still reports the fields of the first statistics.
  const [changingField] = selectFields('connections', fields, 'statistics')
  if (statisticsField && (connections.length === 0 || connections.some(hasUnknownProtocol)))
    await assertStatistics(client, `the field ${statisticsField} of connections`)
  else if (changingField)
    await assertFieldsReported(client, connections, [changingField], `the field ${changingField} of connections`)
  const otherPorts = connections.some(hasUnknownProtocol) ? await findOtherProtocolPorts(client) : []
  if (!otherPorts) client.warn('without statistics, the list may include connections of other protocols than AMQP.')
  return connections.filter((each) =>
    hasUnknownProtocol(each)
      ? !otherPorts?.includes(each.port ?? 0)
      : each.inferredProtocol === 'AMQP' || isAmqpClient(each),
  )
}

/**
 * Lists the connections of all protocols, each with `getClientName` as its `user_provided_name`: `GET /api/connections`.
 *
 * @throws StatisticsDisabled (69)
 */
export async function listClients(client: HttpClient, fields: string[]): Promise<Connection[]> {
  const connections = await fetchConnections(client, {fields: [...fields, ...clientNameFields], needsStatistics: true})
  const required = ['protocol', ...selectFields('connections', fields, 'statistics')]
  await assertFieldsReported(client, connections, required, 'the details of connections')
  return connections.map((each) => (getClientName(each) ? {...each, user_provided_name: getClientName(each)} : each))
}

/** 3.10.8 reports AMQP 1.0 connections as `direct`, and its rabbitmqctl does not list them. */
const isAmqpClient = ({protocol, type}: Connection) => type === 'network' && protocol?.startsWith('AMQP')

/**
 * Lists the names of the open connections of all protocols, including direct ones: `GET /api/connections`. If
 * connection tracking cannot be read, waits until new connections appear in the statistics.
 *
 * @throws StatisticsDisabled (69) if the statistics are needed but disabled
 */
export async function listOpen(client: HttpClient, scope: {vhost: string} | {node: string}): Promise<string[]> {
  const tracked = await listTracked(client)
  if (!tracked) {
    await assertStatistics(client, 'connections')
    await client.pause('the statistics of new connections', collectionDelayMs)
  }
  const isComplete = await nodeSupports(client, 'trackedConnections')
  const reported = isComplete ? [] : await listAllProtocols(client, ['name', 'vhost', 'node'])
  const connections = deduplicate([...(tracked ?? []), ...reported])
  const isInScope = ({vhost, node}: Connection) => ('node' in scope ? node === scope.node : vhost === scope.vhost)
  return connections.filter(isInScope).map(({name}) => name)
}

/** Adds the client-provided name of its connection to each item: `GET /api/[vhosts/{vhost}/]connections`. */
export async function withClientNames<T extends {user_provided_name?: string}>(
  client: HttpClient,
  items: readonly T[],
  connectionOf: (item: T) => string | undefined,
  vhost: string | undefined,
): Promise<T[]> {
  const connections = await listAllProtocols(client, ['name', 'user_provided_name'], vhost)
  const clientNames = new Map(connections.map(({name, user_provided_name: clientName}) => [name, clientName]))
  return items.map((item) => {
    const clientName = clientNames.get(connectionOf(item) ?? '')
    return clientName === undefined ? item : {...item, user_provided_name: clientName}
  })
}

/** The fields of a connection that `getClientName` reads. */
export const clientNameFields = [
  'user_provided_name',
  'client_properties.connection_name',
  'client_properties.client_id',
  'container_id',
]

/** Returns the client-provided name of a connection, or `''`. It is the client ID in MQTT, and the container ID in AMQP 1.0. */
export function getClientName(connection: Partial<Connection>): string {
  const {connection_name: name, client_id: clientId} = connection.client_properties ?? {}
  return String(connection.user_provided_name || name || clientId || connection.container_id || '')
}

/** Finds connection names by client address (`10.0.0.5:50123`) or client-provided name: `GET /api/connections`. */
export async function findByClient(client: HttpClient, addressOrName: string): Promise<string[]> {
  const fields = ['name', ...clientNameFields]
  const hasAddress = ({name}: Connection) => name.startsWith(`${addressOrName} -> `)
  // Connection tracking has the addresses, so only a client-provided name is worth a wait.
  const connections = /^([\d.]+|\[\S+\]):\d+$/.test(addressOrName)
    ? await listKnown(client, fields)
    : await fetchConnections(client, {fields, needsStatistics: true})
  const hasName = (each: Connection) => addressOrName !== '' && getClientName(each) === addressOrName
  return connections.filter((each) => hasName(each) || hasAddress(each)).map(({name}) => name)
}

/** Lists the connections of a protocol: `GET /api/connections`. Throws StatisticsDisabled (69). */
export async function listByProtocol(
  client: HttpClient,
  protocol: ProtocolName,
  fields: string[],
  vhost?: string,
): Promise<Connection[]> {
  // Only the statistics have the state. If any connection has a state, no request is needed to check that they are
  // enabled.
  const connections = await fetchConnections(client, {
    fields: [...fields, 'state'],
    vhost,
    protocol,
    // The port does not tell the version of AMQP.
    needsStatistics: protocol === 'AMQP' || hasStatisticsFields(fields),
  })
  await assertFieldsReported(client, connections, ['state'], 'the protocols of connections')
  return connections.filter((each) => (each.inferredProtocol ?? toProtocolName(each.protocol ?? '')) === protocol)
}

/**
 * Counts the client connections of a node as rabbitmqctl does: `GET /api/connections`. From 3.12 on, all but direct
 * connections count, including stream and MQTT connections. Before 3.12, AMQP connections count, and so do those whose
 * protocol is not known yet.
 */
export async function countOnNode(client: HttpClient, node: string, version: string): Promise<number> {
  const isCounted = (connection: Connection) =>
    supports(version, 'nativeMqtt')
      ? connection.type !== 'direct'
      : isUnreported(connection) || isAmqpClient(connection)
  const connections = await listKnown(client, ['node', 'protocol', 'type'])
  return connections.filter((connection) => connection.node === node && isCounted(connection)).length
}

const amqp10Pattern = /^AMQP 1[.-]0$/

/** Whether an item of `GET /api/connections` uses AMQP 1.0. */
export const isAmqp10Client = ({protocol}: Connection): boolean => amqp10Pattern.test(protocol ?? '')

/**
 * Lists AMQP 1.0 connections: `GET /api/connections`. Before 4.0 the API returns one item per session, each with the
 * name of the connection, so the items are deduplicated.
 */
export async function listAmqp10(client: HttpClient, fields: string[], vhost?: string): Promise<Connection[]> {
  return deduplicate((await listByProtocol(client, 'AMQP', fields, vhost)).filter(isAmqp10Client))
}

export interface MonitoredConnection extends Partial<Connection> {
  name: string
  recv_oct_details?: MetricDetails
  send_oct_details?: MetricDetails
}

/** Lists the connections that send the broker most bytes per second: `GET /api/[vhosts/{vhost}/]connections`. */
export async function listBusiest(client: HttpClient, count: number, vhost?: string): Promise<MonitoredConnection[]> {
  const columns = `name,${clientNameFields},user,vhost,state,channels,recv_oct_details.rate,send_oct_details.rate`
  if (vhost !== undefined) {
    const listed: MonitoredConnection[] = await listAllProtocols(client, columns.split(','), vhost)
    const rateOf = ({recv_oct_details: received}: MonitoredConnection) => received?.rate ?? 0
    return listed.toSorted((a, b) => rateOf(b) - rateOf(a)).slice(0, count)
  }
  const query = {page: '1', page_size: `${count}`, sort: 'recv_oct_details.rate', sort_reverse: 'true', columns}
  return (await client.get<{items: MonitoredConnection[]}>('/connections', query, {items: 'list'})).items
}
