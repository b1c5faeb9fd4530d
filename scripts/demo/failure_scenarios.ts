// Creates failure scenarios on a broker, for demos and for the tests of `doctor`.
import {type ChannelModel, connect} from 'amqplib'
import {callApi} from '../../test/helpers/broker/api.ts'
import {type BrokerInfo, attachBroker as connectTools} from '../../test/helpers/broker/index.ts'

/** The operations available to a scenario, all within one virtual host. */
interface ScenarioContext {
  /** The URI of the virtual host, for shovels. */
  uri: string
  /** Opens a connection with the given connection name, and keeps it open. `query` is that of an AMQP URI. */
  connect(name: string, query?: string): Promise<ChannelModel>
  /**
   * Creates an object.
   *
   * @param kind the part of its path before the virtual host, such as `queues`
   */
  put(kind: string, name: string, body: object): Promise<void>
  /** `repeat` runs an action periodically and `schedule` runs it once, until the scenarios are removed. */
  repeat(perSecond: number, action: () => void): void
  schedule(seconds: number, action: () => void): void
}

interface FailureScenario {
  /** The `doctor` rule that detects the scenario. */
  rule: string
  severity: 'error' | 'warning'
  /** The object that the finding names, unless it is the virtual host. */
  object?: string
  /** The application that causes the problem. */
  client?: string
  setUp(context: ScenarioContext): Promise<unknown>
}

