// Imitates the topologies and the traffic of messaging frameworks with amqplib.
import type {Channel} from 'amqplib'

/** Declares a topology, in which `work` is the queue of the application. Returns a function that sends one task. */
export type Topology = (channel: Channel) => Promise<() => unknown>

const body = Buffer.from('task')
const quorum = {'x-queue-type': 'quorum'}

async function declareBoundQueue(
  channel: Channel,
  name: string,
  [exchange, type, key]: [string, string, string],
  args = {},
) {
  await channel.assertExchange(exchange, type)
  await channel.assertQueue(name, {arguments: args})
  await channel.bindQueue(name, exchange, key)
}

/** The first 28 words of a routing key are the delay in seconds, in binary. Each level holds a message or passes it on. */
async function declareDelayLevels(channel: Channel): Promise<void> {
  await channel.assertExchange('delivery', 'topic')
  for (let level = 0; level < 28; level++) {
    const [name, next] = [`level-${level}`, level > 0 ? `level-${level - 1}` : 'delivery']
    const prefix = '*.'.repeat(27 - level)
    await declareBoundQueue(channel, name, [name, 'topic', `${prefix}1.#`], {
      ...quorum,
      'x-message-ttl': 1000 * 2 ** level,
      'x-dead-letter-exchange': next,
      'x-dead-letter-strategy': 'at-least-once',
      'x-overflow': 'reject-publish',
    })
    await channel.bindExchange(next, name, `${prefix}0.#`)
  }
}

const sendDelayed = (channel: Channel, seconds: number) =>
  channel.publish('level-27', [...seconds.toString(2).padStart(28, '0'), 'work'].join('.'), body)

/** With a direct exchange, Celery declares its delay levels, but neither binds nor uses them. */
export const celery: Topology = async (channel) => {
  await declareDelayLevels(channel)
  await declareBoundQueue(channel, 'work', ['work', 'direct', 'work'], quorum)
  return () => channel.publish('work', 'work', body)
}

export const nServiceBus: Topology = async (channel) => {
  await declareDelayLevels(channel)
  for (const name of ['work', 'error']) await declareBoundQueue(channel, name, [name, 'fanout', ''], quorum)
  await channel.bindExchange('work', 'delivery', '#.work')
  for (const days of [1, 7, 30]) sendDelayed(channel, days * 86_400)
  return () => sendDelayed(channel, 7)
}

/** Only the keys in the `CC` header route a retry, both into the delay queue and out of it. */
export const rascal: Topology = async (channel) => {
  await declareBoundQueue(channel, 'work', ['retry', 'topic', 'work.#'])
  const args = {'x-message-ttl': 3000, 'x-dead-letter-exchange': 'retry'}
  await declareBoundQueue(channel, 'delay', ['delay', 'topic', 'delay.3s'], args)
  return () => channel.publish('delay', 'user.created', body, {CC: ['delay.3s', 'work.user.created']})
}

/** The application itself publishes failed messages to the error queue. */
export const massTransit: Topology = async (channel) => {
  for (const name of ['work', 'work_error']) await declareBoundQueue(channel, name, [name, 'fanout', ''])
  await channel.assertExchange('OrderPlaced', 'fanout')
  await channel.bindExchange('work', 'OrderPlaced', '')
  return () => ['OrderPlaced', 'work_error'].map((exchange) => channel.publish(exchange, '', body))
}

export const springCloudStream: Topology = async (channel) => {
  const args = {'x-dead-letter-exchange': 'DLX', 'x-dead-letter-routing-key': 'work'}
  await declareBoundQueue(channel, 'work', ['orders', 'topic', '#'], args)
  await declareBoundQueue(channel, 'work.dlq', ['DLX', 'direct', 'work'])
  return () => ['orders', 'DLX'].map((exchange) => channel.publish(exchange, 'work', body))
}

/** Symfony Messenger declares the delay queue before each message, in order to renew its expiry. */
export const symfony =
  (type: string, delayMs: number): Topology =>
  async (channel) => {
    await declareBoundQueue(channel, 'work', ['messages', 'fanout', ''])
    return async () => {
      await declareBoundQueue(channel, 'delay', ['delays', 'direct', 'delay'], {
        'x-queue-type': type,
        'x-message-ttl': delayMs,
        'x-expires': delayMs + 10_000,
        'x-dead-letter-exchange': 'messages',
        'x-dead-letter-routing-key': '',
      })
      channel.publish('delays', 'delay', body)
    }
  }
