import {HttpError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import * as nodes from './nodes.js'
import type {Queue} from './queue.js'
import {availabilityFields, isAvailable, QueueUnavailable} from './queue_counts.js'
import {listBothWays} from './queues.js'
import {isSince} from './versions.js'
import * as vhosts from './vhosts.js'

/**
 * Lists the queues of a virtual host that are down or have lost quorum, with what `describeOutage` needs. It reads
 * `GET /api/queues/{vhost}` with and without totals, since each reports some of them as running. A queue may be listed twice.
 */
export async function listUnavailable(client: HttpClient, vhost: string): Promise<Queue[]> {
  const all = await vhosts.listContentsIfAny(client, vhost, 'queues', async (path, ...more) =>
    (await listBothWays(client, path, ['name', ...availabilityFields, ...more])).flat(),
  )
  const drained = all.some(({type}) => type === 'quorum') ? await listDrained(client) : []
  // 3.13.7 lists the members on a drained node as online, although they are stopped.
  const withoutDrained = ({online, ...queue}: Queue): Queue => ({
    ...queue,
    ...(Array.isArray(online) && {online: online.filter((node) => !drained.includes(node))}),
    vhost,
  })
  return all.map(withoutDrained).filter((queue) => !isAvailable(queue))
}

/**
 * Whether the broker treats a classic queue whose node is down as missing, as it does before 3.13 (seen on 3.10.8). The queue is
 * listed as `down`, but cannot be read or deleted. Until the node is back, its bindings route nothing and are in no list or export.
 */
export const hidesDownQueues = async (client: HttpClient): Promise<boolean> => !(await isSince(client, '3.13'))

/** Lists the queues whose bindings are unknown. See `hidesDownQueues`. */
export async function listWithHiddenBindings(client: HttpClient, vhost: string): Promise<Queue[]> {
  if (!(await hidesDownQueues(client))) return []
  return (await listUnavailable(client, vhost)).filter(({type}) => type === 'classic')
}

/** Lists the nodes in maintenance mode. Only users with the monitoring tag see them, and 3.10.8 does not report it. */
async function listDrained(client: HttpClient): Promise<string[]> {
  const all = await nodes.list(client, ['name', 'being_drained']).catch((error) => {
    if (HttpError.is(error, 401, 403)) return []
    throw error
  })
  return all.filter((node) => node.being_drained).map(({name}) => name)
}

/**
 * Checks that queues can take or give messages now. Those that do not exist are not its concern.
 * @throws QueueUnavailable for the first that is down or has lost quorum
 */
export async function assertAvailable(client: HttpClient, vhost: string, names: readonly string[]): Promise<void> {
  if (names.length === 0) return
  const unavailable = (await listUnavailable(client, vhost)).find(({name}) => names.includes(name))
  if (unavailable) throw new QueueUnavailable(unavailable)
}
