import {InvalidName, ignoreError, ignoreStatus} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {countsFromStatistics, type Queue} from '../../../model/queue.ts'
import {isAvailable, totalFields} from '../../../model/queue_counts.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {noStatistics} from '../statistics.ts'
import {listContentsOrEmpty} from '../vhosts/contents.ts'
import {addPolicyFields, listOptionalFields, listWithStatistics, mergeStatistics} from './merged_listing.ts'
import {
  createRequest,
  hasCounts,
  indexByKey,
  type NameFilter,
  type QueueRequest,
  queueShape,
  toQuery,
} from './request.ts'
import {hasOwnCounts, isNotFoundConclusive, normalizeQueue, queryQueue} from './single.ts'
import {awaitCounts, listWithTotals} from './totals.ts'

interface ListOptions extends NameFilter {
  /**
   * The slowest data source that the listing may read. Fields that need a slower one are absent. From fast to slow:
   * - `metadata`: the broker queries no queue, so `state` tells only whether a queue's node is down.
   * - `queue`: adds message counts, except for streams. A quorum queue's counts may lag; see `hasStaleCounts`.
   * - `statistics` (default): adds all other fields. Waits up to about ten seconds for the statistics of a new queue.
   */
  source?: 'metadata' | 'queue' | 'statistics'
  /**
   * Whether the list is only printed, so that no decision depends on it. On a single node, names and message counts are then
   * fetched with one request instead of two. As with rabbitmqctl, the list then omits any classic queue that has crashed.
   */
  isForDisplay?: boolean
  /** Whether the caller counts the listed consumers, so that `consumers` need not wait for the statistics of a new queue. */
  countsConsumers?: boolean
}

/**
 * Lists queues, with each field from its most current source: up to three `GET /api/queues[/{vhost}]` in parallel. Like
 * rabbitmqctl, returns an empty array for an unknown virtual host. With `options.name` and no `options.source`, it
 * first tries `GET /api/queues/{vhost}/{name}`.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param fields must include `name`, and `vhost` for all virtual hosts. A message count adds the `availabilityFields`.
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 * @throws StatisticsDisabled (69) if statistics are disabled, and only they have one of the fields
 */
export async function list(
  client: HttpClient,
  vhost: string | undefined,
  fields: readonly string[],
  options: ListOptions = {},
): Promise<Queue[]> {
  if (vhost === undefined) return listAtPath(client, '/queues', fields, options)
  const {name, source} = options
  const direct =
    name !== undefined && !source && (await listDirectly(client, {vhost, name}, fields).catch(ignoreError(InvalidName)))
  const queues =
    direct ||
    (await listContentsOrEmpty(client, vhost, 'queues', (path, ...extraFields) =>
      listAtPath(client, path, [...fields, ...extraFields], options),
    ))
  // Copies would make a long list much slower to print.
  if (hasCounts(fields)) for (const queue of queues) queue.vhost = vhost
  return queues
}

/**
 * Fetches a few named queues, omitting any that does not exist: `GET /api/queues/{vhost}/{name}` for each.
 *
 * @returns `undefined` if this endpoint is unreliable for one of the queues, so that the caller must list the virtual host
 *   instead. For example, only the leader's node returns the right message counts for a quorum queue. See `listDirectly`.
 * @throws InvalidName (65) if a name is not a valid path segment
 */
export async function listNamed(
  client: HttpClient,
  vhost: string,
  fields: readonly string[],
  names: readonly string[],
): Promise<Queue[] | undefined> {
  const results = await mapConcurrently(names, (name) => listDirectly(client, {vhost, name}, fields))
  return results.every((result) => result !== undefined)
    ? results.flat().map((queue) => ({...queue, vhost}))
    : undefined
}

/**
 * This is cheaper than a filtered listing, which scans the whole virtual host.
 *
 * @returns an empty array for a missing queue; `undefined` if the counts may be wrong or a 404 is inconclusive
 */
async function listDirectly(client: HttpClient, queue: Pick<Queue, 'vhost' | 'name'>, fields: readonly string[]) {
  const report = await queryQueue(client, queue, [...addPolicyFields(fields), 'messages'])
  if (!report) return (await isNotFoundConclusive(client, queue.vhost)) ? [] : undefined
  if (report.state === 'unresponsive') return [report]
  if (!(await hasOwnCounts(client, report))) return undefined
  const isComplete = fields.every((field) => ['name', ...totalFields].includes(field))
  if (isComplete && isAvailable(report) && !(await awaitCounts(client, [report], fields))) return [report]
  const request: QueueRequest = async (columns, query, sender = client) => {
    const response = sender.get<Queue>(path`/queues/${queue.vhost}/${queue.name}`, toQuery(columns, query), queueShape)
    const record = await response.then(normalizeQueue, ignoreStatus(404))
    // Before 4.2, a single queue has its current policy only together with its counts.
    return record ? [{...(report.policy && {policy: report.policy}), ...record}] : []
  }
  return listWithStatistics(client, request, fields, {})
}

/** Lists the queues at a path: `GET /api/queues[/{vhost}]`. Unlike `list`, it throws the 404 for an unknown virtual host. */
export function listAtPath(client: HttpClient, path: string, fields: readonly string[], options: ListOptions = {}) {
  const request = createRequest(client, path, options)
  if (options.source === 'metadata') return request(fields, noStatistics)
  if (options.source === 'queue') return listWithTotals(client, request, [...fields, ...listOptionalFields(fields)])
  return listWithStatistics(client, request, fields, {...options, listPath: path})
}

/** Adds counts from the statistics where an unresponsive queue blocked the listing: `GET /api/queues[/{vhost}]`. */
export async function addBlockedCounts(client: HttpClient, path: string, queues: Queue[]): Promise<Queue[]> {
  if (!queues.some((queue) => queue[countsFromStatistics] === 'blocked')) return queues
  return mergeStatistics(queues, indexByKey(await createRequest(client, path)(['vhost', 'name', ...totalFields], {})))
}
