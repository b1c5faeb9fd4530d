import {ToolError} from '../../../lib/errors.ts'
import {poll} from '../../../lib/poll.ts'
import {supports} from '../../../model/capabilities.ts'
import type {Queue} from '../../../model/queue.ts'
import {ignoreNotFound, objectNotFoundError, rejectionError} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as overview from '../overview.ts'
import {noStatistics} from '../statistics.ts'
import {nodeSupports} from '../versions.ts'
import {toListPath} from '../vhosts/contents.ts'

/** Lists the mirrored queues that have an unsynchronised mirror: `GET /api/queues[/{vhost}]`. */
export async function listUnsynchronised(client: HttpClient, vhost?: string): Promise<Queue[]> {
  const columns = 'vhost,name,slave_nodes,synchronised_slave_nodes'
  const queues = await client.list<Queue>(
    toListPath('queues', vhost),
    {columns, ...noStatistics},
    {vhost: 'string', name: 'string'},
  )
  return queues.filter(({slave_nodes: mirrors = [], synchronised_slave_nodes: synchronised = []}) =>
    mirrors.some((node) => !synchronised.includes(node)),
  )
}

/** Whether a queue's mirrors are being synchronised. 3.13.7 reports the state `running` instead of `syncing`. */
export const isSynchronising = ({state, sync_messages}: Partial<Queue>) =>
  state === 'syncing' || sync_messages !== undefined

const pollIntervalMs = 250
/** The state comes from statistics, so a synchronising queue may appear idle for a while. */
const idleTimeoutMs = 10_000

/**
 * Synchronises the mirrors of a queue and waits for completion, as rabbitmqctl does:
 * `POST /api/queues/{vhost}/{name}/actions`, then polls `GET /api/queues/{vhost}/{name}`. The API responds immediately,
 * even if it cannot synchronise the queue.
 *
 * @throws ToolError (69) with the message of rabbitmqctl if the queue is missing (65 from 3.11.16 on) or not mirrored
 * @throws ToolError (69) if synchronisation stops before it is complete
 */
export async function synchronise(client: HttpClient, vhost: string, name: string): Promise<void> {
  const queue = await getClassicQueue(client, vhost, name)
  if (!queue.slave_nodes) throw rejectionError('not_mirrored')
  await startSynchronising(client, vhost, name)
  await waitUntilSynchronised(client, vhost, name)
}

/** Starts to synchronise the mirrors of a queue, and does not wait: `POST /api/queues/{vhost}/{name}/actions`. */
export const startSynchronising = (client: HttpClient, vhost: string, name: string) =>
  client.post(path`/queues/${vhost}/${name}/actions`, {action: 'sync'})

/**
 * Cancels the synchronisation of a queue: `POST /api/queues/{vhost}/{name}/actions`.
 *
 * @returns whether the queue was synchronising, according to the statistics
 * @throws ToolError (69) if the queue is missing (65 from 3.11.16 on) or cannot have mirrors
 */
export async function cancel(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  const queue = await getClassicQueue(client, vhost, name)
  if (!queue.slave_nodes) return false
  await client.post(path`/queues/${vhost}/${name}/actions`, {action: 'cancel_sync'})
  return isSynchronising(queue)
}

/** Checks that the broker has classic queue mirroring: `GET /api/overview`. Throws a ToolError (69) from 4.0 on. */
export async function assertMirroringSupported(client: HttpClient): Promise<void> {
  const {rabbitmq_version: version} = await overview.get(client)
  if (supports(version, 'mirroring')) return
  throw new ToolError(
    `RabbitMQ ${version} cannot mirror classic queues (3.13 was the last version with mirroring): use quorum queues instead.`,
    'unavailable',
  )
}

async function waitUntilSynchronised(client: HttpClient, vhost: string, name: string): Promise<void> {
  const isSynchronised = async (resetTimeout: () => void) => {
    const queue = await getClassicQueue(client, vhost, name)
    const {slave_nodes = [], synchronised_slave_nodes = []} = queue
    if (isSynchronising(queue)) resetTimeout()
    return slave_nodes.every((node) => synchronised_slave_nodes.includes(node))
  }
  const wait = () => poll(isSynchronised, {until: Boolean, intervalMs: pollIntervalMs, timeoutMs: idleTimeoutMs})
  if (await client.waitFor(`the mirrors of queue '${name}' to synchronise`, wait)) return
  throw new ToolError(
    `the broker stopped before the mirrors of queue '${name}' were synchronised: try again.`,
    'unavailable',
  )
}

async function getClassicQueue(client: HttpClient, vhost: string, name: string): Promise<Queue> {
  const request = (query: Record<string, string>) =>
    ignoreNotFound(client.get<Queue>(path`/queues/${vhost}/${name}`, query))
  // Only the statistics have the state `syncing`, but their mirrors are stale.
  const [record, statistics] = await Promise.all([
    request({columns: 'type,slave_nodes,synchronised_slave_nodes', ...noStatistics}),
    request({columns: 'type,state,sync_messages'}),
  ])
  const queue = record && {...statistics, ...record}
  if (queue?.slave_nodes) return queue
  await assertMirroringSupported(client)
  if (!queue)
    throw (await nodeSupports(client, 'cliObjectNotFound')) ? objectNotFoundError() : rejectionError('not_found')
  if (queue.type !== 'classic') throw rejectionError(`${queue.type}_queue_not_supported`)
  return queue
}
