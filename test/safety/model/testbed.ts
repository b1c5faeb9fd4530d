import {connect, type Socket} from 'node:net'
import {createInterface} from 'node:readline'
import amqp, {type ChannelModel, type ConfirmChannel} from 'amqplib'
import {callApi} from '../../helpers/broker/api.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import type {Snapshot} from './probe.ts'
import {
  type Address,
  type BindingSetup,
  type Change,
  exchangeNames,
  type PolicySetup,
  type QueueSetup,
  queueNames,
  type Setup,
} from './scenarios.ts'

/** The body of a message is its ID. */
export const toId = (number: number) => `message${String(number).padStart(3, '0')}`

/** More than the default delivery limit. */
const maxRequeues = 22

const pendingDeclarations: unknown[] = Array.from({length: 4})

/** The broker starts quorum queues one by one, and fails a declaration that waits too long for its turn. */
function throttle(declare: () => Promise<unknown>): Promise<unknown> {
  const declared = Promise.allSettled([pendingDeclarations.shift()]).then(declare)
  pendingDeclarations.push(declared)
  return declared
}

/**
 * A virtual host that is driven with raw HTTP and AMQP. Every step waits until its effects have ended, so that two with
 * the same set-up keep the same messages.
 */
export class Testbed {
  /** The IDs that have been collected, once for each copy. */
  readonly kept: string[] = []
  /** The IDs that the broker has not confirmed, and that their sender therefore still has. */
  readonly unconfirmed = new Set<string>()
  snapshot: Snapshot = {queues: {}, policies: {}}
  readonly #types = new Map<string, string>()
  readonly #policyPaths = new Set<string>()
  readonly #probe: Socket
  readonly #answers: AsyncIterator<string>
  #connection: ChannelModel | undefined
  #channel!: ConfirmChannel
  readonly node: Broker
  readonly vhost: string
  readonly pauseMs: number

  /** @param pauseMs the longest TTL to wait for */
  constructor(node: Broker, probePort: number, vhost: string, pauseMs: number) {
    this.node = node
    this.vhost = vhost
    this.pauseMs = pauseMs
    this.#probe = connect({port: probePort, host: '127.0.0.1', noDelay: true})
    this.#answers = createInterface(this.#probe)[Symbol.asyncIterator]()
  }

