import amqp from 'amqplib'
import {mapConcurrently} from '../../src/lib/parallel.ts'
import type {Broker} from '../../test/helpers/broker/index.ts'
import {sendRequest} from '../../test/helpers/live/requests.ts'

export const largeBrokerDescription =
  '300 virtual hosts, 2,000 users, 9,950 queues, 49,750 bindings, 300 policies, and 2,000 connections with 6,000 channels and consumers. The virtual host `small` has 10 queues, and `large` has 4,000'

const range = (count: number) => Array.from({length: count}, (_, index) => index)

const queueCounts = new Map([
  ['small', 10],
  ['large', 4000],
  ...range(297).map((index) => [`tenant-${index}`, 20] as const),
])
const vhosts = [...queueCounts.keys()]
const fullAccess = {configure: '.*', write: '.*', read: '.*'}

/** Each user has one connection. */
const users = range(2000).map((index) => ({name: `app-${index}`, vhost: String(vhosts[index % vhosts.length])}))

function* listImports(): Generator<object> {
  yield {
    vhosts: vhosts.map((name) => ({name})),
    users: users.map(({name}) => ({name, password: 's3cret', tags: ''})),
    permissions: users.map(({name: user, vhost}) => ({user, vhost, ...fullAccess})),
    policies: vhosts.map((vhost) => ({
      vhost,
      name: 'failures',
      pattern: '^work',
      definition: {'dead-letter-exchange': 'failures'},
    })),
    exchanges: vhosts.flatMap((vhost) =>
      Object.entries({events: 'topic', failures: 'fanout'}).map(([name, type]) => ({
        vhost,
        name,
        type,
        durable: true,
        auto_delete: false,
      })),
    ),
  }
  const queues = [...queueCounts].flatMap(([vhost, count]) =>
    range(count).map((index) => ({vhost, name: index === 0 ? 'failed' : `work.${index}`})),
  )
  for (let start = 0; start < queues.length; start += 500) {
    const batch = queues.slice(start, start + 500)
    yield {
      queues: batch.map((queue) => ({...queue, durable: true, auto_delete: false, arguments: {}})),
      bindings: batch.flatMap(({vhost, name}) =>
        range(5).map((key) => {
          const source = name === 'failed' && key === 0 ? 'failures' : 'events'
          return {
            vhost,
            source,
            destination: name,
            destination_type: 'queue',
            routing_key: `${name}.${key}`,
            arguments: {},
          }
        }),
      ),
    }
  }
}

/**
 * Gives a broker the objects and clients of `largeBrokerDescription`.
 *
 * @returns a function that closes the connections
 */
export async function populateLargeBroker(broker: Broker): Promise<() => Promise<unknown>> {
  // The broker allows a minute for each request.
  await mapConcurrently(vhosts, (vhost) => sendRequest(broker, 'PUT', `/vhosts/${vhost}`, {}))
  for (const definitions of listImports()) await sendRequest(broker, 'POST', '/definitions', definitions)
  const connections = await mapConcurrently(users, async ({name, vhost}) => {
    const connection = await amqp.connect(`amqp://${name}:s3cret@127.0.0.1:${broker.amqpPort}/${vhost}?heartbeat=0`, {
      noDelay: true,
    })
    connection.on('error', () => {})
    for (const index of [1, 2, 3]) await (await connection.createChannel()).consume(`work.${index}`, () => {})
    return connection
  })
  return () => Promise.allSettled(connections.map((connection) => connection.close()))
}
