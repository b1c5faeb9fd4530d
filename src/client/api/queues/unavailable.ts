import {InvalidName, ignoreError, ToolError} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import type {Queue} from '../../../model/queue.ts'
import {
  availabilityFields,
  countOf,
  describeOutage,
  isAvailable,
  QueueUnavailable,
} from '../../../model/queue_counts.ts'
import type {HttpClient} from '../../http/client.ts'
import * as nodes from '../nodes/index.ts'
import {list} from './listing.ts'
import {isNotFoundConclusive, maxNamedObjects, queryQueue, treatsDownQueuesAsMissing} from './single.ts'

const fields = ['vhost', 'name', ...availabilityFields]

/**
 * Lists the queues that are down, unresponsive or have lost quorum, with the fields that `describeOutage` needs. A few
 * named queues are fetched with `GET /api/queues/{vhost}/{name}`. For more, or if one may be down,
 * `GET /api/queues/{vhost}` is sent with and without `enable_queue_totals`, since either alone shows some as running.
 *
 * @param isSuspect selects further queues that seem available. It is not called if queues are fetched only by name.
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listUnavailable(
  client: HttpClient,
  vhost: string,
  names?: readonly string[],
  isSuspect?: (queue: Queue) => boolean,
): Promise<Queue[]> {
  const isFew = names !== undefined && names.length <= maxNamedObjects
  const unresponsive = isFew && (await listUnresponsive(client, vhost, names).catch(ignoreError(InvalidName)))
  if (unresponsive) return unresponsive
  const filter = names?.length === 1 && {name: String(names[0])}
  const listed = await list(client, vhost, fields, {...filter, source: 'queue'})
  const selected = new Set(names)
  const queues = listed.filter(({name}) => !names || selected.has(name))
  return (await withoutDrainedMembers(client, queues)).filter((queue) => !isAvailable(queue) || isSuspect?.(queue))
}

/** Removes the nodes in maintenance mode from `online`: `GET /api/nodes`, if there is a quorum queue. */
export async function withoutDrainedMembers(client: HttpClient, queues: readonly Queue[]): Promise<Queue[]> {
  // Only users with the monitoring tag see maintenance mode, and 3.10.8 does not report it.
  const states = queues.some(({type}) => type === 'quorum') ? await nodes.listStates(client) : []
  const drainedNodes = states?.filter((node) => node.being_drained).map(({name}) => name) ?? []
  // 3.13.7 lists the members on a drained node as online, although they are stopped.
  const withoutDrained = ({online, ...queue}: Queue): Queue => ({
    ...queue,
    ...(online && {online: online.filter((node) => !drainedNodes.includes(node))}),
  })
  return queues.map(withoutDrained)
}

/** Returns `undefined` if one of the queues may be down or have lost quorum, which only a listing shows. */
async function listUnresponsive(client: HttpClient, vhost: string, names: readonly string[]) {
  const results = await mapConcurrently(names, (name) => queryQueue(client, {vhost, name}, ['messages']))
  const reports = results.filter((queue) => queue !== undefined)
  const others = reports.filter(({state}) => state !== 'unresponsive')
  if (others.some((queue) => (queue.type === 'classic' ? countOf(queue) === 'unknown' : !isAvailable(queue))))
    return undefined
  if (others.some(({type}) => type !== 'classic') && !(await nodes.areAllInService(client))) return undefined
  if (reports.length < names.length && !(await isNotFoundConclusive(client, vhost))) return undefined
  return reports.filter((queue) => !isAvailable(queue))
}

/** Lists the unavailable classic queues whose bindings the API omits before 3.13: `GET /api/queues/{vhost}`. */
export async function listWithUnknownBindings(client: HttpClient, vhost: string, name?: string): Promise<Queue[]> {
  if (!(await treatsDownQueuesAsMissing(client))) return []
  const records = await list(client, vhost, fields, {source: 'metadata', ...(name !== undefined && {name})})
  return records.filter((queue) => queue.type === 'classic' && !isAvailable(queue))
}

/**
 * Checks that listings and exports omit no bindings of the virtual hosts: `GET /api/nodes`, and if a node may be out of
 * service, `GET /api/queues/{vhost}` for each. Throws a ToolError (69) that names the queue if they do.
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
 * Checks that queues are running, with the requests of `listUnavailable`. Queues that do not exist are ignored.
 *
 * @throws QueueUnavailable (69) for the first that is down, unresponsive or has lost quorum
 */
export async function assertAvailable(client: HttpClient, vhost: string, names: readonly string[]): Promise<void> {
  const [queue] = await listUnavailable(client, vhost, names)
  if (queue) throw new QueueUnavailable(queue)
}