  async declare({policies, exchanges, queues, bindings}: Setup): Promise<void> {
    this.#connection = await amqp.connect(`${this.node.amqpUrl}/${this.vhost}`, {noDelay: true})
    this.#channel = await this.#connection.createConfirmChannel()
    // The pending or the next call fails too, and with it the case.
    for (const each of [this.#connection, this.#channel])
      each.on('error', (error) => console.error(this.vhost, error.message))
    for (const policy of policies) await this.#setPolicy(policy)
    for (const {name, type, arguments: args} of exchanges)
      await this.#channel.assertExchange(name, type, {arguments: args})
    for (const queue of queues) await this.#declareQueue(queue)
    for (const binding of bindings) await this.#bind(binding)
    await this.#settle()
  }

  /** Empties the virtual host, which is much cheaper than creating another. */
  async clear(): Promise<void> {
    for (const name of queueNames) await this.#channel.deleteQueue(name)
    for (const name of exchangeNames) await this.#channel.deleteExchange(name)
    for (const path of this.#policyPaths) await callApi(this.node, 'DELETE', path)
  }

  async close(): Promise<void> {
    this.#probe.destroy()
    await this.#connection?.close()
  }

  async publish({exchange, key}: Address, id: string): Promise<void> {
    const hasTarget = exchange !== '' || key in this.snapshot.queues
    const error = await new Promise((resolve) => this.#channel.publish(exchange, key, Buffer.from(id), {}, resolve))
    if (error || !hasTarget) this.unconfirmed.add(id)
    await this.#settle()
  }

  async apply(change: Change, {bindings}: Setup): Promise<void> {
    switch (change.type) {
      case 'set policy':
      case 'update policy':
        await this.#setPolicy(change.policy)
        break
      case 'delete policy':
        await sendRequest(this.node, 'DELETE', `/${change.policy.kind}/${this.vhost}/${change.policy.name}`)
        break
      case 'delete queue':
        await this.#channel.deleteQueue(change.name)
        break
      case 'delete exchange':
        await this.#channel.deleteExchange(change.name)
        break
      case 'delete binding':
        await this.#bind(change.binding, 'unbind')
        break
      case 'replace queue':
        await this.#replace(change.queue, bindings)
    }
    await this.#settle()
  }

  /** Publishes a message to an empty queue, and rejects it: once, or with `requeue` whenever it comes back. */
  async reject(name: string, id: string, requeue: boolean): Promise<void> {
    await this.publish({exchange: '', key: name}, id)
    // Only quorum queues count deliveries.
    const deliveries = requeue && this.#types.get(name) === 'quorum' ? maxRequeues : 1
    for (let count = 0; count < deliveries && this.snapshot.queues[name]?.ready;) {
      const message = await this.#channel.get(name)
      if (message) {
        this.#channel.reject(message, requeue)
        count++
      } else await this.#settle()
    }
    // The reply shows that the channel has passed on the rejection.
    await this.#channel.prefetch(100)
    await this.#settle()
  }

  /** Empties the classic and quorum queues into `kept`. */
  async collectReady(): Promise<void> {
    const findReady = () => queueNames.find((name) => this.snapshot.queues[name]?.ready)
    for (let name = findReady(); name; name = findReady()) this.kept.push(...(await this.#drain(name)))
  }

  /** Adds all remaining messages to `kept`. */
  async collectAll(): Promise<void> {
    await this.collectReady()
    for (const [name, {held}] of Object.entries(this.snapshot.queues))
      this.kept.push(...(this.#types.get(name) === 'stream' ? await this.#readStream(name) : held))
  }

  async #drain(name: string): Promise<string[]> {
    const ids: string[] = []
    const get = () => this.#channel.get(name, {noAck: true})
    for (let message = await get(); message; message = await get()) ids.push(String(message.content))
    await this.#settle()
    return ids
  }

  async #readStream(name: string): Promise<string[]> {
    const ids: string[] = []
    this.#channel.sendToQueue(name, Buffer.from('end'))
    await this.#channel.prefetch(1000)
    return new Promise((resolve, reject) => {
      const receive = (id: string) => (id === 'end' ? resolve(ids) : ids.push(id))
      const options = {arguments: {'x-stream-offset': 'first'}}
      this.#channel.consume(name, (message) => receive(String(message?.content)), options).catch(reject)
    })
  }

  async #replace(queue: QueueSetup, bindings: readonly BindingSetup[]): Promise<void> {
    const {name} = queue
    const backlog = this.#types.get(name) === 'stream' ? [] : await this.#drain(name)
    await this.#channel.deleteQueue(name)
    // A channel remembers the type of a queue.
    await this.#channel.close()
    this.#channel = await (this.#connection as ChannelModel).createConfirmChannel()
    await this.#declareQueue(queue)
    for (const binding of bindings) if (binding.destination === name) await this.#bind(binding)
    for (const id of backlog) await this.publish({exchange: '', key: name}, id)
  }

  async #declareQueue({name, type, arguments: args}: QueueSetup): Promise<void> {
    const declare = () => this.#channel.assertQueue(name, {arguments: {...args, 'x-queue-type': type}})
    await (type === 'quorum' ? throttle(declare) : declare())
    this.#types.set(name, type)
  }

  #bind({source, destination, key}: BindingSetup, verb: 'bind' | 'unbind' = 'bind') {
    return this.#channel[`${verb}${queueNames.includes(destination) ? 'Queue' : 'Exchange'}`](destination, source, key)
  }

  #setPolicy({kind, name, ...policy}: PolicySetup) {
    const path = `/${kind}/${this.vhost}/${name}`
    this.#policyPaths.add(path)
    return sendRequest(this.node, 'PUT', path, policy)
  }

  async #settle(): Promise<void> {
    this.#probe.write(`${this.vhost} ${this.pauseMs}\n`)
    const answer = JSON.parse((await this.#answers.next()).value)
    if (answer.error) throw new Error(`vhost ${this.vhost} does not become idle: ${answer.error}`)
    this.snapshot = answer
  }
}