const quorumOptions = {durable: true, arguments: {'x-queue-type': 'quorum'}}
const durableOptions = {durable: true}
const body = Buffer.alloc(100, 'x')
const deadLetterTo = (queue: string) => ({'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue})

async function fillQueue(context: ScenarioContext, queue: string, count: number): Promise<void> {
  const connection = await context.connect('filler')
  const channel = await connection.createConfirmChannel()
  for (let i = 0; i < count; i++) channel.sendToQueue(queue, body, {persistent: true})
  await channel.waitForConfirms()
  await connection.close()
}

async function keepPublishing(context: ScenarioContext, queue: string): Promise<void> {
  const channel = await (await context.connect('notifier')).createChannel()
  context.repeat(2, () => channel.sendToQueue(queue, body))
}

export const failureScenarios: readonly FailureScenario[] = [
  {
    rule: 'stuck-consumer',
    severity: 'error',
    object: 'invoices',
    client: 'billing-worker',
    async setUp(context) {
      await context.put('queues', 'invoices', quorumOptions)
      await fillQueue(context, 'invoices', 200)
      const channel = await (await context.connect('billing-worker')).createChannel()
      await channel.prefetch(50)
      await channel.consume('invoices', () => {})
    },
  },
  {
    rule: 'growing-queue',
    severity: 'warning',
    object: 'thumbnails',
    client: 'image-resizer',
    async setUp(context) {
      await context.put('queues', 'thumbnails', durableOptions)
      await fillQueue(context, 'thumbnails', 2000)
      const uploads = await (await context.connect('uploads')).createChannel()
      context.repeat(20, () => uploads.sendToQueue('thumbnails', body))
      const resizer = await (await context.connect('image-resizer')).createChannel()
      await resizer.prefetch(1)
      await resizer.consume('thumbnails', (message) => context.schedule(0.2, () => message && resizer.ack(message)))
    },
  },
  {
    rule: 'unroutable',
    severity: 'warning',
    object: 'events',
    client: 'web-shop',
    async setUp(context) {
      await context.put('exchanges', 'events', {type: 'topic', ...durableOptions})
      const channel = await (await context.connect('web-shop')).createChannel()
      context.repeat(5, () => channel.publish('events', 'order.created', body))
    },
  },
  {
    rule: 'unroutable-dead-letters',
    severity: 'warning',
    object: 'failed',
    async setUp(context) {
      const options = {durable: true, arguments: {'x-dead-letter-exchange': 'failed'}}
      for (const name of ['payments', 'refunds']) await context.put('queues', name, options)
    },
  },
  {
    rule: 'unroutable-dead-letters',
    severity: 'error',
    object: 'graveyard',
    async setUp(context) {
      await context.put('exchanges', 'graveyard', {type: 'fanout', ...durableOptions})
      await context.put('queues', 'mails', {durable: true, arguments: {'x-dead-letter-exchange': 'graveyard'}})
      const channel = await (await context.connect('mailer')).createChannel()
      await channel.consume('mails', (message) => message && channel.reject(message, false))
      await keepPublishing(context, 'mails')
    },
  },
  {
    rule: 'queue-full',
    severity: 'error',
    object: 'sms',
    async setUp(context) {
      await context.put('queues', 'sms', {durable: true, arguments: {'x-max-length': 100}})
      await fillQueue(context, 'sms', 150)
      await keepPublishing(context, 'sms')
    },
  },
  {
    rule: 'no-consumer',
    severity: 'warning',
    object: 'billing.failed',
    async setUp(context) {
      await context.put('queues', 'billing.failed', durableOptions)
      await fillQueue(context, 'billing.failed', 1756)
    },
  },
  {
    rule: 'no-consumer',
    severity: 'warning',
    object: 'exports',
    async setUp(context) {
      await context.put('queues', 'exports.failed', durableOptions)
      const args = {'x-message-ttl': 86_400_000, ...deadLetterTo('exports.failed')}
      await context.put('queues', 'exports', {durable: true, arguments: args})
      await fillQueue(context, 'exports', 500)
    },
  },
  {
    rule: 'no-consumer',
    severity: 'error',
    object: 'webhooks',
    async setUp(context) {
      await context.put('queues', 'webhooks', durableOptions)
      await keepPublishing(context, 'webhooks')
      const channel = await (await context.connect('webhook-sender')).createChannel()
      const {consumerTag} = await channel.consume('webhooks', (message) => message && channel.ack(message))
      context.schedule(3, () => channel.cancel(consumerTag))
    },
  },
  {
    rule: 'expiring-queue',
    severity: 'error',
    object: 'mails.delay',
    async setUp(context) {
      const args = {'x-message-ttl': 3_600_000, 'x-expires': 3_610_000, ...deadLetterTo('mails')}
      await context.put('queues', 'mails.delay', {durable: true, arguments: {...quorumOptions.arguments, ...args}})
      await keepPublishing(context, 'mails.delay')
    },
  },
  {
    rule: 'redelivery-loop',
    severity: 'error',
    object: 'imports',
    client: 'csv-importer',
    async setUp(context) {
      await context.put('queues', 'imports', durableOptions)
      const channel = await (await context.connect('csv-importer')).createChannel()
      channel.sendToQueue('imports', Buffer.from('poison'))
      context.repeat(1, () => channel.sendToQueue('imports', body))
      await channel.consume('imports', (message) => {
        if (message?.content.equals(body)) channel.ack(message)
        else if (message) context.schedule(0.1, () => channel.nack(message))
      })
    },
  },
  {
    rule: 'stuck-dead-letters',
    severity: 'error',
    object: 'reminders',
    async setUp(context) {
      const strategy = {'x-dead-letter-strategy': 'at-least-once', 'x-overflow': 'reject-publish'}
      const args = {...quorumOptions.arguments, ...strategy, 'x-message-ttl': 1, 'x-dead-letter-exchange': 'due'}
      await context.put('queues', 'reminders', {durable: true, arguments: args})
      await fillQueue(context, 'reminders', 20)
    },
  },
  {
    rule: 'queue-full',
    severity: 'warning',
    object: 'logs',
    async setUp(context) {
      await context.put('queues', 'logs', {durable: true, arguments: {'x-max-length-bytes': 1050}})
      await fillQueue(context, 'logs', 20)
    },
  },
  {
    rule: 'unroutable-dead-letters',
    severity: 'warning',
    object: 'undeliverable',
    async setUp(context) {
      await context.put('exchanges', 'undeliverable', {type: 'direct', ...durableOptions})
      await context.put('queues', 'shipments', {durable: true, arguments: {'x-dead-letter-exchange': 'undeliverable'}})
      await context.put('queues', 'shipments.failed', durableOptions)
      const channel = await (await context.connect('setup')).createChannel()
      await channel.bindQueue('shipments', 'amq.direct', 'shipment')
      await channel.bindQueue('shipments.failed', 'undeliverable', 'failed')
    },
  },
  {
    rule: 'unroutable-dead-letters',
    severity: 'warning',
    object: 'postponed',
    async setUp(context) {
      const args = {'x-message-ttl': 60_000, 'x-dead-letter-exchange': ''}
      await context.put('queues', 'postponed', {durable: true, arguments: args})
    },
  },
  {
    rule: 'channel-limit',
    severity: 'warning',
    client: 'thread-pool',
    async setUp(context) {
      const connection = await context.connect('thread-pool', '?channelMax=8')
      for (let i = 0; i < 8; i++) await connection.createChannel()
    },
  },
  {
    rule: 'shovel-down',
    severity: 'error',
    object: 'to-warehouse',
    async setUp(context) {
      await context.put('parameters/shovel', 'to-warehouse', {
        value: {
          'src-protocol': 'amqp091',
          'src-uri': context.uri,
          'src-queue': 'parcels',
          'dest-protocol': 'amqp091',
          'dest-uri': 'amqp://127.0.0.1:1',
          'dest-queue': 'parcels',
        },
      })
    },
  },
  {
    rule: 'federation-link-down',
    severity: 'error',
    object: 'prices',
    async setUp(context) {
      await context.put('exchanges', 'prices', {type: 'fanout', ...durableOptions})
      await context.put('parameters/federation-upstream', 'head-office', {value: {uri: 'amqp://127.0.0.1:1'}})
      const definition = {'federation-upstream': 'head-office'}
      await context.put('policies', 'federate-prices', {pattern: '^prices$', definition, 'apply-to': 'exchanges'})
    },
  },
  {
    rule: 'broken-shovel',
    severity: 'error',
    object: 'to-audit',
    async setUp(context) {
      await context.put('parameters/shovel', 'to-audit', {
        value: {
          'src-uri': context.uri,
          'src-exchange': 'amq.fanout',
          'dest-uri': context.uri,
          'dest-exchange': 'audit',
        },
      })
    },
  },
  {
    rule: 'missing-upstream',
    severity: 'error',
    object: 'federate-stock',
    async setUp(context) {
      await context.put('exchanges', 'stock', {type: 'fanout', ...durableOptions})
      await context.put('policies', 'federate-stock', {
        pattern: '^stock$',
        definition: {'federation-upstream': 'depot'},
      })
    },
  },
  {
    rule: 'missing-target',
    severity: 'warning',
    object: 'catch-quotes',
    async setUp(context) {
      await context.put('exchanges', 'quotes', {type: 'direct', ...durableOptions})
      await context.put('policies', 'catch-quotes', {pattern: '^quotes$', definition: {'alternate-exchange': 'strays'}})
    },
  },
  {
    rule: 'channel-leak',
    severity: 'warning',
    client: 'leaking-importer',
    async setUp(context) {
      const connection = await context.connect('leaking-importer')
      for (let i = 0; i < 300; i++) await connection.createChannel()
    },
  },
  {
    rule: 'connection-leak',
    severity: 'warning',
    client: 'impatient-script',
    async setUp(context) {
      for (let i = 0; i < 250; i++) await context.connect('impatient-script')
    },
  },
  {
    rule: 'ineffective-policy',
    severity: 'warning',
    object: 'limit-archive',
    async setUp(context) {
      await context.put('queues', 'archive', quorumOptions)
      const definition = {'max-length': 5000, 'queue-mode': 'lazy'}
      await context.put('policies', 'limit-archive', {pattern: '^archive$', definition, 'apply-to': 'queues'})
    },
  },
]

/**
 * Sets up all scenarios in a dedicated virtual host.
 *
 * @returns a function that removes them
 */
export async function setUpFailureScenarios(broker: BrokerInfo, vhost: string): Promise<() => Promise<void>> {
  const vhostSegment = encodeURIComponent(vhost)
  const request = async (method: string, path: string, body?: object) => {
    const {status, body: responseBody} = await callApi(broker, method, path, body)
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${JSON.stringify(responseBody)}`)
  }
  const connections: ChannelModel[] = []
  const timers: NodeJS.Timeout[] = []
  let isRunning = true
  const context: ScenarioContext = {
    uri: `amqp:///${vhostSegment}`,
    async connect(name, query = '') {
      const connection = await connect(`${broker.amqpUrl}/${vhostSegment}${query}`, {
        clientProperties: {connection_name: name},
      })
      connection.on('error', (error) => console.error(`${name}: ${error.message}`))
      connections.push(connection)
      return connection
    },
    put: (kind, name, body) => request('PUT', `/${kind}/${vhostSegment}/${encodeURIComponent(name)}`, body),
    repeat: (perSecond, action) => timers.push(setInterval(action, 1000 / perSecond)),
    schedule: (seconds, action) => void setTimeout(() => isRunning && action(), 1000 * seconds).unref(),
  }
  // An earlier run may have been killed.
  await callApi(broker, 'DELETE', `/vhosts/${vhostSegment}`)
  await request('PUT', `/vhosts/${vhostSegment}`, {})
  await request('PUT', `/permissions/${vhostSegment}/${broker.username}`, {configure: '.*', write: '.*', read: '.*'})
  for (const {setUp} of failureScenarios) await setUp(context)
  return async () => {
    isRunning = false
    for (const timer of timers) clearInterval(timer)
    await Promise.allSettled(connections.map((connection) => connection.close()))
    await request('DELETE', `/vhosts/${vhostSegment}`)
  }
}

/**
 * Blocks all publishers with a memory alarm.
 *
 * @returns a function that clears the alarm
 */
export async function raiseMemoryAlarm(broker: BrokerInfo): Promise<() => Promise<void>> {
  const setWatermark = async (fraction: string) => {
    const {exitCode, stderr} = await connectTools(broker).rabbitmqctl('set_vm_memory_high_watermark', fraction)
    if (exitCode !== 0) throw new Error(stderr)
  }
  await setWatermark('0.00000001')
  return () => setWatermark('0.5')
}
