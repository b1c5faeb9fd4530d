import {once} from 'node:events'
import {connect as connectTcp, type Socket} from 'node:net'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp, {type Channel, type ChannelModel} from 'amqplib'

import {api} from '../broker/api.js'
import type {Broker} from '../broker/index.js'

const vhost = 'run ä/b "c"'
const user = 'run ü "1"'

const typed = (type: string, value: unknown) => ({'!': type, value})

/** amqplib reverses the order of properties, but not of nested ones. So they are sorted here. */
const inOrder = (properties: object) =>
  Object.fromEntries(
    Object.entries(properties).sort(([one], [other]) => Buffer.compare(Buffer.from(other), Buffer.from(one))),
  )

/** These types can be told apart in JSON. */
const awkward = {
  capabilities: {'basic.nack': true, 'connection.blocked': false, deeper: {leaf: 'ключ 🐰', 'x.y': true}},
  'a,b': 'comma',
  connection_name: 'ä/b "c"\ttab',
  information: '<b>&amp;</b>',
  platform: '',
  product: 'back\\slash',
  version: "it's 1.0",
  'x-long': typed('long', 5_000_000_000),
  'x-rate': typed('double', 0.25),
  ключ: 'non-Latin key',
}

/** amqplib knows the methods of transactions, but has no function for them. */
const select = (channel: Channel) =>
  (channel as unknown as {rpc(method: number, fields: object, expected: number): Promise<unknown>}).rpc(
    0x5a000a,
    {},
    0x5a000b,
  )

/** Opens several clients with several channels each, in all states that lists print. */
export async function openClients(broker: Broker) {
  const [v, u] = [vhost, user].map(encodeURIComponent) as [string, string]
  await api(broker, 'PUT', `/vhosts/${v}`, {})
  await api(broker, 'PUT', `/users/${u}`, {password: 's3cret', tags: 'management'})
  for (const name of ['guest', user]) {
    const grant = {configure: '.*', write: '.*', read: '.*'}
    await api(broker, 'PUT', `/permissions/${v}/${encodeURIComponent(name)}`, grant)
  }
  const url = `${broker.amqpUrl}/${v}`
  const connections = [
    await amqp.connect(url, {clientProperties: inOrder(awkward)}),
    await amqp.connect(`${url}?heartbeat=7&frameMax=65536&channelMax=10`, {
      credentials: amqp.credentials.plain(user, 's3cret'),
    }),
    await amqp.connect(url, {clientProperties: inOrder({...awkward, capabilities: {}, connection_name: ''})}),
  ] as [ChannelModel, ChannelModel, ChannelModel]
  const [one, two] = connections

  const consumer = await one.createChannel()
  await consumer.prefetch(7)
  const {queue} = await consumer.assertQueue('', {exclusive: true})
  for (let i = 0; i < 5; i++) consumer.sendToQueue(queue, Buffer.from('held'))
  for (const consumerTag of ['a', 'b']) await consumer.consume(queue, () => {}, {consumerTag})
  const confirming = await one.createConfirmChannel()
  await confirming.prefetch(3, true)
  // More than ten channels show whether numbers are sorted as numbers.
  for (let i = 0; i < 9; i++) await two.createChannel()
  const transactional = await two.createChannel()
  await select(transactional)
  for (let i = 0; i < 2; i++) transactional.sendToQueue('nowhere', Buffer.from('uncommitted'))
  await counted(broker)
  return {
    user,
    async close() {
      for (const connection of connections) await connection.close()
      await api(broker, 'DELETE', `/vhosts/${v}`)
      await api(broker, 'DELETE', `/users/${u}`)
    },
  }
}

/** Waits until the statistics count the clients above. */
async function counted(broker: Broker): Promise<void> {
  await until('count its channels', async () => {
    const [connections, channels] = [await get(broker, '/connections'), await get(broker, '/channels')]
    const has = (rows: Record<string, unknown>[], wanted: object) =>
      rows.some((row) => Object.entries(wanted).every(([key, value]) => row[key] === value))
    return (
      [2, 10, 0].every((count) => has(connections, {channels: count})) &&
      has(channels, {consumer_count: 2, messages_unacknowledged: 5, prefetch_count: 7}) &&
      has(channels, {messages_uncommitted: 2, transactional: true}) &&
      has(channels, {confirm: true}) &&
      channels.length >= 12
    )
  })
}

