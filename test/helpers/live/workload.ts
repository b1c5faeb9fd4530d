import {setTimeout as sleep} from 'node:timers/promises'

import amqp, {type ConfirmChannel, type ConsumeMessage} from 'amqplib'

import type {Broker} from '../broker/index.ts'

export interface WorkloadOptions {
  /** The clients start with the first node, and move to the next one whenever they reconnect. */
  nodes: readonly Pick<Broker, 'amqpUrl'>[]
  vhost: string
  /** It must exist: the clients declare nothing. */
  queue: string
  isStream?: boolean
  /** Default: the default exchange, with the name of the queue as the routing key. */
  route?: {exchange: string; routingKey: string}
  /** Default: the user in the nodes' URLs. */
  user?: {username: string; password: string}
  /** The time between two messages. Default: 50. */
  intervalMs?: number
  /** Whether the publisher opens a connection for each message, so that the statistics do not list it. */
  connectsPerMessage?: boolean
}

export interface WorkloadReport {
  confirmed: number
  /** The number of distinct messages that were delivered. It includes those whose confirm was lost. */
  consumed: number
  /** The IDs of the messages that were confirmed but never delivered. */
  missing: string[]
  /** The IDs in `missing` that the broker returned as unroutable before it confirmed them. */
  unroutable: string[]
  /** The number of deliveries beyond the first of each message. The publisher never sends a message twice. */
  duplicates: number
}

/** How long a client waits for a response before it tries the next node. */
const responseTimeoutMs = 10_000
const reconnectDelayMs = 200
const maxUnconfirmed = 200
const minTimerMs = 20

/**
 * A publisher with confirms and a consumer of one queue. Each has a connection of its own, and reconnects when that is
 * closed or its node does not respond. Messages are persistent, and their payload and `message_id` are `QUEUE#NUMBER`.
 */
export class Workload {
  /** The IDs of the confirmed messages. */
  readonly confirmed = new Set<string>()
  /** The number of deliveries, by ID. */
  readonly deliveries = new Map<string, number>()
  /** The number of deliveries in all. */
  deliveryCount = 0
  readonly #returned = new Set<string>()
  readonly #confirmTimes: number[] = []
  #nextId = 0
  #streamOffset: number | 'first' = 'first'
  #lastDeliveryTime = 0
  #publisher: Client | undefined
  #consumer: Client | undefined
  readonly options: WorkloadOptions

  constructor(options: WorkloadOptions) {
    this.options = options
  }

