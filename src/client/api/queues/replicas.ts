import {clock} from '../../../lib/clock.ts'
import {countBy} from '../../../lib/collections.ts'
import {HttpError, NoSuchObject, ToolError, UsageError} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import type {Queue} from '../../../model/queue.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as nodes from '../nodes/index.ts'
import * as session from '../session/index.ts'
import {queueTotalsOnly} from '../statistics.ts'
import {assertSupported, nodeSupports} from '../versions.ts'
import {list} from './listing.ts'

type QueueRef = Pick<Queue, 'vhost' | 'name'>

type QuorumQueue = Required<Pick<Queue, 'vhost' | 'name' | 'type' | 'members'>>

/** `size` is the number of replicas afterwards, or `?` if it is unknown. `result` is `ok` or an error. */
export interface ReplicaChange extends QueueRef {
  size: number | '?'
  result: string
}

export interface GrowOptions {
  /** Which queues get a replica: all matching queues, or only those with an even number of replicas. */
  strategy: 'all' | 'even'
  isMatch: (vhost: string, queue: string) => boolean
  membership?: string | undefined
}

type ReplicaAction = 'add' | 'delete'

const electionDelayMs = 500
/** The longest that `growToCount` waits between rounds for new replicas to catch up. It does not wait before 4.3. */
const catchUpTimeoutMs = 60_000

/**
 * Whether the serving node runs 4.3 or later, whose rabbitmq-queues says "queues" instead of "quorum queues":
 * `GET /api/overview`. The API still changes only the replicas of quorum queues.
 */
export const supportsAllRaftTypes = (client: HttpClient): Promise<boolean> => nodeSupports(client, 'raftQueueTypes')

/**
 * Adds a replica of a quorum queue on a node, unless the node has one:
 * `POST /api/queues/quorum/{vhost}/{name}/replicas/add` (since 3.11.19 and 3.12.1).
 *
 * @throws ToolError with the message of rabbitmq-queues: (65) if the queue does not exist, (69) if the change is
 *   rejected, (75) if it times out
 * @throws MissingFromApi (69) on earlier versions
 */
export async function add(
  client: HttpClient,
  vhost: string,
  queue: string,
  node: string,
  membership?: string,
): Promise<void> {
  await assertMembershipSupported(client, membership)
  await sendChange(client, {vhost, name: queue}, 'add', () =>
    client.post(path`/queues/quorum/${vhost}/${queue}/replicas/add`, {node, ...(membership && {membership})}),
  )
}

/**
 * Removes the replica of a quorum queue from a node, if the node has one:
 * `DELETE /api/queues/quorum/{vhost}/{name}/replicas/delete` (since 3.11.19 and 3.12.1).
 *
 * @throws ToolError (65) if the queue does not exist, (69) if the change is rejected, (75) if it times out
 * @throws MissingFromApi (69) on earlier versions
 */
export async function remove(client: HttpClient, vhost: string, queue: string, node: string): Promise<void> {
  try {
    await sendChange(client, {vhost, name: queue}, 'delete', () =>
      client.delete(path`/queues/quorum/${vhost}/${queue}/replicas/delete`, {body: {node}}),
    )
  } catch (error) {
    // 4.2.5 and later reject a node that is not in the cluster. rabbitmq-queues does not.
    if (!HttpError.is(error, 400)) throw error
    const {type, members} = await fetchQueue(client, vhost, queue)
    const reason = type === 'classic' ? 'classic_queue_not_supported' : 'not_quorum_queue'
    if (type !== 'quorum') throw await toChangeError(client, {vhost, name: queue}, 'delete', reason)
    if (members.includes(node)) throw error
  }
}

/**
 * Adds a replica on a node to each matching quorum queue: `GET /api/queues`, then
 * `POST /api/queues/quorum/{vhost}/{name}/replicas/add` for each. The bulk endpoint does not report per-queue results.
 *
 * @throws ToolError (77) unless the user is an administrator
 */
export async function grow(client: HttpClient, node: string, options: GrowOptions): Promise<ReplicaChange[]> {
  const {strategy, isMatch, membership} = options
  await assertMembershipSupported(client, membership)
  const matchingQueues = (await listQuorumQueues(client)).filter(
    ({vhost, name, members}) =>
      !members.includes(node) && (strategy === 'all' || members.length % 2 === 0) && isMatch(vhost, name),
  )
  return changeAll(client, matchingQueues, 1, ({vhost, name}) => add(client, vhost, name, node, membership))
}

/**
 * Adds replicas to each matching quorum queue until it has `count`, or one per running node: `GET /api/nodes`, then the
 * requests of `grow`. Like rabbitmq-queues, it adds one per round, and applies the strategy again in each.
 *
 * @returns one result for each attempted replica. A queue whose change fails is left out of later rounds.
 * @throws ToolError (77) unless the user is an administrator
 */
