import {
  HttpError,
  InvalidName,
  ignoreError,
  ignoreStatus,
  MissingFromApi,
  NoSuchObject,
  type ToolError,
  UnsupportedFeature,
} from '../../../lib/errors.ts'
import {consumeConcurrently} from '../../../lib/parallel.ts'
import type {Queue} from '../../../model/queue.ts'
import {ignoreNotFound, objectNotFoundError, rejectionError} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {queueTotalsOnly} from '../statistics.ts'
import {assertSupported, nodeSupports} from '../versions.ts'
import {list as listQueues} from './listing.ts'
import {describeWrongType, listQuorumQueues, queueNotFoundError} from './replicas.ts'

/** The keys are the column headings of `rabbitmq-queues quorum_status`, which depend on the version. */
type ReplicaStatus = Readonly<Record<string, string | number | bigint | null>>

export interface QuorumStatus {
  replicas: ReplicaStatus[]
  /** Whether the status has only the leader and which replicas are online, as before 3.13.7. */
  isPartial: boolean
}

/**
 * Fetches the state of a quorum queue's replicas: `GET /api/queues/quorum/{vhost}/{name}/status` (since 3.13.7). On
 * earlier versions, or after a 404 or 500, derives a partial status from `GET /api/queues/{vhost}/{name}`.
 *
 * @throws ToolError (65; 69 before 3.11.16) if the queue does not exist, (77) if the user may lack access to it, (69)
 *   if it is not a quorum queue
 */
export async function get(client: HttpClient, vhost: string, queue: string): Promise<QuorumStatus> {
  try {
    const replicas = await client.list<ReplicaStatus>(path`/queues/quorum/${vhost}/${queue}/status`)
    return {replicas, isPartial: false}
  } catch (error) {
    if (HttpError.is(error, 503) && error.body.status === 'failed')
      throw await toWrongTypeError(client, vhost, queue, error.reason)
    // 4.2.5 responds with 500 while the node of a member is dead.
    if (!(error instanceof UnsupportedFeature || HttpError.is(error, 404, 500))) throw error
    await assertSupported(client, ['quorumQueues'])
    return {replicas: await fetchPartialStatus(client, vhost, queue), isPartial: true}
  }
}

/**
 * Fetches the current end of the Raft log of a quorum queue's leader: `GET /api/queues/quorum/{vhost}/{name}/status`.
 *
 * @returns a `position` that changes whenever the log does, and whether the queue has applied all entries. The result is
 *   `undefined` if the broker is older than 3.13.7, the queue does not have exactly one leader, or the broker does not
 *   report the queue's status, as on 4.2.5 while the node of a replica is dead.
 */
export async function findLogPosition(client: HttpClient, vhost: string, name: string) {
  const replicas = await findReplicas(client, vhost, name)
  const [leader, rival] = replicas?.filter((each) => each['Raft State'] === 'leader') ?? []
  const {Term: term, 'Last Log Index': index, 'Last Applied': applied} = leader ?? {}
  if (rival || typeof index !== 'number') return undefined
  return {position: [term, index, applied].join(), isApplied: applied === index}
}

/**
 * Whether all replicas of a quorum queue are running, but still in Raft term 0, before the first election:
 * `GET /api/queues/quorum/{vhost}/{name}/status`. False if the broker does not report the status, as before 3.13.7.
 */
export async function hasNeverHadLeader(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  const replicas = (await findReplicas(client, vhost, name)) ?? []
  // The term alone is not trusted, because a replica that is still recovering may hold messages.
  const isNew = (replica: ReplicaStatus) =>
    replica['Raft State'] === 'follower' && replica.Term === 0 && replica['Last Log Index'] === 0
  return replicas.length > 0 && replicas.every(isNew)
}

async function findReplicas(client: HttpClient, vhost: string, name: string): Promise<ReplicaStatus[] | undefined> {
  if (!(await nodeSupports(client, 'quorumStatus'))) return undefined
  const fetchReplicas = async () => client.list<ReplicaStatus>(path`/queues/quorum/${vhost}/${name}/status`)
  return fetchReplicas()
    .catch(ignoreStatus(401, 403, 404, 500, 503))
    .catch(ignoreError(InvalidName))
}

/**
 * Lists the quorum queues whose replica on a node is still catching up: `GET /api/queues`, then
 * `GET /api/queues/quorum/{vhost}/{name}/status` for each queue on the node.
 *
 * @throws MissingFromApi (69) if the API does not report whether a replica is a voter, as before 4.0.3
 * @throws ToolError (77) unless the user is an administrator
 */
export async function listPromotable(client: HttpClient, node: string): Promise<Pick<Queue, 'vhost' | 'name'>[]> {
  await assertSupported(client, ['reportedMembership'])
  // A queue that is down may be listed without its members.
  const queues = (await listQuorumQueues(client)).filter(({members}) => members.length === 0 || members.includes(node))
  const promotable = new Set<object>()
  await consumeConcurrently([...queues], async (queue) => {
    const status = await get(client, queue.vhost, queue.name).catch(ignoreError(NoSuchObject))
    const replica = status?.replicas.find((each) => each['Node Name'] === node)
    // The queue or the replica has just been deleted.
    if (!replica && !status?.isPartial) return
    if (replica?.Membership === 'promotable') promotable.add(queue)
    else if (replica?.Membership !== 'voter' && replica?.Membership !== 'non_voter') {
      const offline = status?.replicas.find((each) => each['Raft State'] === null)?.['Node Name']
      const cause = offline === undefined ? '' : ` while node ${offline} is down`
      throw new MissingFromApi(
        `the management API does not report whether queue '${queue.name}' in vhost '${queue.vhost}' has caught up on ${node}${cause}`,
      )
    }
  })
  return queues.filter((queue) => promotable.has(queue))
}

async function fetchPartialStatus(client: HttpClient, vhost: string, name: string): Promise<ReplicaStatus[]> {
  const {type, leader, members = [], online = []} = await fetchQueue(client, vhost, name)
  if (type !== 'quorum') throw await toWrongTypeError(client, vhost, name, `${type}_queue_not_supported`)
  const getState = (node: string) => {
    // The broker keeps reporting the last leader of a queue that is down.
    if (!online.includes(node)) return null
    return node === leader ? 'leader' : 'follower'
  }
  return members.map((node) => ({
    'Node Name': node,
    'Raft State': getState(node),
    'Log Index': null,
    'Commit Index': null,
    'Snapshot Index': null,
    Term: null,
    'Machine Version': null,
  }))
}

async function fetchQueue(client: HttpClient, vhost: string, name: string): Promise<Queue> {
  const query = {columns: 'type,leader,members,online', ...queueTotalsOnly}
  const shape = {type: 'string', members: 'list?', online: 'list?'} as const
  const queue = await ignoreNotFound(client.get<Queue>(path`/queues/${vhost}/${name}`, query, shape))
  if (queue) return queue
  // Throws if the user may lack access to the virtual host.
  await listQueues(client, vhost, ['name'], {name, source: 'queue'})
  throw await toNotFoundError(client, vhost, name)
}

/** Returns the error that rabbitmq-queues of the node's version prints for a missing queue. */
async function toNotFoundError(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  if (!(await nodeSupports(client, 'cliObjectNotFound'))) return rejectionError('not_found')
  return (await nodeSupports(client, 'raftQueueTypes')) ? queueNotFoundError(vhost, name) : objectNotFoundError()
}

const toWrongTypeError = async (client: HttpClient, vhost: string, name: string, reason: string) =>
  rejectionError(await describeWrongType(client, {vhost, name}, reason, 'Cannot get quorum status of a classic queue'))
