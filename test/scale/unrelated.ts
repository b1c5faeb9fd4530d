import amqp from 'amqplib'
import {expect, vi} from 'vitest'
import type {Broker} from '../helpers/broker/index.ts'
import {clusterPollOptions} from '../helpers/live/nodes.ts'
import {sendRequest} from '../helpers/live/requests.ts'

/** How many objects of each kind are added. */
const count = 40

/** Long names make any listing that includes them several kilobytes larger. */
const names = Array.from({length: count}, (_, index) => `unrelated-${index}-${'x'.repeat(100)}`)

const toQueue = (vhost: string, name: string) => ({vhost, name, durable: true, auto_delete: false, arguments: {}})

const toTopology = (places: [vhost: string, name: string][]) => ({
  queues: places.map(([vhost, name]) => toQueue(vhost, name)),
  exchanges: places.map(([vhost, name]) => ({...toQueue(vhost, name), type: 'topic'})),
  bindings: places.map(([vhost, name]) => ({
    vhost,
    source: name,
    destination: name,
    destination_type: 'queue',
    routing_key: name,
    arguments: {},
  })),
})

/** Adds queues, exchanges and bindings to a virtual host. */
export async function addNeighbours(broker: Broker, vhost: string): Promise<void> {
  await sendRequest(broker, 'POST', '/definitions', toTopology(names.map((name) => [vhost, name])))
}

/**
 * Adds virtual hosts. Each has a user, a connection with a consumer, and one object of every other kind.
 *
 * @returns a function that closes the connections
 */
export async function addTenants(broker: Broker): Promise<() => Promise<unknown>> {
  const toPolicy = (name: string) => ({
    pattern: name,
    definition: {'max-length': 1000},
    priority: 0,
    'apply-to': 'queues',
  })
  await sendRequest(broker, 'POST', '/definitions', {
    vhosts: names.map((name) => ({name})),
    users: names.map((name) => ({name, password: 's3cret', tags: ''})),
    permissions: names.map((name) => ({vhost: name, user: name, configure: '.*', write: '.*', read: '.*'})),
    topic_permissions: names.map((name) => ({vhost: name, user: name, exchange: 'amq.topic', write: '.*', read: '.*'})),
    policies: names.map((name) => ({vhost: name, name, ...toPolicy(name)})),
    parameters: names.flatMap((name) => [
      {vhost: name, component: 'federation-upstream', name, value: {uri: 'amqp://'}},
      {vhost: name, component: 'operator_policy', name, value: toPolicy(name)},
      {vhost: name, component: 'vhost-limits', name: 'limits', value: {'max-queues': 1000}},
    ]),
    ...toTopology(names.map((name) => [name, name])),
  })
  const connections: amqp.ChannelModel[] = []
  for (const name of names) {
    await sendRequest(broker, 'PUT', `/user-limits/${name}/max-channels`, {value: 1000})
    const connection = await amqp.connect(`amqp://${name}:s3cret@127.0.0.1:${broker.amqpPort}/${name}`)
    connections.push(connection.on('error', () => {}))
    await (await connection.createChannel()).consume(name, () => {})
  }
  await vi.waitFor(async () => {
    const channels: {vhost: string; consumer_count?: number}[] = await sendRequest(broker, 'GET', '/channels')
    expect(channels.filter((channel) => channel.consumer_count && names.includes(channel.vhost))).toHaveLength(count)
  }, clusterPollOptions)
  return () => Promise.allSettled(connections.map((connection) => connection.close()))
}
