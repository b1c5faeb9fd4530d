import {setTimeout as sleep} from 'node:timers/promises'
import {temporaryObjectName} from '../../src/operations/temporary.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {drainQueue} from '../helpers/live/queue_messages.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {Workload, type WorkloadOptions} from '../helpers/live/workload.ts'
import {countLost, type History, type Tally, tally} from './check.ts'
import type {QueuePlan, RoundPlan} from './plan.ts'
import {createTopology, type Definitions, password} from './topology.ts'

/** How long to wait for the next delivery while messages are missing. */
const idleTimeoutMs = 30_000
/** How long to wait for duplicates after the last missing message. */
const quietMs = 2000

/** A virtual host with the planned queues, and their clients. Its user has the same name as the virtual host. */
export class Application {
  /** The other queue in which the messages of a queue may be, because the operation moves them. */
  moves: Record<string, string> = {}
  readonly #publishers: {queue: string; workload: Workload}[] = []
  readonly #consumers: {queue: string; workload: Workload}[] = []
  readonly #consumedQueues = new Set<string>()
  readonly #backlogs = new Map<string, string[]>()
  #nodes: readonly Broker[] = []
  readonly vhost: string
  readonly #plan: RoundPlan

  constructor(vhost: string, plan: RoundPlan) {
    this.vhost = vhost
    this.#plan = plan
  }

