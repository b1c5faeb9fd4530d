import {randomUUID} from 'node:crypto'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp, {type Channel, type ConfirmChannel, type ConsumeMessage, type GetMessage, type Options} from 'amqplib'

import type {Broker} from '../broker/index.ts'

/** Without `noDelay`, a request that follows an acknowledgement waits 40 ms. */
const connect = (broker: Broker, vhost: string) =>
  amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(vhost)}`, {noDelay: true})

/** Gets the next message without acknowledging it. @throws Error if the queue stays empty for a minute */
async function getNext(channel: Channel, queue: string): Promise<GetMessage> {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await sleep(10)) {
    const message = await channel.get(queue)
    if (message) return message
  }
  throw new Error(`queue '${queue}' has no more messages`)
}

/** Publishes messages whose payloads are consecutive numbers, starting at 0. */
export async function fillQueue(
  broker: Broker,
  vhost: string,
  queue: string,
  count: number,
  properties: Options.Publish = {},
): Promise<void> {
  const connection = await connect(broker, vhost)
  await publishNumbers(await connection.createConfirmChannel(), '', queue, count, properties)
  await connection.close()
}

/** Like `fillQueue`, through a temporary exchange. A replacement waits for the default exchange to rest after its use. */
export const fillQueueByExchange: typeof fillQueue = async (broker, vhost, queue, count, properties = {}) => {
  const connection = await connect(broker, vhost)
  const channel = await connection.createConfirmChannel()
  const {exchange} = await channel.assertExchange(`fill-${randomUUID()}`, 'fanout')
  await channel.bindQueue(queue, exchange, '')
  await publishNumbers(channel, exchange, queue, count, properties)
  await channel.deleteExchange(exchange)
  await connection.close()
}

async function publishNumbers(
  channel: ConfirmChannel,
  exchange: string,
  routingKey: string,
  count: number,
  properties: Options.Publish,
): Promise<void> {
  for (let index = 0; index < count; index++) {
    channel.publish(exchange, routingKey, Buffer.from(`${index}`), {persistent: true, ...properties})
    if (index % 1000 === 999) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
}

/** Rejects `count` messages of a queue without requeueing, so that they are dead-lettered. */
export async function rejectAll(broker: Broker, vhost: string, queue: string, count: number): Promise<void> {
  const connection = await connect(broker, vhost)
  const channel = await connection.createChannel()
  for (let index = 0; index < count; index++) channel.nack(await getNext(channel, queue), false, false)
  // The broker responds only after it has received all rejections.
  await channel.checkQueue(queue)
  await channel.close()
  await connection.close()
}

/**
 * Consumes as many messages as a queue has ready, and returns their payloads in order. If more are published or
 * requeued meanwhile, the surplus stays in the queue; automatic acknowledgement would discard it.
 */
export async function drainQueue(broker: Broker, vhost: string, queue: string): Promise<string[]> {
  const connection = await connect(broker, vhost)
  const channel = await connection.createChannel()
  const {messageCount} = await channel.checkQueue(queue)
  const payloads: string[] = []
  if (messageCount > 0)
    await new Promise<void>((resolve) => {
      const onMessage = (message: ConsumeMessage | null) => {
        if (!message || payloads.length === messageCount) return
        payloads.push(message.content.toString())
        const isLast = payloads.length === messageCount
        // In batches, because a channel buffers a burst of acknowledgements for a quorum queue and drops them on close.
        if (isLast || payloads.length % 1000 === 0) channel.ack(message, true)
        if (isLast) resolve()
      }
      void channel.consume(queue, onMessage)
    })
  await channel.close()
  await connection.close()
  return payloads
}

/** Runs `action` while a client holds the first message of a queue unacknowledged. */
export async function whileUnacknowledged<T>(broker: Broker, vhost: string, queue: string, action: () => Promise<T>) {
  const connection = await connect(broker, vhost)
  try {
    await getNext(await connection.createChannel(), queue)
    return await action()
  } finally {
    await connection.close()
  }
}

/**
 * Fails the delivery of the first `count` messages of a queue, `times` each. 4.3 counts basic.reject, but not basic.nack.
 *
 * @returns how many of the deliveries were redeliveries
 */
export async function requeueHead(
  broker: Broker,
  vhost: string,
  queue: string,
  count: number,
  times: number,
): Promise<number> {
  const connection = await connect(broker, vhost)
  const channel = await connection.createChannel()
  const countReady = async () => (await channel.checkQueue(queue)).messageCount
  const total = await countReady()
  let redeliveryCount = 0
  for (let round = 0; round < times; round++) {
    const messages = []
    while (messages.length < count) messages.push(await getNext(channel, queue))
    redeliveryCount += messages.filter(({fields}) => fields.redelivered).length
    for (const message of messages) channel.reject(message, true)
    while ((await countReady()) < total) await sleep(10)
  }
  await channel.close()
  await connection.close()
  return redeliveryCount
}

/** Publishes a message whose `correlation_id` is not UTF-8. amqplib accepts only text, so the frame is patched. */
export async function publishBinaryId(broker: Broker, vhost: string, queue: string, payload: string): Promise<void> {
  const connection = await connect(broker, vhost)
  const channel = await connection.createConfirmChannel()
  const {stream} = connection.connection as unknown as {stream: {write: (frame: Buffer) => boolean}}
  const write = stream.write.bind(stream)
  stream.write = (frame) => write(Buffer.from(frame.toString('latin1').replace('<id>', '\xff\xfe\xfd\xfc'), 'latin1'))
  channel.sendToQueue(queue, Buffer.from(payload), {persistent: true, correlationId: '<id>'})
  await channel.waitForConfirms()
  await connection.close()
}
