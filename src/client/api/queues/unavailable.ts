import {ToolError} from '../../../lib/errors.js'
import type {Queue} from '../../../model/queue.js'
import {availabilityFields, describeOutage, isAvailable, QueueUnavailable} from '../../../model/queue_counts.js'
import type {HttpClient} from '../../http/client.js'
import * as nodes from '../nodes/index.js'
import {clusterSupports} from '../versions.js'
import * as vhosts from '../vhosts.js'
import {createRequest, listWithAndWithoutTotals} from './listing.js'

/**
 * Lists the queues of a virtual host that are down or have lost quorum, with the fields that `describeOutage` needs.
 * Requests `GET /api/queues/{vhost}` with and without totals, since each reports some of them as running. A queue may
 * be listed twice.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listUnavailable(client: HttpClient, vhost: string): Promise<Queue[]> {
  const queues = await vhosts.listContentsOrEmpty(client, vhost, 'queues', async (path, ...extraFields) =>
    (
      await listWithAndWithoutTotals(createRequest(client, path), ['name', ...availabilityFields, ...extraFields])
    ).flat(),
  )
  // Only users with the monitoring tag see maintenance mode, and 3.10.8 does not report it.
  const states = queues.some(({type}) => type === 'quorum') ? await nodes.listStates(client) : []
  const drainedNodes = states?.filter((node) => node.being_drained).map(({name}) => name) ?? []
  // 3.13.7 lists the members on a drained node as online, although they are stopped.
  const withoutDrained = ({online, ...queue}: Queue): Queue => ({
    ...queue,
    ...(Array.isArray(online) && {online: online.filter((node) => !drainedNodes.includes(node))}),
    vhost,
  })
  return queues.map(withoutDrained).filter((queue) => !isAvailable(queue))
}

/**
 * Whether the broker treats a classic queue whose node is down as missing, as it does before 3.13 (seen on 3.10.8):
 * `GET /api/overview`. The queue is listed as `down`, but cannot be read or deleted. Until the node is back, its
 * bindings route nothing and are absent from listings and exports.
 */
export const treatsDownQueuesAsMissing = async (client: HttpClient): Promise<boolean> =>
  !(await clusterSupports(client, 'bindingsOfDownQueues'))

/**
 * Lists the unavailable classic queues whose bindings the API omits: `GET /api/queues/{vhost}`. Empty from 3.13 on; see
 * `treatsDownQueuesAsMissing`.
 */
export async function listWithUnknownBindings(client: HttpClient, vhost: string): Promise<Queue[]> {
  if (!(await treatsDownQueuesAsMissing(client))) return []
  return (await listUnavailable(client, vhost)).filter(({type}) => type === 'classic')
}

/**
 * Checks that a listing or an export of virtual hosts has all their bindings: `GET /api/queues/{vhost}` for each, before
 * 3.13 and unless `GET /api/nodes` shows that all nodes are running.
 *
 * @throws ToolError (69) that names a queue whose bindings the API omits
 */
export async function assertAllBindingsListed(client: HttpClient, vhostNames: readonly string[]): Promise<void> {
  if (!(await treatsDownQueuesAsMissing(client))) return
  if (await nodes.areAllInService(client)) return
  for (const vhost of vhostNames) {
    const [queue] = await listWithUnknownBindings(client, vhost)
    if (queue)
      throw new ToolError(
        `${describeOutage(queue)}, and before 3.13 RabbitMQ omits the bindings of such a queue: try again when it is running.`,
        'unavailable',
      )
  }
}

/**
 * Checks that queues can accept and deliver messages: `GET /api/queues/{vhost}`. Queues that do not exist are ignored.
 *
 * @throws QueueUnavailable (69) for the first that is down or has lost quorum
 */
export async function assertAvailable(client: HttpClient, vhost: string, names: readonly string[]): Promise<void> {
  if (names.length === 0) return
  const queue = (await listUnavailable(client, vhost)).find(({name}) => names.includes(name))
  if (queue) throw new QueueUnavailable(queue)
}
