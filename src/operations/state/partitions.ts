import {usesMnesia} from '../../client/api/features.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {isPartialFailure, NothingChanged, ToolError} from '../../lib/errors.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {formatList} from '../../lib/text.ts'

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
  /** Whether the far nodes are known to be running. If not, they are at least half, and stopped or unreachable. */
  isCertain: boolean
}

/** Lists the cluster members. The list is empty if the user lacks the monitoring tag. */
const listMembers = async (client: HttpClient): Promise<nodes.ClusterNode[]> => (await nodes.listStates(client)) ?? []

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
  `${describeSplit(split)}, and ending it could discard changes. First choose the side to keep, and stop or restart the nodes of the other.`

/**
 * Checks that no network partition is known: `GET /api/nodes`. It always passes without the monitoring tag.
 *
 * @throws NothingChanged (69)
 */
export async function assertNoPartition(client: HttpClient): Promise<void> {
  const split = await findSplit(client, await listMembers(client))
  if (split?.isCertain) throw new NothingChanged(formatRefusal(split), 'unavailable')
}

export interface GuardOptions {
  /** Names the cluster in messages, if the command involves two. */
  name?: string
  /** Whether a refusal would do more harm than the partition, as for a rollback that applications are waiting for. */
  mustProceed?: boolean | undefined
  /** Whether the command writes through another client, as a move does. The guard then assumes that it makes changes. */
  hasSeparateWriter?: boolean
}

/**
 * Keeps a command of several steps from reporting success for changes that the end of a network partition may discard. It
 * reads `GET /api/nodes` before the first change and after the last. It cannot check anything without the monitoring tag.
 */
export class PartitionGuard {
  readonly #cluster: {readonly client: HttpClient}
  readonly #options: GuardOptions
  readonly #prefix: string
  #hasSeveralNodes = false
  /** Whether half of the nodes or more were absent from the start, of which `checkBefore` has warned. */
  #beganWithoutMajority = false

  /** @param cluster its `client` is read for each check, because a command may change its own password in between */
  constructor(cluster: {readonly client: HttpClient}, options: GuardOptions = {}) {
    this.#cluster = cluster
    this.#options = options
    this.#prefix = options.name === undefined ? '' : `on ${options.name}, `
  }

  /**
   * Refuses to begin during a network partition. Only warns with `mustProceed`, or if the other nodes may merely be stopped.
   *
   * @throws NothingChanged (69)
   */
  async checkBefore(): Promise<void> {
    const {client} = this.#cluster
    const members = await listMembers(client)
    this.#hasSeveralNodes = members.length > 1
    const split = await findSplit(client, members)
    if (!split) return
    if (split.isCertain && !this.#options.mustProceed)
      throw new NothingChanged(`${this.#prefix}${formatRefusal(split)}`, 'unavailable')
    this.#beganWithoutMajority = !split.isCertain
    const risk = split.isCertain
      ? 'Ending it could discard changes'
      : 'If the cause is a network partition, changes may be lost'
    client.warn(`${this.#prefix}${describeSplit(split)}. ${risk}.`)
  }

  /**
   * Returns why the command's changes may be lost, as a clause: there is a network partition, or the serving node has lost
   * its majority since `checkBefore`. If the broker cannot be read, it warns and returns `undefined`.
   */
  async findRiskAfter(): Promise<string | undefined> {
    const {client} = this.#cluster
    const hasChanges = client.changes.hasStarted || this.#options.hasSeparateWriter
    // The login is refused if the command has deleted its own user or replaced its password hash.
    if (!this.#hasSeveralNodes || !hasChanges || client.login.isRefused) return undefined
    try {
      const split = await findSplit(client, await listMembers(client))
      const isNewRisk = split && (split.isCertain || !this.#beganWithoutMajority)
      return isNewRisk ? `${this.#prefix}${describeSplit(split)}` : undefined
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      client.warn(`${this.#prefix}rmqctl could not check for a network partition after its changes: ${error.message}`)
      return undefined
    }
  }

  /** Shows the result of `findRiskAfter`, if any, as a warning. */
  async warnOfRiskAfter(): Promise<void> {
    const risk = await this.findRiskAfter()
    if (risk) this.#cluster.client.warn(`the changes made may be lost: ${risk}.`)
  }
}

/**
 * Runs `work`, and then asks the guards, whose `checkBefore` has passed, whether its changes may be lost. After a
 * partial failure, that is only a warning.
 *
 * @throws ToolError (3) if the work has succeeded, but its changes may be lost
 */
export async function withFinalPartitionCheck(
  guards: readonly PartitionGuard[],
  work: () => Promise<void>,
): Promise<void> {
  try {
    await work()
  } catch (error) {
    if (isPartialFailure(error)) await mapConcurrently(guards, (guard) => guard.warnOfRiskAfter())
    throw error
  }
  const risks = (await mapConcurrently(guards, (guard) => guard.findRiskAfter())).flatMap((risk) => risk ?? [])
  if (risks.length === 0) return
  throw new ToolError(
    `the command has finished, but its changes may be lost: ${risks.join('; ')}. When the cluster has recovered, check the result, and run the command again if necessary.`,
    'partial',
  )
}
