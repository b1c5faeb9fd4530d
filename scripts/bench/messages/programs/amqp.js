// Does a job with amqplib, and acknowledges a message only once it is confirmed or on disk.
// The baselines are JavaScript, because stripping types would add to their CPU time.
import {fsyncSync, openSync, readFileSync, writeFileSync} from 'node:fs'
import amqp from 'amqplib'

/** @import {ConsumeMessage} from 'amqplib' */

/** @type {import('../jobs.ts').Task & {job: import('../jobs.ts').JobName}} */
const task = JSON.parse(String(process.argv[2]))
const batchSize = 100
const connection = await amqp.connect(`${task.amqpUrl}/${task.vhost}`, {noDelay: true})
const channel = await connection.createConfirmChannel()

/**
 * Passes the messages that the source has now to `store` in batches, and then acknowledges them.
 *
 * @param {(batch: ConsumeMessage[]) => Promise<void> | void} store
 */
async function consume(store) {
  /** @type {PromiseWithResolvers<void>} */
  const {promise: finished, resolve} = Promise.withResolvers()
  /** @type {ConsumeMessage[]} */
  const pending = []
  let [receivedCount, stored] = [0, Promise.resolve()]
  await channel.prefetch(10 * batchSize)
  await channel.consume('source', (message) => {
    if (!message || receivedCount === task.messageCount) return
    pending.push(message)
    const isLast = ++receivedCount === task.messageCount
    if (pending.length < batchSize && !isLast) return
    stored = Promise.all([stored, store(pending.splice(0))]).then(() => channel.ack(message, true))
    if (isLast) resolve(stored)
  })
  await finished
}

/** @param {(headers: Record<string, string>) => string} findQueue */
const move = (findQueue) =>
  consume((batch) => {
    for (const {content, properties} of batch)
      channel.sendToQueue(findQueue(properties.headers ?? {}), content, properties)
    return channel.waitForConfirms()
  })

function backup() {
  const descriptor = openSync(task.file, 'wx')
  return consume((batch) => {
    for (const {fields, properties, content} of batch)
      writeFileSync(descriptor, `${JSON.stringify({...fields, properties, payload: content.toString()})}\n`)
    fsyncSync(descriptor)
  })
}

async function restore() {
  for (const [index, line] of readFileSync(task.file, 'utf8').trimEnd().split('\n').entries()) {
    const {queue, payload, properties} = JSON.parse(line)
    channel.sendToQueue(queue, Buffer.from(payload), {
      deliveryMode: properties.delivery_mode,
      headers: properties.headers,
    })
    if (index % 1000 === 999) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
}

const jobs = {
  backup,
  restore,
  move: () => move(() => 'target'),
  filteredMove: () => move(({parity}) => (parity === 'even' ? 'target' : 'source')),
  requeue: () => move((headers) => String(headers['x-last-death-queue'])),
}
await jobs[task.job]()
await channel.close()
await connection.close()
