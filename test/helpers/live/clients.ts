import {once} from 'node:events'
import {connect as connectTcp, type Socket} from 'node:net'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp, {type Channel, type ChannelModel} from 'amqplib'

import {callApi} from '../broker/api.ts'
import type {Broker} from '../broker/index.ts'

const vhost = 'run ä/b "c"'
const user = 'run ü "1"'

const typedValue = (type: string, value: unknown) => ({'!': type, value})

/**
 * amqplib reverses the order of top-level properties, but not of nested ones, so they are sorted in descending order.
 */
const sortDescending = (properties: object) =>
  Object.fromEntries(Object.entries(properties).sort(([a], [b]) => Buffer.compare(Buffer.from(b), Buffer.from(a))))

/** Client properties whose types can be distinguished in JSON. */
const specialProperties = {
  capabilities: {'basic.nack': true, 'connection.blocked': false, deeper: {leaf: 'ключ 🐰', 'x.y': true}},
  'a,b': 'comma',
  connection_name: 'ä/b "c"\ttab',
  information: '<b>&amp;</b>',
  platform: '',
  product: 'back\\slash',
  version: "it's 1.0",
  'x-long': typedValue('long', 5_000_000_000),
  'x-rate': typedValue('double', 0.25),
  ключ: 'non-Latin key',
}

/** Sends `tx.select`. amqplib knows the transaction methods, but does not expose them. */
const selectTransactionMode = (channel: Channel) =>
  (channel as unknown as {rpc(method: number, fields: object, expected: number): Promise<unknown>}).rpc(
    0x5a000a,
    {},
    0x5a000b,
  )

/** Opens several connections with several channels each, in all states that the list commands print. */
export async function openClients(broker: Broker) {
  const [vhostSegment, userSegment] = [vhost, user].map(encodeURIComponent) as [string, string]
  await callApi(broker, 'PUT', `/vhosts/${vhostSegment}`, {})
  await callApi(broker, 'PUT', `/users/${userSegment}`, {password: 's3cret', tags: 'management'})
  for (const name of ['guest', user]) {
    const grant = {configure: '.*', write: '.*', read: '.*'}
    await callApi(broker, 'PUT', `/permissions/${vhostSegment}/${encodeURIComponent(name)}`, grant)
  }
  const url = `${broker.amqpUrl}/${vhostSegment}`
  const connections = [
    await amqp.connect(url, {clientProperties: sortDescending(specialProperties)}),
    await amqp.connect(`${url}?heartbeat=7&frameMax=65536&channelMax=10`, {
      credentials: amqp.credentials.plain(user, 's3cret'),
    }),
    await amqp.connect(url, {
      clientProperties: sortDescending({...specialProperties, capabilities: {}, connection_name: ''}),
    }),
  ] as [ChannelModel, ChannelModel, ChannelModel]
  const [firstConnection, secondConnection] = connections

  const consumer = await firstConnection.createChannel()
  await consumer.prefetch(7)
  const {queue} = await consumer.assertQueue('', {exclusive: true})
  for (let i = 0; i < 5; i++) consumer.sendToQueue(queue, Buffer.from('held'))
  for (const consumerTag of ['a', 'b']) await consumer.consume(queue, () => {}, {consumerTag})
  const confirmChannel = await firstConnection.createConfirmChannel()
  await confirmChannel.prefetch(3, true)
  // More than ten channels reveal whether channel numbers are sorted numerically.
  for (let i = 0; i < 9; i++) await secondConnection.createChannel()
  const transactionalChannel = await secondConnection.createChannel()
  await selectTransactionMode(transactionalChannel)
  for (let i = 0; i < 2; i++) transactionalChannel.sendToQueue('nowhere', Buffer.from('uncommitted'))
  await waitForClientStatistics(broker)
  return {
    user,
    async close() {
      for (const connection of connections) await connection.close()
      await callApi(broker, 'DELETE', `/vhosts/${vhostSegment}`)
      await callApi(broker, 'DELETE', `/users/${userSegment}`)
    },
  }
}

/** Waits until the statistics include the clients of `openClients`. */
async function waitForClientStatistics(broker: Broker): Promise<void> {
  await waitForBroker('count its channels', async () => {
    const [connections, channels] = [await get(broker, '/connections'), await get(broker, '/channels')]
    const hasRow = (rows: Record<string, unknown>[], expected: object) =>
      rows.some((row) => Object.entries(expected).every(([key, value]) => row[key] === value))
    return (
      [2, 10, 0].every((count) => hasRow(connections, {channels: count})) &&
      hasRow(channels, {consumer_count: 2, messages_unacknowledged: 5, prefetch_count: 7}) &&
      hasRow(channels, {messages_uncommitted: 2, transactional: true}) &&
      hasRow(channels, {confirm: true}) &&
      channels.length >= 12
    )
  })
}