const get = async (broker: Broker, path: string) => (await api(broker, 'GET', path)).body as Record<string, unknown>[]

export async function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await sleep(200)) if (await isSo()) return
  throw new Error(`the broker did not ${what}`)
}

/**
 * Closes all connections, and waits until the broker shows none, not even closed ones. It leaves a connection open itself if a
 * shovel is deleted while it connects.
 */
export async function noClients(broker: Broker): Promise<void> {
  for (const {name} of await get(broker, '/connections'))
    await api(broker, 'DELETE', `/connections/${encodeURIComponent(String(name))}`)
  await emptied(broker, ['/connections', '/channels'], 60)
}

/** Waits until no connection is open, even if the statistics are older. */
export const noneOpen = (broker: Broker) => emptied(broker, ['/connections?disable_stats=true'], 15)

async function emptied(broker: Broker, paths: string[], seconds: number): Promise<void> {
  const list = async () => (await Promise.all(paths.map((path) => get(broker, path)))).flat()
  let left = await list()
  for (const deadline = Date.now() + seconds * 1000; left.length > 0; left = await list()) {
    if (Date.now() > deadline) throw new Error(`the broker still has ${JSON.stringify(left)}`)
    await sleep(50)
  }
}

/** Opens a connection of the stream protocol, as far as the broker needs to list it. */
export async function openStream(broker: Broker): Promise<Socket> {
  const {body} = await api(broker, 'GET', '/overview')
  const {port} =
    (body.listeners as {protocol: string; port: number}[]).find(({protocol}) => protocol === 'stream') ?? {}
  const socket = connectTcp(Number(port), '127.0.0.1')
  const text = (content: string) => Buffer.concat([number(content.length, 2), Buffer.from(content)])
  const number = (value: number, bytes: number) => {
    const buffer = Buffer.alloc(bytes)
    buffer.writeUIntBE(value, 0, bytes)
    return buffer
  }
  const send = (key: number, ...parts: Buffer[]) => {
    const frame = Buffer.concat([number(key, 2), number(1, 2), ...parts])
    socket.write(Buffer.concat([number(frame.length, 4), frame]))
  }
  const password = Buffer.from(`\0${broker.username}\0${broker.password}`)
  send(17, number(1, 4), number(1, 4), text('product'), text('stream client'))
  await once(socket, 'data')
  send(18, number(2, 4))
  await once(socket, 'data')
  send(19, number(3, 4), text('PLAIN'), number(password.length, 4), password)
  const [tuned] = (await once(socket, 'data')) as [Buffer]
  // The limits follow the answer to the login, in the same packet or in the next. The client accepts them unchanged.
  const limits = tuned.length > 16 ? tuned : ((await once(socket, 'data')) as [Buffer])[0]
  send(20, limits.subarray(-8))
  send(21, number(4, 4), text('/'))
  await until('list the stream', async () =>
    (await get(broker, '/connections')).some(({protocol}) => protocol === 'stream'),
  )
  return socket
}

/** Starts a shovel, which connects within the broker, and returns a function that stops it. */
export async function openDirect(broker: Broker) {
  const shovel = '/parameters/shovel/%2F/run_direct'
  const value = {
    'src-protocol': 'amqp091',
    'src-uri': 'amqp:///%2F',
    'src-queue': 'run_source',
    'dest-protocol': 'amqp091',
    'dest-uri': 'amqp:///%2F',
    'dest-queue': 'run_destination',
  }
  await api(broker, 'PUT', shovel, {value})
  await until('list the shovel', async () => {
    const isDirect = ({type}: Record<string, unknown>) => type === 'direct'
    const own = ({name}: Record<string, unknown>) => String(name).startsWith('<')
    const [connections, channels] = [await get(broker, '/connections'), await get(broker, '/channels')]
    return connections.filter(isDirect).length === 2 && channels.filter(own).length === 2
  })
  return async () => {
    await api(broker, 'DELETE', shovel)
    for (const queue of ['run_source', 'run_destination']) await api(broker, 'DELETE', `/queues/%2F/${queue}`)
  }
}
