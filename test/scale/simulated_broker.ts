import {Readable} from 'node:stream'
import {pipeline} from 'node:stream/promises'
import {setImmediate} from 'node:timers/promises'
import {Servers} from '../helpers/servers.ts'

type Fields = Record<string, unknown>

/** How many objects a simulated broker has. One of its 300 virtual hosts, `large`, has two fifths of them. */
export interface Size {
  queues: number
  bindingsPerQueue: number
  connections: number
  /** Each channel has one consumer. */
  channelsPerConnection: number
}

/** Ten to fifty times as large as a broker that one machine can run. */
export const hugeSize: Size = {queues: 100_000, bindingsPerQueue: 10, connections: 100_000, channelsPerConnection: 3}

const vhostNames = ['large', ...Array.from({length: 299}, (_, index) => `tenant-${index}`)]
const node = 'rabbit@mq-0.mq-nodes.messaging'
const version = '4.2.5'

/** Returns the numbers of the objects that a virtual host has, out of a total. */
function* listShare(total: number, vhost: string): Generator<number> {
  const position = vhostNames.indexOf(vhost)
  const toOffset = (index: number) => (index === 0 ? 0 : Math.round(total * (0.4 + (0.6 * (index - 1)) / 299)))
  for (let index = toOffset(position); index < toOffset(position + 1); index++) yield index
}

const rate = {rate: 12.5}
const toQueueName = (index: number) => `orders.region-${index % 50}.worker-${index}`
const toConnectionName = (index: number) =>
  `10.1.${index % 250}.${index % 241}:${10_000 + (index % 50_000)} -> 10.0.0.1:5672`

function* listQueues(size: Size, vhost: string): Generator<Fields> {
  const counts = {messages: 0, messages_ready: 0, messages_unacknowledged: 0, consumers: 3}
  const flags = {type: 'classic', state: 'running', durable: true, exclusive: false, auto_delete: false}
  for (const index of listShare(size.queues, vhost))
    yield {
      vhost,
      name: toQueueName(index),
      node,
      arguments: {'x-queue-type': 'classic'},
      policy: 'failures',
      ...flags,
      ...counts,
    }
}

/** A policy dead-letters the messages of every queue with their own keys, and the first queue takes them all. */
function* listBindings(size: Size, vhost: string): Generator<Fields> {
  const bind = (source: string, index: number, key: string) => {
    const destination = {destination: toQueueName(index), destination_type: 'queue'}
    return {source, vhost, ...destination, routing_key: key, arguments: {}, properties_key: key}
  }
  const [first = 0] = listShare(size.queues, vhost)
  yield bind('failures', first, '#')
  for (const index of listShare(size.queues, vhost)) {
    yield bind('', index, toQueueName(index))
    for (let key = 0; key < size.bindingsPerQueue; key++) yield bind('events', index, `order.${index}.event-${key}`)
  }
}

function* listConnections(size: Size, vhost: string): Generator<Fields> {
  const capabilities = {publisher_confirms: true, exchange_exchange_bindings: true, consumer_cancel_notify: true}
  const library = {product: 'RabbitMQ', version: '5.21.0', platform: 'Java', information: 'Licensed under the MPL'}
  for (const index of listShare(size.connections, vhost)) {
    const name = toConnectionName(index)
    const [peerHost, peerPort] = name.split(/:| /)
    yield {
      name,
      vhost,
      node,
      user: `app-${index % 2000}`,
      type: 'network',
      protocol: 'AMQP 0-9-1',
      state: 'running',
      host: '10.0.0.1',
      port: 5672,
      peer_host: peerHost,
      peer_port: Number(peerPort),
      auth_mechanism: 'PLAIN',
      channels: size.channelsPerConnection,
      channel_max: 2047,
      frame_max: 131_072,
      timeout: 60,
      ssl: false,
      recv_oct: 52_871_004,
      recv_cnt: 70_211,
      send_oct: 9_304_117,
      send_cnt: 60_482,
      send_pend: 0,
      connected_at: 1_767_225_600_000 + index,
      user_provided_name: `worker-${index}`,
      client_properties: {...library, capabilities, connection_name: `worker-${index}`},
    }
  }
}

function* listChannels(size: Size, vhost: string): Generator<Fields> {
  const stats = {publish_details: rate, ack_details: rate, drop_unroutable_details: {rate: 0}}
  for (const index of listShare(size.connections, vhost))
    for (let number = 1; number <= size.channelsPerConnection; number++)
      yield {
        name: `${toConnectionName(index)} (${number})`,
        number,
        vhost,
        node,
        user: `app-${index % 2000}`,
        consumer_count: 1,
        messages_unacknowledged: 0,
        prefetch_count: 10,
        state: 'running',
        connection_details: {name: toConnectionName(index)},
        message_stats: {...stats, get: 0, get_no_ack: 0, get_empty: 0},
      }
}

