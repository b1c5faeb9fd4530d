import * as mirrors from '../../client/api/queues/mirrors.ts'
import * as quorumStatus from '../../client/api/queues/quorum_status.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {concurrency, consumeConcurrently} from '../../lib/parallel.ts'
import {formatList, pluralize} from '../../lib/text.ts'
import {supports} from '../../model/capabilities.ts'
import {needsQuorum} from '../../model/queue.ts'
import {countSpareMembers, describeOutage, describeState, isAvailable} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'
import {listVersions, type NodeState} from './nodes.ts'
import {countRequiredMirrors, formatQueueName, hasSingleCopy, type ObservedQueue} from './queues.ts'

const isReported = (members: string[] | undefined): members is string[] => members !== undefined && members.length > 0

/**
 * Lists the quorum queues and streams that lose their majority when one more of their members stops, as clauses.
 *
 * @param isUsable whether a queue's member on a node counts towards its majority
 */
export function listQuorumRisks(
  queues: readonly ObservedQueue[],
  isUsable: (queue: ObservedQueue, node: string) => boolean,
): string[] {
  return queues.filter(needsQuorum).flatMap((queue) => {
    const {members} = queue
    if (!isReported(members)) return []
    const usable = members.filter((node) => isUsable(queue, node))
    if (countSpareMembers(members, usable) > 0) return []
    const missing = members.filter((node) => !usable.includes(node))
    const command = queue.type === 'stream' ? 'streams add_replica' : 'queues add_member'
    const cause =
      missing.length > 0
        ? `it has no running member on ${formatList(missing)}`
        : `it has ${pluralize(members.length, 'member')}, on ${formatList(members)}: grow it to three with ${command}`
    return `${formatQueueName(queue)} would lose its quorum, because ${cause}`
  })
}

/** A synchronisation is requested again after this time, because the broker does not report that it has given up. */
const syncRetryMs = 15_000

/** Tracks whether the replicas of all queues have caught up, and synchronises the mirrors that lack messages. */
export class ReplicaMonitor {
  /**
   * For each quorum queue, the Raft log index at which a member counts as caught up. It is fixed at the first index
   * read from the leader, because under load the members would always trail the leader's latest index.
   */
  readonly #targets = new Map<string, number>()
  readonly #caughtUp = new Set<string>()
  readonly #syncRequestedAt = new Map<string, number>()
  readonly #isRelevant: (node: string) => boolean

  /** @param isRelevant whether to wait for the replicas on a node */
  constructor(isRelevant: (node: string) => boolean) {
    this.#isRelevant = isRelevant
  }

