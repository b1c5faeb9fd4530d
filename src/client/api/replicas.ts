import {setTimeout} from 'node:timers/promises'
import {HttpError, ToolError, UsageError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import * as nodes from './nodes.js'
import * as session from './session.js'
import {withoutStatistics} from './statistics.js'
import {featureMissingFromApi, isSince, missingFeature} from './versions.js'

interface QuorumQueue {
  vhost: string
  name: string
  type: string
  members: string[]
}

/** The result of changing the replicas of one queue. `size` is the number of replicas, `result` is `ok` or an error. */
export interface Change {
  vhost: string
  name: string
  size: number | '?'
  result: string
}

export interface Growth {
  /** All matching queues, or only those with an even number of replicas. */
  strategy: 'all' | 'even'
  isMatch: (vhost: string, queue: string) => boolean
  membership?: string | undefined
}

type Action = 'add' | 'delete'

/** After an election the broker needs this long before it accepts the next change. */
const electionMs = 500

/**
 * From 4.3 on, the original speaks of all queue types that use Raft. The API still changes only quorum queues, the only
 * such type in the open source release.
 */
export const supportsAllTypes = (client: HttpClient): Promise<boolean> => isSince(client, '4.3')

/** Adds a replica, if it does not exist yet. @throws ToolError with the original's text */
export async function add(
  client: HttpClient,
  vhost: string,
  queue: string,
  node: string,
  membership?: string,
): Promise<void> {
  await expectMembershipChoice(client, membership)
  await sendChange(client, vhost, queue, 'add', () =>
    client.post(path`/queues/quorum/${vhost}/${queue}/replicas/add`, {node, ...(membership && {membership})}),
  )
}

/** Removes a replica, if it exists. @throws ToolError with the original's text */
export async function remove(client: HttpClient, vhost: string, queue: string, node: string): Promise<void> {
  try {
    await sendChange(client, vhost, queue, 'delete', () =>
      client.delete(path`/queues/quorum/${vhost}/${queue}/replicas/delete`, {body: {node}}),
    )
  } catch (error) {
    // 4.2.5 and later refuse a node that is not in the cluster. The original does not.
    if (!HttpError.is(error, 400)) throw error
    const {type, members} = await find(client, vhost, queue)
    const reason = type === 'classic' ? 'classic_queue_not_supported' : 'not_quorum_queue'
    if (type !== 'quorum') throw await toRefused(client, vhost, queue, 'delete', reason)
    if (members.includes(node)) throw error
  }
}

/**
 * Adds a replica to each matching queue, one by one: the endpoint for all queues does not report the result of each.
 */
export async function grow(
  client: HttpClient,
  node: string,
  {strategy, isMatch, membership}: Growth,
): Promise<Change[]> {
  await expectMembershipChoice(client, membership)
  const wanting = (await list(client)).filter(
    ({vhost, name, members}) =>
      !members.includes(node) && (strategy === 'all' || members.length % 2 === 0) && isMatch(vhost, name),
  )
  return changeAll(client, wanting, 1, ({vhost, name}) => add(client, vhost, name, node, membership))
}

/** Removes all replicas on a node, queue by queue. */
export async function shrink(client: HttpClient, node: string): Promise<Change[]> {
  const present = (await list(client)).filter(({members}) => members.includes(node))
  return changeAll(client, present, -1, ({vhost, name}) => retryAfterElection(() => remove(client, vhost, name, node)))
}

/** The original does not distinguish between unknown and stopped nodes. @throws UsageError */
export async function expectMember(client: HttpClient, node: string): Promise<void> {
  if (!(await isRunning(client, node))) throw UsageError.notMember(node)
}

export const isRunning = async (client: HttpClient, node: string) =>
  (await nodes.list(client, ['name', 'running'])).some(({name, running}) => name === node && running)

const queueShape = {vhost: 'string', name: 'string', type: 'string', members: 'list?'} as const

/** Lists the quorum queues of all virtual hosts. @throws ToolError (77) unless the user is an administrator */
async function list(client: HttpClient): Promise<QuorumQueue[]> {
  const query = {columns: 'vhost,name,type,members', ...withoutStatistics}
  const all = await client.list<QuorumQueue>('/queues', query, queueShape)
  await session.expectAdministrator(client, 'queues')
  // 4.0.5 may list a new replica twice, until the next periodic check of the queue.
  return all.filter(({type}) => type === 'quorum').map((queue) => ({...queue, members: [...new Set(queue.members)]}))
}

function find(client: HttpClient, vhost: string, queue: string): Promise<QuorumQueue> {
  const query = {columns: 'vhost,name,type,members', ...withoutStatistics}
  return client.get<QuorumQueue>(path`/queues/${vhost}/${queue}`, query, {type: 'string', members: 'list?'})
}

async function changeAll(
  client: HttpClient,
  queues: QuorumQueue[],
  difference: number,
  change: (queue: QuorumQueue) => Promise<void>,
): Promise<Change[]> {
  client.changes.expected = queues.length
  const done: Change[] = []
  for (const queue of queues) {
    const {vhost, name, members} = queue
    try {
      if ((await supportsAllTypes(client)) && !(await isStable(client, queue)))
        throw new Refused('{error,non_stable_members}')
      await change(queue)
      done.push({vhost, name, size: members.length + difference, result: 'ok'})
    } catch (error) {
      if (!(error instanceof Refused)) throw error
      const size = error.reason === 'timeout' ? '?' : members.length
      done.push({vhost, name, size, result: `error: ${sentences[error.reason] ?? error.reason}`})
    }
  }
  return done
}

/** From 4.3 on, replicas can be changed only when all of them are online and have caught up. */
async function isStable(client: HttpClient, {vhost, name}: QuorumQueue): Promise<boolean> {
  try {
    const replicas = await client.list<{Membership: string}>(path`/queues/quorum/${vhost}/${name}/status`)
    return replicas.every(({Membership}) => ['voter', 'non_voter'].includes(Membership))
  } catch (error) {
    // A user without access to the virtual host can change its queues but not see them. The broker then does the check.
    if (HttpError.is(error, 401, 403)) return true
    if (HttpError.is(error, 404, 503)) return false
    throw error
  }
}

/** Like the original, tries again if an election was too recent. */
async function retryAfterElection(change: () => Promise<void>): Promise<void> {
  try {
    await change()
  } catch (error) {
    if (!(error instanceof Refused && error.reason === 'cluster_change_not_permitted')) throw error
    await setTimeout(electionMs)
    await change()
  }
}

const sentences: Record<string, string> = {
  last_node: 'the last node cannot be removed',
  timeout: 'the operation timed out and may not have been completed',
}

/** The queue refused the change, not the API. */
class Refused extends ToolError {
  override name = 'Refused'

  constructor(
    readonly reason: string,
    text = reason,
  ) {
    super(text, reason === 'timeout' ? 'temporary' : 'unavailable', {layout: 'block'})
  }
}

async function sendChange(
  client: HttpClient,
  vhost: string,
  queue: string,
  action: Action,
  request: () => Promise<number>,
): Promise<void> {
  try {
    await request()
  } catch (error) {
    if (HttpError.is(error, 405)) throw await explainMissingEndpoint(client, error)
    const isMissing = HttpError.is(error, 404) || (HttpError.is(error, 503) && error.reason === 'not_found')
    if (isMissing) throw queueNotFound(vhost, queue)
    if (HttpError.is(error, 503) && error.reason !== '')
      throw await toRefused(client, vhost, queue, action, error.reason)
    throw error
  }
}

async function toRefused(
  client: HttpClient,
  vhost: string,
  queue: string,
  action: Action,
  reason: string,
): Promise<Refused> {
  if (!['classic_queue_not_supported', 'not_quorum_queue'].includes(reason)) return new Refused(reason)
  // Before 4.0.8, `delete_member` has the text of `add_member`.
  const verb = action === 'delete' && (await isSince(client, '4.0.8')) ? 'delete members from' : 'add members to'
  return new Refused(reason, await describeWrongType(client, vhost, queue, reason, `Cannot ${verb} a classic queue`))
}

/** The original's text for a queue of another type. From 4.3 on it names the Erlang module of the type. */
export async function describeWrongType(
  client: HttpClient,
  vhost: string,
  queue: string,
  reason: string,
  classic: string,
) {
  if (!(await supportsAllTypes(client))) return reason === 'classic_queue_not_supported' ? classic : reason
  const {type} = await find(client, vhost, queue)
  return `{:unsupported, :${type.startsWith('rabbit_') ? type : `rabbit_${type}_queue`}}`
}

/** The original's text on 4.x, without its second line, which does not apply over HTTP. */
export const queueNotFound = (vhost: string, queue: string) =>
  new ToolError(`queue '${queue}' was not found in virtual host '${vhost}'`, 'dataError', {layout: 'bare'})

/** Releases without these endpoints give no reason. A broker that forbids the changes does. */
const explainMissingEndpoint = async (client: HttpClient, {reason}: HttpError): Promise<ToolError> =>
  reason === ''
    ? featureMissingFromApi(client, 'changes to replicas over HTTP', '3.11.19 and 3.12.1')
    : new ToolError(
        'the configuration of the broker forbids changes to replicas over the management API: see management.restrictions.quorum_queue_replica_operations.disabled.',
        'unavailable',
      )

/** Releases before 3.13 always add a voter. */
async function expectMembershipChoice(client: HttpClient, membership: string | undefined): Promise<void> {
  if (membership !== undefined && !(await isSince(client, '3.13')))
    throw await missingFeature(client, 'a choice of membership', '3.13')
}
