import {setTimeout as sleep} from 'node:timers/promises'
import {type Channel, type ChannelModel, connect, type Options} from 'amqplib'
import {callApi} from '../../test/helpers/broker/api.ts'
import type {BrokerInfo} from '../../test/helpers/broker/index.ts'

const vhost = 'demo'

const queueTypeOptions = (type: string): Options.AssertQueue => ({arguments: {'x-queue-type': type}})

const queues: Record<string, Options.AssertQueue> = {
  orders: {},
  'orders.eu': {},
  invoices: queueTypeOptions('quorum'),
  clicks: queueTypeOptions('stream'),
  payments: {deadLetterExchange: 'failed'},
  'payments.failed': {},
  exports: {},
  'audit.log': {},
}

const bindings: [exchange: string, pattern: string, queue: string][] = [
  ['events', 'order.#', 'orders'],
  ['events', 'order.*.eu', 'orders.eu'],
  ['events', 'invoice.*', 'invoices'],
  ['events', 'page.click', 'clicks'],
  ['events', 'payment.*', 'payments'],
  ['events', 'export.*', 'exports'],
  ['events', '#', 'audit.log'],
  ['failed', '', 'payments.failed'],
]

const messages: [routingKey: string, count: number][] = [
  ['order.created.eu', 5],
  ['order.created.us', 7],
  ['order.cancelled.eu', 2],
  ['page.click', 100],
  ['payment.declined', 3],
  ['export.requested', 12],
]

async function declareTopology(channel: Channel) {
  await channel.assertExchange('events', 'topic')
  await channel.assertExchange('failed', 'fanout')
  for (const [queue, options] of Object.entries(queues)) await channel.assertQueue(queue, {durable: true, ...options})
  for (const [exchange, pattern, queue] of bindings) await channel.bindQueue(queue, exchange, pattern)
}

async function startPublisher(connection: ChannelModel) {
  const channel = await connection.createConfirmChannel()
  const send = (key: string, sequenceNumber: number) =>
    channel.publish('events', key, Buffer.from(JSON.stringify({number: sequenceNumber})), {
      persistent: true,
      contentType: 'application/json',
    })
  for (const [key, count] of messages)
    for (let sequenceNumber = 1; sequenceNumber <= count; sequenceNumber++) send(key, sequenceNumber)
  await channel.waitForConfirms()
  let sequenceNumber = 0
  // Keeps the rates above zero.
  const invoiceTimer = setInterval(() => send('invoice.sent', ++sequenceNumber), 1000)
  connection.on('close', () => clearInterval(invoiceTimer))
}

async function startConsumers(connection: ChannelModel) {
  const channel = await connection.createChannel()
  await channel.prefetch(20)
  const handle = (
    queue: string,
    handler: (message: Parameters<Channel['ack']>[0]) => void,
    options?: Options.Consume,
  ) => channel.consume(queue, (message) => message && handler(message), options)

  await handle('invoices', (message) => channel.ack(message), {consumerTag: 'accounting'})
  await handle('payments', (message) => channel.nack(message, false, false), {consumerTag: 'payment-gateway'})
  await handle('clicks', (message) => channel.ack(message), {
    consumerTag: 'analytics',
    arguments: {'x-stream-offset': 'last'},
  })
  const {queue} = await channel.assertQueue('', {exclusive: true})
  await channel.bindQueue(queue, 'events', 'order.#')
  await handle(queue, (message) => channel.ack(message), {consumerTag: 'dashboard'})
}

/** Receives five messages and never acknowledges them. */
async function startStuckConsumer(connection: ChannelModel) {
  const channel = await connection.createChannel()
  await channel.prefetch(5)
  await channel.consume('exports', () => {}, {consumerTag: 'slow-export'})
}

/** Waits until the statistics, which lag by a few seconds, include the messages. */
async function waitForStatistics(broker: BrokerInfo) {
  const isCounted = async () => {
    const {body} = await callApi(broker, 'GET', `/queues/${vhost}`)
    const findQueue = (name: string) => body.find((queue: {name: string}) => queue.name === name)
    const expected = Object.entries({orders: 14, exports: 12, clicks: 100, 'payments.failed': 3})
    return (
      expected.every(([name, count]) => findQueue(name).messages === count) && findQueue('invoices').consumers === 1
    )
  }
  for (let attempt = 0; attempt < 50 && !(await isCounted()); attempt++) await sleep(100)
}

/** Populates the virtual host `demo`, and stays connected to it while this process runs. */
export async function populate(broker: BrokerInfo) {
  const path = `/vhosts/${vhost}`
  await callApi(broker, 'PUT', path, {})
  await callApi(broker, 'PUT', `/permissions/${vhost}/${broker.username}`, {configure: '.*', write: '.*', read: '.*'})
  const policy = {pattern: '^audit\\.', definition: {'max-length': 1000}, 'apply-to': 'queues'}
  await callApi(broker, 'PUT', `/policies/${vhost}/audit`, policy)

  const openConnection = async (name: string) => {
    const connection = await connect(`${broker.amqpUrl}/${vhost}`, {clientProperties: {connection_name: name}})
    // A user may close a connection to see what happens; the others stay open.
    connection.on('error', (error) => console.error(`${name}: ${error.message}`))
    return connection
  }
  const shop = await openConnection('shop')
  await declareTopology(await shop.createChannel())
  await startConsumers(await openConnection('back office'))
  await startPublisher(shop)
  await startStuckConsumer(await openConnection('exporter'))
  await waitForStatistics(broker)
}