export async function growToCount(client: HttpClient, count: number, options: GrowOptions): Promise<ReplicaChange[]> {
  const {strategy, isMatch, membership} = options
  await assertMembershipSupported(client, membership)
  const queues = await listQuorumQueues(client)
  const running = await nodes.listRunning(client)
  const load = countBy(
    queues.flatMap(({members}) => members),
    String,
  )
  const loadOf = (node: string) => load.get(node) ?? 0
  const needsReplica = ({members: {length}}: QuorumQueue) =>
    length < Math.min(count, running.length) && (strategy === 'all' || length % 2 === 0)
  let results: ReplicaChange[] = []
  let pending = queues.filter((queue) => needsReplica(queue) && isMatch(queue.vhost, queue.name))
  while (pending.length > 0) {
    const grown = new Map<QuorumQueue, QuorumQueue>()
    const changes = await changeAll(client, pending, 1, async (queue) => {
      if (queue.members.length === 0) throw new ReplicaChangeError('its members are unknown')
      const [node = ''] = running.filter((name) => !queue.members.includes(name)).sort((a, b) => loadOf(a) - loadOf(b))
      // The replica is counted before it exists, because other queues are choosing their nodes at the same time.
      load.set(node, loadOf(node) + 1)
      await retryAfterElection(() => add(client, queue.vhost, queue.name, node, membership)).catch((error) => {
        load.set(node, loadOf(node) - 1)
        throw error
      })
      grown.set(queue, {...queue, members: [...queue.members, node]})
    })
    results = results.concat(changes)
    pending = pending.flatMap((queue) => grown.get(queue) ?? []).filter(needsReplica)
    await awaitStableMembership(client, pending)
  }
  return results
}

async function awaitStableMembership(client: HttpClient, queues: readonly QuorumQueue[]): Promise<void> {
  if (!(await supportsAllRaftTypes(client))) return
  const deadline = clock.now() + catchUpTimeoutMs
  const until = (isStable: boolean) => isStable || clock.now() >= deadline
  await mapConcurrently(queues, (queue) => poll(() => hasStableMembership(client, queue), {until, intervalMs: 250}))
}

/**
 * Removes all quorum queue replicas from a node: `GET /api/queues`, then
 * `DELETE /api/queues/quorum/{vhost}/{name}/replicas/delete` for each queue.
 *
 * @throws ToolError (77) unless the user is an administrator
 */
export async function shrink(client: HttpClient, node: string): Promise<ReplicaChange[]> {
  const queuesOnNode = (await listQuorumQueues(client)).filter(({members}) => members.includes(node))
  return changeAll(client, queuesOnNode, -1, ({vhost, name}) =>
    retryAfterElection(() => remove(client, vhost, name, node)),
  )
}

/** Throws a UsageError (64) for a stopped or unknown node alike, as rabbitmq-queues does: `GET /api/nodes`. */
export async function assertRunningMember(client: HttpClient, node: string): Promise<void> {
  if (!(await isRunning(client, node))) throw UsageError.notClusterMember(node)
}

/** Whether a node is a running cluster member: `GET /api/nodes`. */
export const isRunning = async (client: HttpClient, node: string) => (await nodes.listRunning(client)).includes(node)

/** Lists all quorum queues: `GET /api/queues`. Throws a ToolError (77) unless the user is an administrator. */
export async function listQuorumQueues(client: HttpClient): Promise<QuorumQueue[]> {
  const queues = await list(client, undefined, ['vhost', 'name', 'type', 'members'], {source: 'queue'})
  await session.assertAdministrator(client, 'queues')
  // 4.0.5 may list a new replica twice, until the next periodic check of the queue.
  return queues.filter(({type}) => type === 'quorum').map((queue) => ({...queue, members: [...new Set(queue.members)]}))
}

function fetchQueue(client: HttpClient, vhost: string, queue: string): Promise<QuorumQueue> {
  const query = {columns: 'vhost,name,type,members', ...queueTotalsOnly}
  return client.get<QuorumQueue>(path`/queues/${vhost}/${queue}`, query, {type: 'string', members: 'list?'})
}

async function changeAll(
  client: HttpClient,
  queues: QuorumQueue[],
  sizeDelta: number,
  change: (queue: QuorumQueue) => Promise<void>,
): Promise<ReplicaChange[]> {
  client.changes.expectedCount = client.changes.completedCount + queues.length
  return mapConcurrently(queues, async (queue): Promise<ReplicaChange> => {
    const {vhost, name, members} = queue
    try {
      if ((await supportsAllRaftTypes(client)) && !(await hasStableMembership(client, queue)))
        throw new ReplicaChangeError('{error,non_stable_members}')
      await change(queue)
      return {vhost, name, size: members.length + sizeDelta, result: 'ok'}
    } catch (error) {
      if (!(error instanceof ReplicaChangeError)) throw error
      const size = error.reason === 'timeout' || members.length === 0 ? '?' : members.length
      return {vhost, name, size, result: `error: ${reasonMessages[error.reason] ?? error.reason}`}
    }
  })
}

