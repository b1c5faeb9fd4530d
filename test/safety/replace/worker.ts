import {setTimeout as sleep} from 'node:timers/promises'
import amqp from 'amqplib'
import {expect, onTestFinished} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'

/**
 * Asserts that each confirmed message of a stopped client was either consumed or is in its queue, and drains the queue.
 * The broker may requeue the client's unacknowledged messages only after it has closed the connection.
 */
export async function expectNoLoss(
  broker: Broker,
  vhost: string,
  {queue, confirmed, done}: {queue: string; confirmed: string[]; done: string[]},
): Promise<void> {
  const received = new Set(done)
  const listMissing = async () => {
    for (const id of await drainQueue(broker, vhost, queue)) received.add(id)
    return confirmed.filter((id) => !received.has(id))
  }
  const message = `messages lost from ${queue}, whose last confirmed one is ${confirmed.at(-1)}`
  await expect.poll(listMissing, {interval: 250, message}).toEqual([])
}

/** A client that publishes directly to its queue, consumes from it slowly, and reconnects when it is disconnected. */
export class Worker {
  readonly queue = 'jobs'
  readonly confirmed: string[] = []
  readonly done: string[] = []
  reconnects = -1
  /** Whether it rejects each message, instead of acknowledging it. */
  rejects = false
  #isStopped = false
  #running: Promise<void> | undefined
  #nextId = 0
  readonly #port: number
  readonly #vhost: string
  readonly #shouldDeclare: boolean

  /** @param shouldDeclare whether it declares its queue, without a type, on every connection */
  constructor(port: number, vhost: string, shouldDeclare = false) {
    this.#port = port
    this.#vhost = vhost
    this.#shouldDeclare = shouldDeclare
  }

  async start() {
    this.#running = this.#run()
    onTestFinished(() => this.stop())
    await expect.poll(() => this.confirmed).not.toEqual([])
  }

  async stop() {
    this.#isStopped = true
    await this.#running
  }

  async #run() {
    while (!this.#isStopped) {
      try {
        await this.#work()
      } catch {
        await sleep(500)
      }
    }
  }

  async #work() {
    const connection = await amqp.connect(
      `amqp://worker:s3cret@127.0.0.1:${this.#port}/${encodeURIComponent(this.#vhost)}`,
      {
        clientProperties: {connection_name: 'worker'},
      },
    )
    this.reconnects++
    connection.on('error', () => {})
    const channel = await connection.createConfirmChannel()
    channel.on('error', () => {})
    if (this.#shouldDeclare) await channel.assertQueue(this.queue)
    await channel.prefetch(20)
    await channel.consume(this.queue, (message) => {
      if (!message) return
      setTimeout(() => {
        try {
          if (this.rejects) return channel.reject(message, false)
          channel.ack(message)
          this.done.push(message.content.toString())
        } catch {
          // The message is requeued.
        }
      }, 20)
    })
    let isClosed = false
    connection.on('close', () => {
      isClosed = true
    })
    while (!isClosed && !this.#isStopped) {
      const id = `${this.#nextId++}`
      await new Promise<void>((resolve) => {
        connection.once('close', resolve)
        channel.sendToQueue(this.queue, Buffer.from(id), {persistent: true}, (error) => {
          if (!error) this.confirmed.push(id)
          connection.off('close', resolve)
          resolve()
        })
      })
      await sleep(10)
    }
    if (!isClosed) await connection.close()
  }
}
