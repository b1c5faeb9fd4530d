import {ignoreStatus, NoResponse, onStatus} from '../../../lib/errors.ts'
import type {Queue} from '../../../model/queue.ts'
import {availabilityFields, completeMqttQos0Queue, countOf, hasStaleCounts} from '../../../model/queue_counts.ts'
import {keyOf} from '../../../model/topology.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as session from '../session/index.ts'
import {noStatistics, queueTotalsOnly} from '../statistics.ts'
import {clusterSupports, countNodes} from '../versions.ts'
import {assertNotHidden} from '../vhosts/access.ts'

/** The most objects, such as queues or exchanges, that are requested one by one. Beyond it, a listing is cheaper. */
export const maxNamedObjects = 20

/** The default of `rabbitmqctl list_unresponsive_queues --queue-timeout`. */
export const queueTimeoutMs = 15_000

/** The timeout for a queue that was unresponsive before, or for a listing that an unresponsive queue may block. */
export const recheckTimeoutMs = 1000

/** For each `HttpClient`, the queues that did not respond to its latest query. */
const unresponsiveQueues = new WeakMap<HttpClient, Set<string>>()

/** Whether this client's latest `GET /api/queues/{vhost}/{name}` for any queue timed out. */
export const hasFoundUnresponsive = (client: HttpClient): boolean =>
  Boolean(unresponsiveQueues.get(client.unguarded)?.size)

/**
 * Asks one queue, and no other, for `fields` and the `availabilityFields`:
 * `GET /api/queues/{vhost}/{name}?enable_queue_totals=true`. The response has no counts before 3.13.1; `hasOwnCounts`
 * tells whether its counts are reliable.
 *
 * @returns `undefined` for 404, which need not mean that the queue is missing (see `isNotFoundConclusive`). The state
 *   is `unresponsive` after `timeoutMs`, or after at most a second if the last query timed out too.
 * @throws InvalidName (65) if a name is not a valid path segment
 */
export async function queryQueue(
  client: HttpClient,
  {vhost, name}: Pick<Queue, 'vhost' | 'name'>,
  fields: readonly string[],
  timeoutMs = queueTimeoutMs,
): Promise<Queue | undefined> {
  const columns = [...new Set([...fields, ...availabilityFields])].join()
  const request = (sender: HttpClient, query: object) =>
    sender.get<Queue>(path`/queues/${vhost}/${name}`, {columns, ...query}).then(normalizeQueue, ignoreStatus(404))
  const withState = (state: string, queue?: Queue) => ({...queue, vhost, name, state}) as Queue
  const unresponsive = unresponsiveQueues.getOrInsertComputed(client.unguarded, () => new Set())
  const key = keyOf({vhost, name})
  const sender = client.withResponseTimeout(unresponsive.has(key) ? Math.min(timeoutMs, recheckTimeoutMs) : timeoutMs)
  try {
    // A queue of a killed node causes 500 (3.13.7 to 4.2.5).
    const queue = await request(sender, queueTotalsOnly).catch(onStatus([500], () => withState('down')))
    unresponsive.delete(key)
    return queue
  } catch (error) {
    if (!(error instanceof NoResponse)) throw error
    // The queue is to blame only if the broker responds to a request that does not query the queue.
    const record = await request(client, noStatistics)
    if (record) unresponsive.add(key)
    return record && withState('unresponsive', record)
  }
}

/** Corrects a queue in place. The API may return `''` for `members` and `online` if they do not apply. */
export function normalizeQueue<T extends Partial<Queue> | undefined>(queue: T): T {
  for (const field of ['members', 'online'] as const)
    if (queue?.[field] !== undefined && !Array.isArray(queue[field])) delete queue[field]
  if (queue) completeMqttQos0Queue(queue)
  return queue
}

/**
 * Whether a response to `GET /api/queues/{vhost}/{name}` has reliable message counts. For a quorum queue whose leader
 * is on another node, the serving node reports 0 or an outdated count (3.13.7, 4.2.5).
 */
export const hasOwnCounts = async (client: HttpClient, queue: Queue, field?: Parameters<typeof countOf>[1]) =>
  countOf(queue, field) !== 'unknown' && (!hasStaleCounts(queue) || (await countNodes(client)) === 1)

/**
 * Whether the broker treats a classic queue whose node is down as missing, as it does before 3.13 (seen on 3.10.8):
 * `GET /api/overview` and `GET /api/nodes` (cached). The queue is listed as `down`, but cannot be read or deleted.
 * Until the node is back, its bindings route nothing and are absent from listings and exports.
 */
export const treatsDownQueuesAsMissing = async (client: HttpClient): Promise<boolean> =>
  !(await clusterSupports(client, 'bindingsOfDownQueues'))

/**
 * Whether a 404 for a queue proves that it does not exist: `GET /api/overview` and `GET /api/whoami` (cached), and
 * `GET /api/exchanges/{vhost}/amq.default` unless the user is an administrator, from whom no virtual host is hidden.
 * False before 3.13, where a queue whose node is down also gets a 404, and appears only in listings.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function isNotFoundConclusive(client: HttpClient, vhost: string): Promise<boolean> {
  const [mayBeDown, user] = await Promise.all([treatsDownQueuesAsMissing(client), session.whoami(client)])
  if (mayBeDown) return false
  if (!session.isAdministrator(user)) await assertNotHidden(client, vhost)
  return true
}