/** From 4.3 on, only queues without a replica that is offline or awaiting promotion are grown or shrunk. */
async function hasStableMembership(client: HttpClient, {vhost, name}: QuorumQueue): Promise<boolean> {
  try {
    const replicas = await client.list<{Membership: string}>(path`/queues/quorum/${vhost}/${name}/status`)
    return replicas.every(({Membership}) => ['voter', 'non_voter'].includes(Membership))
  } catch (error) {
    // A user without access to the virtual host can change its queues but not read them. The check is then left to the
    // broker.
    if (HttpError.is(error, 401, 403)) return true
    if (HttpError.is(error, 404, 503)) return false
    throw error
  }
}

/** Like rabbitmq-queues, this retries once after a recent leader election. */
async function retryAfterElection(change: () => Promise<void>): Promise<void> {
  try {
    await change()
  } catch (error) {
    if (!(error instanceof ReplicaChangeError && error.reason === 'cluster_change_not_permitted')) throw error
    await clock.sleep(electionDelayMs)
    await change()
  }
}

const reasonMessages: Record<string, string> = {
  last_node: 'the last node cannot be removed',
  timeout: 'the operation timed out and may not have been completed',
}

/** Thrown when the broker or rmqctl refuses to change the replicas of one queue (69), or the change times out (75). */
class ReplicaChangeError extends ToolError {
  readonly reason: string

  constructor(reason: string, text = reason) {
    super(text, reason === 'timeout' ? 'temporary' : 'unavailable', {layout: 'block'})
    this.reason = reason
  }
}

async function sendChange(
  client: HttpClient,
  queue: QueueRef,
  action: ReplicaAction,
  request: () => Promise<number>,
): Promise<void> {
  try {
    await request()
  } catch (error) {
    if (HttpError.is(error, 405)) throw changesForbiddenError()
    const isNotFound = HttpError.is(error, 404) || (HttpError.is(error, 503) && error.reason === 'not_found')
    if (isNotFound) throw queueNotFoundError(queue.vhost, queue.name)
    if (HttpError.is(error, 503) && error.reason !== '') throw await toChangeError(client, queue, action, error.reason)
    throw error
  }
}

async function toChangeError(
  client: HttpClient,
  queue: QueueRef,
  action: ReplicaAction,
  reason: string,
): Promise<ReplicaChangeError> {
  if (!['classic_queue_not_supported', 'not_quorum_queue'].includes(reason)) return new ReplicaChangeError(reason)
  // Before 4.0.8, `delete_member` prints the message of `add_member`.
  const verb =
    action === 'delete' && (await nodeSupports(client, 'cliDeleteMemberMessage'))
      ? 'delete members from'
      : 'add members to'
  return new ReplicaChangeError(
    reason,
    await describeWrongType(client, queue, reason, `Cannot ${verb} a classic queue`),
  )
}

/**
 * Returns the message of rabbitmq-queues for a queue that is not a quorum queue. From 4.3 on the message names the type, as
 * in `{:unsupported, :rabbit_classic_queue}`, so the type is fetched with `GET /api/queues/{vhost}/{name}`.
 */
export async function describeWrongType(client: HttpClient, queue: QueueRef, reason: string, classicMessage: string) {
  if (!(await supportsAllRaftTypes(client))) return reason === 'classic_queue_not_supported' ? classicMessage : reason
  const {type} = await fetchQueue(client, queue.vhost, queue.name)
  return `{:unsupported, :${type.startsWith('rabbit_') ? type : `rabbit_${type}_queue`}}`
}

/** Creates the error (65) for a missing queue, worded like the first line of that of rabbitmq-queues on 4.x. */
export const queueNotFoundError = (vhost: string, queue: string) =>
  new NoSuchObject(`queue '${queue}' was not found in virtual host '${vhost}'`, 'dataError', {layout: 'bare'})

const changesForbiddenError = () =>
  new ToolError(
    'the broker configuration forbids changes to replicas over the management API: see management.restrictions.quorum_queue_replica_operations.disabled.',
    'unavailable',
  )

/** Versions before 3.13 always add a voter. */
const assertMembershipSupported = (client: HttpClient, membership: string | undefined): Promise<void> =>
  assertSupported(client, membership === undefined ? [] : ['replicaMembership'])