  /**
   * Lists the replicas that are not ready, as clauses, and starts to synchronise the mirrors among them. From 3.13.7
   * on, it requests the status of each quorum queue until that queue has caught up.
   */
  async listLagging(
    client: HttpClient,
    nodes: readonly NodeState[],
    allQueues: readonly ObservedQueue[],
  ): Promise<string[]> {
    const queues = allQueues.filter(({members}) => !isReported(members) || members.some(this.#isRelevant))
    const nodeNames = nodes.map(({name}) => name)
    await this.#synchronise(client, queues)
    const findProblem = (queue: ObservedQueue) =>
      needsQuorum(queue) ? this.#findOfflineMember(queue, nodeNames) : this.#findMissingCopy(queue, nodeNames)
    const lagging = queues.flatMap((queue) => findProblem(queue) ?? [])
    if (lagging.length > 0 || !supports(listVersions(nodes), 'quorumStatus')) return lagging
    const unchecked = queues.filter((queue) => queue.type === 'quorum' && !this.#caughtUp.has(keyOf(queue)))
    await consumeConcurrently(unchecked, async (queue) => {
      const lag = await this.#findLag(client, queue, nodeNames)
      if (lag) lagging.push(lag)
      else this.#caughtUp.add(keyOf(queue))
    })
    return lagging.sort()
  }

  #listUnsynchronised = ({slave_nodes: all = [], synchronised_slave_nodes: synchronised = []}: ObservedQueue) =>
    all.filter((node) => this.#isRelevant(node) && !synchronised.includes(node))

  /**
   * At most `concurrency` queues synchronise at once, because each is blocked and holds a batch of messages in memory.
   */
  async #synchronise(client: HttpClient, queues: readonly ObservedQueue[]): Promise<void> {
    const isDue = (queue: ObservedQueue) =>
      clock.now() - (this.#syncRequestedAt.get(keyOf(queue)) ?? Number.NEGATIVE_INFINITY) > syncRetryMs
    const unsynchronised = queues.filter((queue) => this.#listUnsynchronised(queue).length > 0)
    const idle = unsynchronised.filter(({state, statistics}) => !mirrors.isSynchronising({...statistics, state}))
    const freeSlots = Math.max(0, concurrency - (unsynchronised.length - idle.length))
    for (const queue of idle.filter(isDue).slice(0, freeSlots)) {
      await mirrors.startSynchronising(client, queue.vhost, queue.name)
      this.#syncRequestedAt.set(keyOf(queue), clock.now())
    }
  }

  #findMissingCopy(queue: ObservedQueue, nodeNames: readonly string[]): string | undefined {
    const {node = '', slave_nodes: existing = []} = queue
    // A broken queue without mirrors has nothing to catch up on, and the restart of its node may repair it.
    if (!isAvailable(queue)) return existing.length > 0 && this.#isRelevant(node) ? describeOutage(queue) : undefined
    if (hasSingleCopy(queue, nodeNames)) return undefined
    const unsynchronised = this.#listUnsynchronised(queue)
    if (unsynchronised.length > 0)
      return `${formatQueueName(queue)} has an unsynchronised mirror on ${formatList(unsynchronised)}`
    const requiredCount = countRequiredMirrors(queue, nodeNames) ?? 1
    return existing.length < requiredCount
      ? `${formatQueueName(queue)} on ${node} has ${existing.length} of ${pluralize(requiredCount, 'mirror')}`
      : undefined
  }

  #findOfflineMember(queue: ObservedQueue, nodeNames: readonly string[]): string | undefined {
    const {members, online} = queue
    if (!isReported(members) || !online) return `${formatQueueName(queue)} does not report its members`
    const offline = members.filter(
      (node) => nodeNames.includes(node) && this.#isRelevant(node) && !online.includes(node),
    )
    if (offline.length > 0) return `${formatQueueName(queue)} has no running member on ${formatList(offline)}`
    return isAvailable(queue) ? undefined : `${formatQueueName(queue)} ${describeState(queue)}`
  }

  /**
   * Only the quorum status shows lag: `online` includes drained and recovering members, and health checks ignore lag.
   */
  async #findLag(client: HttpClient, queue: ObservedQueue, nodeNames: readonly string[]): Promise<string | undefined> {
    const {replicas, isPartial} = await quorumStatus.get(client, queue.vhost, queue.name)
    if (isPartial) return `${formatQueueName(queue)} does not report the state of its members`
    const leader = replicas.find((replica) => replica['Raft State'] === 'leader')
    if (!leader) return `${formatQueueName(queue)} has no leader`
    const leaderIndex = leader['Last Written']
    if (typeof leaderIndex !== 'number') return `${formatQueueName(queue)} does not report the log index of its leader`
    const target = this.#targets.getOrInsertComputed(keyOf(queue), () => leaderIndex)
    for (const {'Node Name': name, 'Raft State': state, 'Last Written': written, Membership: membership} of replicas) {
      const node = String(name)
      if (!nodeNames.includes(node) || !this.#isRelevant(node)) continue
      const member = `the member of ${formatQueueName(queue)} on ${node}`
      if (state !== 'leader' && state !== 'follower') return `${member} is in state ${state}`
      if (typeof written !== 'number' || written < target)
        return `${member} has written ${written} of ${pluralize(target, 'log entry', 'log entries')}`
      if (membership === 'promotable') return `${member} is not a voter yet`
    }
    return undefined
  }
}