  /** Creates the topology on a cluster, and publishes the backlogs. */
  async deploy(nodes: readonly Broker[], definitions: Definitions): Promise<void> {
    this.#nodes = nodes
    const findNode = (name: string) =>
      nodes[(this.#plan.queues.find((queue) => queue.name === name)?.node ?? 0) % nodes.length] as Broker
    await createTopology(nodes[0] as Broker, this.vhost, definitions, findNode)
    for (const queue of this.#plan.queues) {
      const workload = this.#addPublisher(queue, nodes)
      if (queue.backlog > 0) await workload.fill(queue.backlog)
      this.#backlogs.set(queue.name, [...workload.confirmed])
    }
  }

  /** Starts a publisher for each queue on the nodes of a cluster. */
  async startPublishers(nodes = this.#nodes): Promise<void> {
    await Promise.all(this.#plan.queues.map((queue) => this.#addPublisher(queue, nodes).startPublisher()))
  }

  /** Starts a publisher that connects for each message, and sends it to a queue through the default exchange. */
  async startTransientPublisher(queue: string): Promise<void> {
    const number = this.#publishers.length
    const route = {exchange: '', routingKey: queue}
    const workload = this.#createWorkload(`${queue}/${number}`, this.#nodes, number, {route, connectsPerMessage: true})
    this.#publishers.push({queue, workload})
    await workload.startPublisher()
  }

  /** Starts a consumer for each of the queues that has none. By default, these are the planned consumers. */
  startConsumers(queues = this.#plan.queues.filter(({hasConsumer}) => hasConsumer).map(({name}) => name)): void {
    for (const queue of queues.filter((name) => !this.#consumedQueues.has(name))) {
      const workload = this.#createWorkload(queue, this.#nodes, this.#consumers.length + 1)
      workload.startConsumer()
      this.#consumers.push({queue, workload})
      this.#consumedQueues.add(queue)
    }
  }

  /** Stops all clients on the current cluster, and starts the consumers on another one. */
  async moveTo(nodes: readonly Broker[]): Promise<void> {
    await this.#stop(({options}) => options.nodes.some((node) => !nodes.includes(node as Broker)))
    this.#nodes = nodes
    this.startConsumers()
  }

  /** Returns the IDs of the messages that a queue had before the operation. */
  backlogOf = (queue: string): string[] => this.#backlogs.get(queue) ?? []

  /** The median number of confirms per second of the slowest publisher that stays connected, or 0 before the publishers start. */
  get measuredRate(): number {
    const steady = this.#publishers.filter(({workload}) => !workload.options.connectsPerMessage)
    const rates = steady.map(({workload}) => workload.findMedianRate()).filter((rate) => rate > 0)
    return rates.length > 0 ? Math.min(...rates) : 0
  }

  get history(): History {
    const confirmed = new Map<string, string[]>()
    const delivered = new Map<string, string[]>()
    for (const {queue, workload} of this.#publishers)
      confirmed.set(queue, [...(confirmed.get(queue) ?? []), ...workload.confirmed])
    for (const {queue, workload} of this.#consumers) {
      const ids = [...workload.deliveries].flatMap(([id, count]) => Array<string>(count).fill(id))
      delivered.set(queue, [...(delivered.get(queue) ?? []), ...ids])
    }
    return {confirmed, delivered}
  }

  /** Whether a consumer of a queue has received a message. */
  hasReceived = (queue: string, id: string): boolean =>
    this.#consumers.some((consumer) => consumer.queue === queue && consumer.workload.deliveries.has(id))

  /**
   * Waits until `isComplete` holds and the deliveries have paused, or until none has come for a long time. The consumers
   * share this process, so `isComplete` is not called while they are busy.
   */
  async awaitDeliveries(isComplete: () => boolean, countDeliveries: () => number): Promise<void> {
    let count = -1
    let changedAt = Date.now()
    const isIdleFor = (ms: number) => Date.now() - changedAt >= ms
    while (!isIdleFor(idleTimeoutMs) && !(isIdleFor(quietMs) && isComplete())) {
      await sleep(500)
      if (countDeliveries() !== count) [count, changedAt] = [countDeliveries(), Date.now()]
    }
  }

  /** Stops the publishers, consumes all queues, and counts the messages. */
  async finish(): Promise<Tally> {
    await Promise.all(this.#publishers.map(({workload}) => workload.stop()))
    this.startConsumers(this.#plan.queues.map(({name}) => name))
    await this.awaitDeliveries(
      () => countLost(tally(this.history, this.moves)) === 0,
      () => this.#consumers.reduce((sum, {workload}) => sum + workload.deliveryCount, 0),
    )
    await this.stop()
    const result = tally(this.history, this.moves)
    return countLost(result) === 0 ? result : tally({...this.history, remaining: await this.#drainAll()}, this.moves)
  }

  /** Drains the queues and their temporary queues as an administrator, because the application's user may be blocked. */
  async #drainAll(): Promise<Map<string, string[]>> {
    const broker = this.#nodes[0] as Broker
    const existing: {name: string}[] = await sendRequest(broker, 'GET', `/queues/${this.vhost}?disable_stats=true`)
    const remaining = new Map<string, string[]>()
    for (const {name} of this.#plan.queues) {
      const locations = existing.filter((each) =>
        [name, temporaryObjectName({kind: 'queue', name})].includes(each.name),
      )
      remaining.set(
        name,
        (await Promise.all(locations.map((each) => drainQueue(broker, this.vhost, each.name)))).flat(),
      )
    }
    return remaining
  }

  stop = () => this.#stop(() => true)

  /** Deletes the virtual host and the user from a cluster. */
  async remove(broker: Broker): Promise<void> {
    for (const kind of ['vhosts', 'users']) await sendRequest(broker, 'DELETE', `/${kind}/${this.vhost}`)
  }

  async #stop(isSelected: (workload: Workload) => boolean): Promise<void> {
    const workloads = [...this.#publishers, ...this.#consumers].map(({workload}) => workload)
    await Promise.all(workloads.filter(isSelected).map((workload) => workload.stop()))
    this.#consumedQueues.clear()
  }

  /** A workload prefixes its IDs with its `queue`, so each publisher gets a name of its own. */
  #addPublisher({name, exchange}: QueuePlan, nodes: readonly Broker[]): Workload {
    const number = this.#publishers.length
    const workload = this.#createWorkload(`${name}/${number}`, nodes, number, {route: {exchange, routingKey: name}})
    this.#publishers.push({queue: name, workload})
    return workload
  }

  /** @param offset spreads the clients over the nodes */
  #createWorkload(
    queue: string,
    nodes: readonly Broker[],
    offset: number,
    options: Pick<WorkloadOptions, 'route' | 'connectsPerMessage'> = {},
  ) {
    return new Workload({
      nodes: nodes.map((_, index) => nodes[(index + offset) % nodes.length] as Broker),
      vhost: this.vhost,
      user: {username: this.vhost, password},
      queue,
      intervalMs: 1000 / this.#plan.publishRate,
      ...options,
    })
  }
}
