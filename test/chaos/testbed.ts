import {once} from 'node:events'
import {cpSync} from 'node:fs'
import {connect} from 'node:net'
import {join} from 'node:path'
import {type Broker, type Cluster, type StartedBroker, startBroker, startCluster} from '../helpers/broker/index.ts'
import type {BrokerVersion} from '../helpers/broker/versions.ts'
import {NodeControl} from '../helpers/live/node_control.ts'
import {runCtl} from '../helpers/live/nodes.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {waitFor} from './wait.ts'

interface NodeStatus {
  name: string
  running: boolean
  being_drained?: boolean
  partitions?: string[]
}

/** The brokers that the rounds share: a cluster with default settings, and a single node to migrate from or to. */
export class Testbed {
  #peer: StartedBroker | undefined
  readonly version: BrokerVersion
  readonly #cluster: Cluster
  readonly control: NodeControl

  private constructor(version: BrokerVersion, cluster: Cluster, control: NodeControl) {
    this.version = version
    this.#cluster = cluster
    this.control = control
  }

  static async start(version: BrokerVersion, size: number): Promise<Testbed> {
    const cluster = await startCluster({version, size, hasDefaultIntervals: true})
    return new Testbed(version, cluster, await NodeControl.start(cluster))
  }

  get nodes() {
    return this.#cluster.nodes
  }

  node = (index: number) => this.nodes[index] as Broker

  async startPeer(): Promise<Broker> {
    this.#peer ??= await startBroker({version: this.version, hasDefaultIntervals: true})
    return this.#peer
  }

  /** Returns a node whose API responds. That of a drained node does not. */
  findServingNode = (): Promise<Broker> =>
    Promise.any(this.nodes.map((node) => sendRequest(node, 'GET', '/whoami').then(() => node)))

  /**
   * Waits until the nodes see each other and all queues are available. A drained node stays drained, because rmqctl may
   * have left it so.
   *
   * @param victims the nodes to restart if Mnesia reports a partition, which it never ends by itself
   * @returns whether there was such a partition
   */
  async awaitRecovery(victims: readonly Broker[]): Promise<boolean> {
    let wasSplit = false
    await waitFor('the cluster to recover', async () => {
      const statuses = await listNodes(await this.findServingNode())
      if (!wasSplit && statuses.some(({partitions = []}) => partitions.length > 0)) {
        wasSplit = true
        for (const victim of victims) await restartApplication(victim)
      }
      const serving = this.nodes.filter(({node}) => !statuses.find(({name}) => name === node)?.being_drained)
      return (await Promise.all(serving.map(findNodeProblems))).flat()
    })
    return wasSplit
  }

  listDrainedNodes = async (): Promise<string[]> =>
    (await listNodes(await this.findServingNode())).filter((node) => node.being_drained).map(({name}) => name)

  copyLogs(directory: string): void {
    for (const {directory: tempDirectory, node} of [...this.nodes, ...(this.#peer ? [this.#peer] : [])])
      cpSync(join(tempDirectory, node.replace(/@.*/, ''), 'log'), directory, {recursive: true})
  }

  async stop(): Promise<void> {
    await Promise.all([this.#cluster.stop(), this.#peer?.stop(), this.control.close()])
  }
}

/** Restarts RabbitMQ within its Erlang runtime, which is quicker than a restart of the node. */
async function restartApplication(node: Broker): Promise<void> {
  await runCtl(node, 'eval', 'rabbit:stop(), rabbit:start().')
}

const listNodes = (node: Broker): Promise<NodeStatus[]> =>
  sendRequest(node, 'GET', '/nodes?columns=name,running,being_drained,partitions')

async function findNodeProblems(node: Broker): Promise<string[]> {
  const socket = connect(node.amqpPort, '127.0.0.1')
  await once(socket, 'connect').finally(() => socket.destroy())
  await sendRequest(node, 'GET', '/health/checks/alarms')
  await sendRequest(node, 'GET', '/health/checks/virtual-hosts')
  const queues: {name: string; state?: string; members?: string[]; online?: string[]}[] = await sendRequest(
    node,
    'GET',
    '/queues?disable_stats=true',
  )
  return [
    ...(await listNodes(node))
      .filter(({running, partitions = []}) => !running || partitions.length > 0)
      .map(({name}) => `${node.node} does not see ${name}`),
    ...queues
      .filter(({name}) => !name.startsWith('rmqctl-'))
      .filter(
        ({state = '', members, online}) => /down|stopped|minority/.test(state) || members?.length !== online?.length,
      )
      .map(({name, state}) => `queue ${name} is ${state} on ${node.node}`),
  ]
}
