import {areAllInService} from '../../../client/api/nodes/index.ts'
import {findLogPosition} from '../../../client/api/queues/quorum_status.ts'
import {createRequest, toQuery} from '../../../client/api/queues/request.ts'
import {maxNamedObjects, normalizeQueue} from '../../../client/api/queues/single.ts'
import {queueTotalsOnly} from '../../../client/api/statistics.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {path} from '../../../client/http/path.ts'
import {groupBy} from '../../../lib/collections.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import type {Queue} from '../../../model/queue.ts'
import {availabilityFields, hasNoReplica, noReplicaAdvice, replicaStartMs} from '../../../model/queue_counts.ts'
import {leaderlessProblem, selectLeaderless} from '../../state/leaderless_queues.ts'
import type {DefinitionItem} from '../kinds/kind.ts'
import {describeItemWithVhost} from '../load/naming.ts'
import {toResourceRef} from './live_state.ts'

/** How long to wait for the state of a queue. It is short, because the broker reports a queue without replicas at once. */
const responseTimeoutMs = 2000

/** A quorum queue of which no replica is running, or none has ever been the leader. */
interface UnusableQueue<T> {
  queue: T
  /** Whether the queue's nodes are known to be in service, so that starting a node cannot repair it. */
  isBroken: boolean
  /** A message that names the queue and gives advice, without a full stop. */
  description: string
}

/**
 * Finds the quorum queues that an interrupted declaration may have left without a running replica, or without a leader.
 * Leaders are checked only for up to `maxNamedObjects` queues, because no listing reveals that a queue lacks one.
 */
export async function findUnusableQueues<T extends DefinitionItem>(
  client: HttpClient,
  quorumQueues: readonly T[],
): Promise<UnusableQueue<T>[]> {
  if (quorumQueues.length > maxNamedObjects) return findWithoutReplica(client, quorumQueues)
  const suspects = await omitQueuesWithLeader(client, quorumQueues)
  const refs = suspects.map((queue) => ({...toResourceRef(queue.item), queue}))
  const [withoutReplica, leaderless] = await Promise.all([
    findWithoutReplica(client, suspects),
    selectLeaderless(client, refs),
  ])
  const describe = (queue: T) => `${describeQueue(queue)} exists, but ${leaderlessProblem}`
  return [...withoutReplica, ...leaderless.map(({queue}) => ({queue, isBroken: true, description: describe(queue)}))]
}

/** Omits the queues that are known to have a leader, so that a healthy queue costs one request instead of two. */
async function omitQueuesWithLeader<T extends DefinitionItem>(client: HttpClient, queues: readonly T[]): Promise<T[]> {
  const sender = client.withResponseTimeout(Math.min(responseTimeoutMs, client.remainingMs / 4))
  const positions = await mapConcurrently(queues, ({item}) => {
    const {vhost, name} = toResourceRef(item)
    return findLogPosition(sender, vhost, name)
  }).catch(ignoreError(ToolError))
  return queues.filter((_, index) => positions?.[index] === undefined)
}

const describeQueue = ({kind, item, redactedItem}: DefinitionItem) =>
  describeItemWithVhost({kind, item: redactedItem ?? item})

/**
 * The API reveals that a quorum queue has no running replica only to a request with `enable_queue_totals`. It is
 * repeated briefly in case a replica is starting. A queue whose request fails is not reported.
 */
async function findWithoutReplica<T extends DefinitionItem>(
  client: HttpClient,
  quorumQueues: readonly T[],
): Promise<UnusableQueue<T>[]> {
  let suspects = await selectWithoutReplica(client, quorumQueues)
  if (suspects.length === 0) return []
  const recheck = async () => {
    suspects = await selectWithoutReplica(client, suspects)
    return suspects
  }
  const timeoutMs = Math.min(replicaStartMs, client.remainingMs / 4)
  await poll(recheck, {initial: suspects, until: ({length}) => length === 0, intervalMs: 500, timeoutMs})
  const isBroken = (await areAllInService(client).catch(ignoreError(ToolError))) === true
  // A queue on a stopped node may have messages, so its deletion must not be suggested.
  const advice = isBroken ? noReplicaAdvice : 'Check that its nodes are running'
  return suspects.map((queue) => ({
    queue,
    isBroken,
    description: `${describeQueue(queue)} exists, but has no running replica. ${advice}`,
  }))
}

async function selectWithoutReplica<T extends DefinitionItem>(client: HttpClient, queues: readonly T[]): Promise<T[]> {
  const sender = client.withResponseTimeout(Math.min(responseTimeoutMs + queues.length, client.remainingMs / 4))
  const queryOne = async (queue: T) => {
    const {vhost, name} = toResourceRef(queue.item)
    const query = toQuery(availabilityFields, queueTotalsOnly)
    const report = await sender.get<Queue>(path`/queues/${vhost}/${name}`, query)
    return hasNoReplica(normalizeQueue(report)) ? [queue] : []
  }
  const queryVhost = async ([vhost, group]: [string, T[]]) => {
    const request = createRequest(sender, path`/queues/${vhost}`)
    const reports = await request(['name', ...availabilityFields], queueTotalsOnly)
    const names = new Set(reports.filter(hasNoReplica).map(({name}) => name))
    return group.filter(({item}) => names.has(String(item.name)))
  }
  const byVhost = groupBy(queues, ({item}) => String(item.vhost))
  const results =
    queues.length <= maxNamedObjects
      ? await mapConcurrently(queues, (queue) => queryOne(queue).catch(ignoreError(ToolError)))
      : await mapConcurrently(byVhost, (entry) => queryVhost(entry).catch(ignoreError(ToolError)))
  return results.flatMap((selected) => selected ?? [])
}
