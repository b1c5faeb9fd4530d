import {usesMnesia} from '../../client/api/features.js'
import * as nodes from '../../client/api/nodes/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {NothingChanged, ToolError} from '../../lib/errors.js'
import {formatList} from '../../lib/text.js'

/**
 * The two sides of a cluster whose metadata store is Mnesia, as the serving node sees them. Each side of a network
 * partition accepts changes, and the side that is restarted to end the partition loses them. Khepri has no such state,
 * because only a majority of its nodes can commit a change.
 *
 * @see https://www.rabbitmq.com/docs/partitions#recovering
 */
interface Split {
  /** The serving node and the nodes that share its metadata. */
  near: string[]
  far: string[]
  /**
   * Whether the far nodes are known to be running. Otherwise they are half of the cluster or more, and may be either
   * stopped or unreachable.
   */
  isCertain: boolean
}

/** Finds a certain or possible network partition. It sends no request if all `members` are running. */
async function findSplit(client: HttpClient, members: readonly nodes.ClusterNode[]): Promise<Split | undefined> {
  const near = members.filter(({running}) => running).map(({name}) => name)
  const absent = members.filter(({running}) => !running).map(({name}) => name)
  if (absent.length === 0) return undefined
  const detached = (await nodes.listDetached(client)).filter((name) => absent.includes(name))
  const isCertain = detached.length > 0
  if (!isCertain && near.length > absent.length) return undefined
  return (await usesMnesia(client)) ? {near, far: isCertain ? detached : absent, isCertain} : undefined
}

function describeSplit({near, far, isCertain}: Split): string {
  return isCertain
    ? `a network partition separates ${formatList(near)} from ${formatList(far)}`
    : `${formatList(near)} cannot reach ${formatList(far)}`
}

const formatRefusal = (split: Split) =>
  `${describeSplit(split)}, so changes may be lost: first choose the side to keep, and stop or restart the nodes of the other.`

/**
 * Checks that no network partition is known to split the cluster: `GET /api/nodes`. It always passes for users without the
 * monitoring tag, who cannot see nodes.
 *
 * @throws NothingChanged (69)
 */
export async function assertNoPartition(client: HttpClient): Promise<void> {
  const split = await findSplit(client, (await nodes.listStates(client)) ?? [])
  if (split?.isCertain) throw new NothingChanged(formatRefusal(split), 'unavailable')
}

interface GuardOptions {
  /** Names the cluster in messages, if the command involves two. */
  name?: string
  /** Whether the command undoes an earlier one. A rollback is not refused, because applications may be waiting for it. */
  isRollback?: boolean | undefined
}

/**
 * Keeps a command of several steps from reporting success for changes that the end of a network partition may discard. It
 * checks `GET /api/nodes` before the first change and after the last. It cannot check anything without the monitoring tag.
 */
export class PartitionGuard {
  readonly #cluster: {readonly client: HttpClient}
  readonly #prefix: string
  readonly #isRollback: boolean
  #hasSeveralNodes = false
  /** Whether `checkBefore` has found half of the nodes or more absent. */
  #hasWarned = false

  /** @param cluster its `client` is read for each check, because a command may change its own password in between */
  constructor(cluster: {readonly client: HttpClient}, {name, isRollback = false}: GuardOptions = {}) {
    this.#cluster = cluster
    this.#prefix = name === undefined ? '' : `on ${name}, `
    this.#isRollback = isRollback
  }

  /**
   * Refuses to begin during a network partition. Only warns if the other nodes may merely be stopped.
   *
   * @throws NothingChanged (69)
   */
  async checkBefore(): Promise<void> {
    const {client} = this.#cluster
    const members = (await nodes.listStates(client)) ?? []
    const split = await findSplit(client, members)
    this.#hasSeveralNodes = members.length > 1
    this.#hasWarned = split?.isCertain === false
    if (split?.isCertain && !this.#isRollback)
      throw new NothingChanged(`${this.#prefix}${formatRefusal(split)}`, 'unavailable')
    if (split?.isCertain === false)
      client.warn(`${this.#prefix}${describeSplit(split)}. If the cause is a network partition, changes may be lost.`)
  }

  /**
   * Checks that there is no network partition, and that the serving node has not lost its majority since `checkBefore`. Only
   * warns if the broker cannot be read, because the command itself has succeeded.
   *
   * @throws ToolError (3)
   */
  async checkAfter(): Promise<void> {
    if (!this.#hasSeveralNodes) return
    const {client} = this.#cluster
    const split = await nodes
      .list(client, ['name', 'running'])
      .then((members) => findSplit(client, members))
      .catch((error) => this.#warnOfFailedCheck(error))
    if (!split || (!split.isCertain && this.#hasWarned)) return
    throw new ToolError(
      `the command has finished, but its changes may be lost: ${this.#prefix}${describeSplit(split)}. When the cluster has recovered, check the result, and run the command again if necessary.`,
      'partial',
    )
  }

  #warnOfFailedCheck(error: unknown): undefined {
    if (!(error instanceof ToolError)) throw error
    this.#cluster.client.warn(`${this.#prefix}the final check for a network partition failed: ${error.message}`)
  }
}
