import amqp, {type ConsumeMessage, type Options} from 'amqplib'

import type {Broker} from '../broker/index.js'

/** Without `noDelay`, a request that follows an acknowledgement waits 40 ms. */
const connect = (broker: Broker, vhost: string) =>
  amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(vhost)}`, {noDelay: true})

/** Publishes numbered messages, which can be told apart later. */
export async function fill(
  broker: Broker,
  vhost: string,
  queue: string,
  count: number,
  properties: Options.Publish = {},
): Promise<void> {
  const connection = await connect(broker, vhost)
  const channel = await connection.createConfirmChannel()
  for (let at = 0; at < count; at++) {
    channel.sendToQueue(queue, Buffer.from(`${at}`), {persistent: true, ...properties})
    if (at % 1000 === 999) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
  await connection.close()
}

/** Makes all messages of a queue dead letters. */
export async function rejectAll(broker: Broker, vhost: string, queue: string, count: number): Promise<void> {
  const connection = await connect(broker, vhost)
  const channel = await connection.createChannel()
  for (let at = 0; at < count; ) {
    const message = await channel.get(queue)
    if (!message) continue
    channel.nack(message, false, false)
    at++
  }
  // The broker answers after it has seen all rejections.
  await channel.checkQueue(queue)
  await channel.close()
  await connection.close()
}

/** Takes all messages of a queue, and returns their payloads in order. */
export async function drain(broker: Broker, vhost: string, queue: string): Promise<string[]> {
  const connection = await connect(broker, vhost)
  const channel = await connection.createChannel()
  const {messageCount} = await channel.checkQueue(queue)
  const payloads: string[] = []
  if (messageCount > 0)
    await new Promise<void>((resolve) => {
      const take = (message: ConsumeMessage | null) => {
        if (message) payloads.push(message.content.toString())
        if (payloads.length === messageCount) resolve()
      }
      // A quorum queue may lose acknowledgements that come just before the end of a channel.
      void channel.consume(queue, take, {noAck: true})
    })
  await channel.close()
  await connection.close()
  return payloads
}
