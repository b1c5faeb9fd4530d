import {HttpError, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {objectNotFound, QueueNotFound} from './broker_errors.js'
import {find as findQueue} from './queues.js'
import {describeWrongType, queueNotFound} from './replicas.js'
import {withoutStatistics} from './statistics.js'
import {isSince} from './versions.js'

/** The state of one replica. The keys are the headings that the original prints, which depend on the release. */
export type Replica = Readonly<Record<string, string | number | bigint | null>>

interface Queue {
  type: string
  leader?: string
  members?: string[]
  online?: string[]
}

export interface Status {
  replicas: Replica[]
  /** Whether the release reports only which replicas are online and which one leads. */
  isPartial: boolean
}

/**
 * Returns the state of a queue's replicas. The endpoint came with 3.13.7. Older releases list the members of the queue,
 * its leader and which members are online.
 *
 * @throws ToolError if the queue is missing (65, up to 3.x 69), hidden from the user (77) or not a quorum queue (69)
 */
export async function get(client: HttpClient, vhost: string, queue: string): Promise<Status> {
  try {
    const replicas = await client.list<Replica>(path`/queues/quorum/${vhost}/${queue}/status`)
    return {replicas, isPartial: false}
  } catch (error) {
    if (HttpError.is(error, 503) && error.body.status === 'failed')
      throw await toRefusal(client, vhost, queue, error.reason)
    // Up to 3.13.6 the web server answers 400 or 404, because it looks for a file of that name.
    if (!HttpError.is(error, 400, 404, 405)) throw error
    return {replicas: await readFromQueue(client, vhost, queue), isPartial: true}
  }
}

async function readFromQueue(client: HttpClient, vhost: string, name: string): Promise<Replica[]> {
  const {type, leader, members = [], online = []} = await find(client, vhost, name)
  if (type !== 'quorum') throw await toRefusal(client, vhost, name, `${type}_queue_not_supported`)
  const getState = (node: string) => {
    if (node === leader) return 'leader'
    return online.includes(node) ? 'follower' : null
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

async function find(client: HttpClient, vhost: string, name: string): Promise<Queue> {
  const query = {columns: 'type,leader,members,online', ...withoutStatistics}
  try {
    return await client.get<Queue>(path`/queues/${vhost}/${name}`, query, {
      type: 'string',
      members: 'list?',
      online: 'list?',
    })
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    await findQueue(client, vhost, name).catch((reason) => {
      if (!(reason instanceof QueueNotFound)) throw reason
    })
    throw await queueMissing(client, vhost, name)
  }
}

/** The original's error depends on the release. */
async function queueMissing(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  if (!(await isSince(client, '4'))) return new ToolError('not_found', 'unavailable', {layout: 'block'})
  return (await isSince(client, '4.3')) ? queueNotFound(vhost, name) : objectNotFound()
}

const toRefusal = async (client: HttpClient, vhost: string, name: string, reason: string) =>
  new ToolError(
    await describeWrongType(client, vhost, name, reason, 'Cannot get quorum status of a classic queue'),
    'unavailable',
    {layout: 'block'},
  )