const get = async (broker: Broker, path: string) =>
  (await callApi(broker, 'GET', path)).body as Record<string, unknown>[]

/** Polls a condition for up to a minute. `description` completes the error message "the broker did not …". */
export async function waitForBroker(description: string, condition: () => Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await sleep(200)) if (await condition()) return
  throw new Error(`the broker did not ${description}`)
}

/**
 * Closes all connections, and waits until the broker lists none, not even closed ones. The broker itself leaks a
 * connection if a shovel is deleted while it is connecting.
 */
export async function closeAllConnections(broker: Broker): Promise<void> {
  for (const {name} of await get(broker, '/connections'))
    await callApi(broker, 'DELETE', `/connections/${encodeURIComponent(String(name))}`)
  await waitUntilEmpty(broker, ['/connections', '/channels'], 60)
}

/** Waits until no connection is open, regardless of stale statistics. */
export const waitForNoConnections = (broker: Broker) => waitUntilEmpty(broker, ['/connections?disable_stats=true'], 15)

async function waitUntilEmpty(broker: Broker, paths: string[], seconds: number): Promise<void> {
  const list = async () => (await Promise.all(paths.map((path) => get(broker, path)))).flat()
  let remaining = await list()
  for (const deadline = Date.now() + seconds * 1000; remaining.length > 0; remaining = await list()) {
    if (Date.now() > deadline) throw new Error(`the broker still has ${JSON.stringify(remaining)}`)
    await sleep(50)
  }
}

/** Opens a stream protocol connection, and completes enough of the handshake for the broker to list it. */
export async function openStreamConnection(broker: Broker): Promise<Socket> {
  const {body} = await callApi(broker, 'GET', '/overview')
  const {port} =
    (body.listeners as {protocol: string; port: number}[]).find(({protocol}) => protocol === 'stream') ?? {}
  const socket = connectTcp(Number(port), '127.0.0.1')
  const encodeString = (content: string) => Buffer.concat([encodeUint(content.length, 2), Buffer.from(content)])
  const encodeUint = (value: number, bytes: number) => {
    const buffer = Buffer.alloc(bytes)
    buffer.writeUIntBE(value, 0, bytes)
    return buffer
  }
  const send = (key: number, ...parts: Buffer[]) => {
    const frame = Buffer.concat([encodeUint(key, 2), encodeUint(1, 2), ...parts])
    socket.write(Buffer.concat([encodeUint(frame.length, 4), frame]))
  }
  const password = Buffer.from(`\0${broker.username}\0${broker.password}`)
  send(17, encodeUint(1, 4), encodeUint(1, 4), encodeString('product'), encodeString('stream client'))
  await once(socket, 'data')
  send(18, encodeUint(2, 4))
  await once(socket, 'data')
  send(19, encodeUint(3, 4), encodeString('PLAIN'), encodeUint(password.length, 4), password)
  const [authResponse] = (await once(socket, 'data')) as [Buffer]
  // The tune frame follows the authentication response, in the same packet or the next. The client accepts its limits
  // unchanged.
  const tuneFrame = authResponse.length > 16 ? authResponse : ((await once(socket, 'data')) as [Buffer])[0]
  send(20, tuneFrame.subarray(-8))
  send(21, encodeUint(4, 4), encodeString('/'))
  await waitForBroker('list the stream', async () =>
    (await get(broker, '/connections')).some(({protocol}) => protocol === 'stream'),
  )
  return socket
}

/** Starts a shovel, which opens direct connections inside the broker. Returns a function that stops it. */
export async function openDirectConnections(broker: Broker) {
  const shovelPath = '/parameters/shovel/%2F/run_direct'
  const value = {
    'src-protocol': 'amqp091',
    'src-uri': 'amqp:///%2F',
    'src-queue': 'run_source',
    'dest-protocol': 'amqp091',
    'dest-uri': 'amqp:///%2F',
    'dest-queue': 'run_destination',
  }
  await callApi(broker, 'PUT', shovelPath, {value})
  await waitForBroker('list the shovel', async () => {
    const isDirect = ({type}: Record<string, unknown>) => type === 'direct'
    const isDirectChannel = ({name}: Record<string, unknown>) => String(name).startsWith('<')
    const [connections, channels] = [await get(broker, '/connections'), await get(broker, '/channels')]
    return connections.filter(isDirect).length === 2 && channels.filter(isDirectChannel).length === 2
  })
  return async () => {
    await callApi(broker, 'DELETE', shovelPath)
    for (const queue of ['run_source', 'run_destination']) await callApi(broker, 'DELETE', `/queues/%2F/${queue}`)
  }
}