function* listConsumers(size: Size, vhost: string): Generator<Fields> {
  const queues = [...listShare(size.queues, vhost)]
  let count = 0
  for (const {name, connection_details: connection} of listChannels(size, vhost))
    yield {
      queue: {vhost, name: toQueueName(Number(queues[count++ % queues.length]))},
      channel_details: {name, connection_name: (connection as Fields).name, node},
      consumer_tag: `amq.ctag-${count}`,
      ack_required: true,
      prefetch_count: 10,
      active: true,
      arguments: {},
    }
}

const lists: Record<string, (size: Size, vhost: string) => Iterable<Fields>> = {
  queues: listQueues,
  bindings: listBindings,
  deadLetterBindings: (size, vhost) => {
    const [first = {}] = listBindings(size, vhost)
    return [first]
  },
  connections: listConnections,
  channels: listChannels,
  consumers: listConsumers,
  exchanges: (_, vhost) =>
    ['', 'events', 'failures'].map((name) => ({vhost, name, type: name ? 'topic' : 'direct', arguments: {}})),
  policies: (_, vhost) => [
    {
      vhost,
      name: 'failures',
      pattern: '',
      'apply-to': 'queues',
      priority: 0,
      definition: {'dead-letter-exchange': 'failures'},
    },
  ],
}

const describeSingletons = ({queues, connections}: Size): Record<string, unknown> => ({
  overview: {
    node,
    cluster_name: 'huge',
    rabbitmq_version: version,
    erlang_version: '27.3',
    rates_mode: 'basic',
    object_totals: {queues, exchanges: 900, connections},
  },
  whoami: {name: 'guest', tags: ['administrator']},
  vhosts: vhostNames.map((name) => ({name})),
  ...Object.fromEntries(['/', ...vhostNames].map((name) => [`vhosts/${encodeURIComponent(name)}`, {name}])),
  nodes: [{name: node, type: 'disc', running: true, applications: [{name: 'rabbit', version}]}],
  'health/checks/alarms': {status: 'ok'},
  'permissions/%2F/guest': {vhost: '/', user: 'guest', configure: '.*', write: '.*', read: '.*'},
})

const statuses: Record<string, number> = {
  'whoami%2F': 400,
  'whoami%252F': 404,
  'channels/none': 404,
  'config/effective': 401,
}

/** Like the API, selects the fields at dotted paths. */
function selectColumns(item: Fields, paths: readonly string[][]): Fields {
  const selected: Fields = {}
  for (const path of paths) {
    const value = path.reduce<unknown>((parent, name) => (parent as Fields | undefined)?.[name], item)
    if (value === undefined) continue
    const parent = path
      .slice(0, -1)
      .reduce((owner, name) => Object.assign(owner, {[name]: owner[name] ?? {}})[name] as Fields, selected)
    parent[String(path.at(-1))] = value
  }
  return selected
}

/** The broker writes a rate of zero as a float. */
const serialize = (item: Fields) => JSON.stringify(item).replace(/(rate":0)(?=[,}])/g, '$1.0')

const chunkLength = 64 * 1024

/** Yields a JSON array in chunks. As on a real broker, other requests are answered while a long list is sent. */
async function* generateList(size: Size, resource: string, vhosts: readonly string[], columns: string | null) {
  const paths = columns?.split(',').map((column) => column.split('.'))
  let chunk = '['
  let separator = ''
  for (const vhost of vhosts)
    for (const item of lists[resource]?.(size, vhost) ?? []) {
      chunk += separator + serialize(paths ? selectColumns(item, paths) : item)
      separator = ','
      if (chunk.length < chunkLength) continue
      yield chunk
      chunk = ''
      await setImmediate()
    }
  yield `${chunk}]`
}

/** Starts a read-only management API that generates the lists of a healthy broker. Any other list is empty. */
export async function startSimulatedBroker(size: Size) {
  const servers = new Servers()
  const singletons = describeSingletons(size)
  const port = await servers.http((request, response) => {
    const url = new URL(request.url ?? '', 'http://broker')
    const path = url.pathname.replace('/api/', '')
    response.on('error', () => {})
    response.writeHead(statuses[path] ?? 200, {'content-type': 'application/json', vary: 'origin'})
    if (path in statuses || path in singletons)
      return void response.end(JSON.stringify(singletons[path] ?? {error: 'none', reason: 'None'}))
    const [first = '', vhost, last] = path.split('/')
    // If the machine is so busy that a listing times out, rmqctl queries the queues one by one. They are all alike.
    if (first === 'queues' && last !== undefined) {
      const [queue] = lists.queues?.(size, String(vhost)) ?? []
      return void response.end(serialize({...queue, name: last}))
    }
    const resource =
      first === 'vhosts' ? String(last) : path.endsWith('/failures/bindings/source') ? 'deadLetterBindings' : first
    const vhosts = vhostNames.filter((name) => (vhost ?? name) === name)
    pipeline(Readable.from(generateList(size, resource, vhosts, url.searchParams.get('columns'))), response).catch(
      () => {},
    )
  })
  return {url: `http://127.0.0.1:${port}`, close: () => servers.close()}
}
