/** Keeps the broker on the AMQP port of its argument busy, and answers each message of its parent with a description. */
import amqp from 'amqplib'

const url = `amqp://127.0.0.1:${process.argv[2]}`
const queueCount = 5
const messagesPerSecond = 10
const connectionSeconds = 10

process.on('disconnect', () => process.exit())

const channel = await (await amqp.connect(url)).createChannel()
for (let index = 0; index < queueCount; index++) {
  const {queue} = await channel.assertQueue(`busy.${index}`, {arguments: {'x-queue-type': 'quorum'}})
  await channel.consume(queue, (message) => message && channel.ack(message))
  setInterval(() => channel.sendToQueue(queue, Buffer.alloc(100)), 1000 / messagesPerSecond)
}

setInterval(async () => {
  const connection = await amqp.connect(url)
  await connection.createChannel()
  setTimeout(() => connection.close(), connectionSeconds * 1000)
}, 1000)

process.on('message', () =>
  process.send?.(
    `A client connects every second and stays for ${connectionSeconds} seconds. Each of ${queueCount} quorum queues gets and delivers ${messagesPerSecond} messages per second.`,
  ),
)