  /** Publishes a backlog as fast as possible, and resolves when `count` more messages are confirmed. */
  async fill(count: number): Promise<void> {
    const target = this.confirmed.size + count
    const client = new Client(this.options, async (channel) => {
      while (this.confirmed.size < target) {
        const length = Math.min(maxUnconfirmed, target - this.confirmed.size)
        await withTimeout(Promise.all(Array.from({length}, () => this.#publish(channel))))
      }
    })
    await client.waitUntil(() => this.confirmed.size >= target).finally(() => client.stop())
  }

  /** Starts the publisher, and resolves at its first confirm. */
  async startPublisher(): Promise<void> {
    const confirmCount = this.#confirmTimes.length
    const {connectsPerMessage, intervalMs = 50} = this.options
    this.#publisher = connectsPerMessage
      ? new Client(this.options, (channel) => this.#publishOnce(channel), intervalMs)
      : new Client(this.options, (channel, signal) => this.#publishSteadily(channel, signal))
    await this.#publisher.waitUntil(() => this.#confirmTimes.length > confirmCount)
  }

  /** Starts the consumer. Without it, the messages stay in the queue until `finish`. */
  startConsumer(): void {
    this.#consumer = new Client(this.options, (channel) => this.#consume(channel))
  }

  /** Starts the consumer and the publisher. */
  async start(): Promise<void> {
    this.startConsumer()
    await this.startPublisher()
  }

  /** Closes both connections. It can be called at any time, and more than once. */
  async stop(): Promise<void> {
    await Promise.all([this.#publisher?.stop(), this.#consumer?.stop()])
  }

  /** Returns the median number of confirms in a second, of the seconds in which the publisher had any. */
  findMedianRate(): number {
    const counts = new Map<number, number>()
    for (const time of this.#confirmTimes) {
      const second = Math.floor(time / 1000)
      counts.set(second, (counts.get(second) ?? 0) + 1)
    }
    return [...counts.values()].sort((a, b) => a - b)[counts.size >> 1] ?? 0
  }

  /**
   * Stops publishing, consumes what is left, and counts the messages by ID. A stream is read again from its start,
   * because it must still have the messages that were consumed.
   *
   * @param idleTimeoutMs how long to wait for the next delivery while messages are missing
   */
  async finish(idleTimeoutMs = 30_000): Promise<WorkloadReport> {
    await this.stop()
    if (this.options.isStream) {
      this.deliveries.clear()
      this.#streamOffset = 'first'
    }
    const listMissing = () => [...this.confirmed].filter((id) => !this.deliveries.has(id))
    this.#lastDeliveryTime = performance.now()
    this.startConsumer()
    // Duplicates may follow the last missing message.
    while (performance.now() - this.#lastDeliveryTime < (listMissing().length > 0 ? idleTimeoutMs : 2000))
      await sleep(200)
    await this.stop()
    const missing = listMissing()
    return {
      confirmed: this.confirmed.size,
      consumed: this.deliveries.size,
      missing,
      unroutable: missing.filter((id) => this.#returned.has(id)),
      duplicates: [...this.deliveries.values()].reduce((sum, count) => sum + count - 1, 0),
    }
  }

  /** Resolves to whether the broker confirmed the message. */
  #publish(channel: ConfirmChannel): Promise<boolean> {
    const {queue, route: {exchange, routingKey} = {exchange: '', routingKey: queue}} = this.options
    const messageId = `${queue}#${this.#nextId++}`
    if (channel.listenerCount('return') === 0)
      channel.on('return', ({content}) => this.#returned.add(content.toString()))
    return new Promise((resolve) => {
      const properties = {persistent: true, mandatory: true, messageId}
      channel.publish(exchange, routingKey, Buffer.from(messageId), properties, (error) => {
        if (!error) this.confirmed.add(messageId)
        resolve(!error)
      })
    })
  }

  async #publishOnce(channel: ConfirmChannel): Promise<void> {
    if (await withTimeout(this.#publish(channel))) this.#confirmTimes.push(performance.now())
  }

  async #publishSteadily(channel: ConfirmChannel, signal: AbortSignal): Promise<void> {
    const {intervalMs = 50} = this.options
    let dueTime = performance.now()
    let unconfirmed = 0
    let lastResponseTime = performance.now()
    const onResponse = (isConfirmed: boolean) => {
      unconfirmed--
      lastResponseTime = performance.now()
      if (isConfirmed) this.#confirmTimes.push(lastResponseTime)
    }
    while (performance.now() - lastResponseTime < responseTimeoutMs) {
      // A timer fires late, so a high rate takes several messages at a time.
      for (; dueTime <= performance.now(); dueTime += intervalMs) {
        if (unconfirmed >= maxUnconfirmed) continue
        unconfirmed++
        // Publishing throws on a closed channel, which ends the connection anyway.
        this.#publish(channel).then(onResponse, () => {})
      }
      await sleep(Math.max(dueTime - performance.now(), minTimerMs), undefined, {signal})
    }
  }

  /** Resolves when the broker cancels the consumer. */
  async #consume(channel: ConfirmChannel): Promise<void> {
    const {queue, isStream} = this.options
    await withTimeout(channel.prefetch(100))
    await new Promise<void>((resolve, reject) => {
      const onMessage = (message: ConsumeMessage | null) => {
        if (!message) return resolve()
        const id = message.content.toString()
        this.deliveries.set(id, (this.deliveries.get(id) ?? 0) + 1)
        this.deliveryCount++
        this.#lastDeliveryTime = performance.now()
        if (isStream) this.#streamOffset = message.properties.headers?.['x-stream-offset'] + 1
        try {
          channel.ack(message)
        } catch {
          // The channel is closing, so the message will be redelivered.
        }
      }
      const options = isStream ? {arguments: {'x-stream-offset': this.#streamOffset}} : {}
      withTimeout(channel.consume(queue, onMessage, options)).catch(reject)
    })
  }
}

/** Runs `work` on a new channel, and again on the next node whenever it ends or the channel closes. */
class Client {
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  #lastError: unknown
  readonly #options: WorkloadOptions
  readonly #work: (channel: ConfirmChannel, signal: AbortSignal) => Promise<void>
  readonly #delayMs: number

  constructor(
    options: WorkloadOptions,
    work: (channel: ConfirmChannel, signal: AbortSignal) => Promise<void>,
    delayMs = reconnectDelayMs,
  ) {
    this.#options = options
    this.#work = work
    this.#delayMs = delayMs
    this.#running = this.#run()
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#running
  }

  /** @throws Error with the last connection error, if the condition is not met within two minutes */
  async waitUntil(isMet: () => boolean): Promise<void> {
    const deadline = performance.now() + 120_000
    while (!isMet()) {
      if (performance.now() > deadline)
        throw new Error(`No confirms from queue "${this.#options.queue}"`, {cause: this.#lastError})
      await sleep(20)
    }
  }

  async #run(): Promise<void> {
    for (let attempt = 0; !this.#stopped.signal.aborted; attempt++) {
      await this.#connectAndWork(this.#buildUrl(attempt)).catch((error) => {
        this.#lastError = error
      })
      await sleep(this.#delayMs)
    }
  }

  #buildUrl(attempt: number): string {
    const {nodes, user, vhost} = this.#options
    const url = Object.assign(new URL(nodes[attempt % nodes.length]?.amqpUrl ?? ''), user)
    return `${url.href}/${encodeURIComponent(vhost)}?heartbeat=5`
  }

  async #connectAndWork(url: string): Promise<void> {
    const socket = new AbortController()
    const closed = new AbortController()
    const signal = AbortSignal.any([closed.signal, this.#stopped.signal])
    const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve))
    const onClose = () => closed.abort()
    try {
      const clientProperties = {connection_name: `workload ${this.#options.queue}`}
      const socketOptions = {noDelay: true, signal: socket.signal, clientProperties}
      const connection = await withTimeout(amqp.connect(url, socketOptions))
      connection.on('error', onClose).on('close', onClose)
      const channel = await withTimeout(connection.createConfirmChannel())
      channel.on('error', onClose).on('close', onClose)
      await Promise.race([this.#work(channel, signal), aborted])
      // Closing the channel first flushes its acknowledgements.
      await withTimeout(
        channel.close().then(() => connection.close()),
        2000,
      )
    } finally {
      closed.abort()
      // A frozen node never completes the closing handshake.
      socket.abort()
    }
  }
}

function withTimeout<T>(promise: Promise<T>, timeoutMs = responseTimeoutMs): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`No response within ${timeoutMs} ms`)), timeoutMs)
    promise.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}
