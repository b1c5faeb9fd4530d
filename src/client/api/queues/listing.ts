import {InvalidName, ignoreError, ignoreStatus, TimedOut} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {countsFromStatistics, type Queue} from '../../../model/queue.js'
import {availabilityFields, isAvailable, totalFields, withOutageState} from '../../../model/queue_counts.js'
import {keyOf} from '../../../model/topology.js'
import {selectFields, statisticsDelayMs} from '../../data_sources.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'
import {awaitNewObjects} from '../new_objects.js'
import {withEffectivePolicies} from '../policies/rules.js'
import {assertStatistics, hasStatistics, noStatistics} from '../statistics.js'
import * as vhosts from '../vhosts.js'
import {
  createRequest,
  hasCounts,
  indexByKey,
  isTiedToClient,
  lifetimeFields,
  type NameFilter,
  type QueueRequest,
  queueShape,
  toQuery,
} from './request.js'
import {hasOwnCounts, isNotFoundConclusive, normalizeQueue, queryQueue} from './single.js'
import {awaitCounts, listWithTotals} from './totals.js'

interface ListOptions extends NameFilter {
  /**
   * The slowest source to read. Fields that it lacks are absent.
   * - `metadata`: no queue is queried, so `state` tells only whether its node is down.
   * - `queue`: adds the counts, except those of streams. See `hasStaleCounts` for their age.
   * - `statistics` (default): adds all other fields, and waits about ten seconds for those of a new queue.
   */
  source?: 'metadata' | 'queue' | 'statistics'
  /**
   * Whether the list is only printed, so that no decision depends on it. On a single node, one request then suffices
   * for names and counts. Like rabbitmqctl, that request omits a classic queue whose process has crashed.
   */
  isForDisplay?: boolean
}

/**
 * Lists queues, with each field from its most current source: up to three `GET /api/queues[/{vhost}]` in parallel. Like
 * rabbitmqctl, returns an empty array for an unknown virtual host. For a `name` without a `source`, it requests
 * `GET /api/queues/{vhost}/{name}` instead, if that is reliable.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param fields including `name`, and `vhost` for all virtual hosts. Requesting a count adds the fields that `countOf`
 *   and `describeOutage` need.
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 * @throws StatisticsDisabled (69) if only the statistics have one of the fields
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
    (await vhosts.listContentsOrEmpty(client, vhost, 'queues', (path, ...extraFields) =>
      listAtPath(client, path, [...fields, ...extraFields], options),
    ))
  // Copies would make a long list much slower to print.
  if (hasCounts(fields)) for (const queue of queues) queue.vhost = vhost
  return queues
}

/**
 * Like `list`, for a few named queues, omitting any that does not exist: `GET /api/queues/{vhost}/{name}` for each.
 *
 * @returns `undefined` if only a listing has the counts of one of them; see `hasOwnCounts`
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
 * Lists one queue with `GET /api/queues/{vhost}/{name}`, because a filtered listing still scans every queue of the
 * virtual host.
 *
 * @returns `undefined` if a listing is needed anyway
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

/** Like `list`, but leaves a 404 of `GET /api/queues/{vhost}` to the caller. */
export function listAtPath(client: HttpClient, path: string, fields: readonly string[], options: ListOptions = {}) {
  const request = createRequest(client, path, options)
  if (options.source === 'metadata') return request(fields, noStatistics)
  if (options.source === 'queue') return listWithTotals(client, request, [...fields, ...listOptionalFields(fields)])
  return listWithStatistics(client, request, fields, {...options, listPath: path})
}

/**
 * Returns the availability fields, which are added to every request for a count. They need no statistics, and may be
 * absent.
 */
const listOptionalFields = (fields: readonly string[]) => (hasCounts(fields) ? availabilityFields : [])

const policyFields = ['operator_policy', 'effective_policy_definition']
/** The fields that a running queue reports on every version. */
const selfReportedFields = ['vhost', 'name', 'type', 'state', 'durable', ...totalFields]
const pollIntervalMs = 500

const hasPolicyFields = (fields: readonly string[]) => fields.some((field) => policyFields.includes(field))

/** Adds the fields from which `withEffectivePolicies` derives the requested policy fields. */
const addPolicyFields = (fields: readonly string[]) =>
  hasPolicyFields(fields) ? [...fields, ...policyFields, 'policy', 'vhost', 'type'] : fields

/** @param options without a `listPath`, `request` is for a single queue */
async function listWithStatistics(
  client: HttpClient,
  request: QueueRequest,
  requestedFields: readonly string[],
  options: ListOptions & {listPath?: string},
): Promise<Queue[]> {
  const hasPolicies = hasPolicyFields(requestedFields)
  const fields = addPolicyFields(requestedFields)
  const statisticsFields = selectFields('queues', fields, 'statistics')
  const currentFields = [...selectFields('queues', fields, 'metadata', 'queue'), ...listOptionalFields(fields)]
  const mayOmitRecords = options.isForDisplay && fields.every((field) => selfReportedFields.includes(field))
  const fetchCurrent = async () => {
    const queues = await listCurrent(client, request, currentFields, mayOmitRecords)
    return hasPolicies ? withEffectivePolicies(client, queues) : queues
  }
  // A queue has a consumer count as soon as it has statistics.
  const statisticsColumns = [...fields, 'consumers', ...availabilityFields, ...lifetimeFields]
  const fetchStatistics = async () => indexByKey(await request(statisticsColumns, {}))
  const isIncomplete = createCompletenessTest(fields)

  const [current, prefetched] = await Promise.all([fetchCurrent(), statisticsFields[0] && fetchStatistics()])
  if (current.some(isIncomplete) && (await client.awaitStatistics()))
    return listWithStatistics(client, request, requestedFields, options)
  if (!prefetched && !current.some(isIncomplete)) return current
  const initial = prefetched || (await fetchStatistics())

  // Temporary queues are not waited for: if clients create them continuously, every listing would be delayed.
  const isPending = (queue: Queue) =>
    queue.consumers === undefined ? isAvailable(queue) && !isTiedToClient(queue) : isIncomplete(queue)
  const dependent = prefetched ? current : current.filter(isIncomplete)
  const selectPending = (statistics: Map<string, Queue>) =>
    merge(dependent, statistics).filter((queue) => statistics.has(keyOf(queue)) && isPending(queue))
  const isStillPending = async (queue: Queue) => {
    const {listPath} = options
    if (listPath === undefined) return false
    const suffix = listPath === '/queues' ? path`/${queue.vhost}/${queue.name}` : path`/${queue.name}`
    const reported = normalizeQueue(await client.get<Queue>(listPath + suffix, toQuery(statisticsColumns, {})))
    return isAvailable(reported) && isPending({...reported, ...queue})
  }
  const merged = merge(current, initial)
  if (prefetched && merged.length > 0 && merged.every(({consumers}) => consumers === undefined))
    await assertStatistics(client, `the field ${statisticsFields[0]} of queues`)
  if (selectPending(initial).length === 0 || !(await hasStatistics(client))) return merged
  const refetch = async () => {
    const statistics = await awaitNewObjects({
      initial,
      list: fetchStatistics,
      selectPending,
      isPending: isStillPending,
      intervalMs: pollIntervalMs,
      timeoutMs: statisticsDelayMs,
    })
    // Queues that were declared during the wait would have no statistics either.
    const known = indexByKey(current)
    return merge(
      (await fetchCurrent()).filter((queue) => known.has(keyOf(queue))),
      statistics,
    )
  }
  // When --timeout expires, an incomplete list is better than none.
  return (await client.waitFor('the statistics of new queues', refetch).catch(ignoreError(TimedOut))) ?? merged
}

/**
 * Creates a test for the queues that have a requested field only in their statistics, unlike other queues: the counts of
 * a stream, its members before 3.13, and policies that could not be resolved.
 */
function createCompletenessTest(fields: readonly string[]): (queue: Queue) => boolean {
  const expected = [...totalFields, 'effective_policy_definition' as const].filter((field) => fields.includes(field))
  const expectedOfStreams = fields.includes('members') ? [...expected, 'members' as const] : expected
  return (queue) =>
    (queue.type === 'stream' ? expectedOfStreams : expected).some((field) => queue[field] === undefined) &&
    isAvailable(queue)
}

/** Adds statistics to queues, except to those that are unavailable, whose statistics are from before the outage. */
function merge(queues: readonly Queue[], statisticsByKey: Map<string, Queue>): Queue[] {
  return queues.map((queue) => {
    const reported = statisticsByKey.get(keyOf(queue))
    if (!reported) return queue
    // The statistics may still have a policy or mirrors that the queue has lost.
    const {policy: _policy, slave_nodes: _mirrors, synchronised_slave_nodes: _synchronised, ...statistics} = reported
    const merged = {...statistics, ...queue}
    if (isAvailable(merged)) return merged
    const availability = Object.fromEntries(availabilityFields.map((field) => [field, merged[field]]))
    return withOutageState({...availability, ...queue})
  })
}

/**
 * Lists the fields that need no statistics, and queries the queues only if a field requires that. Reading the metadata
 * store alone is about four times faster than querying the queues (3.10.8 to 4.3.6).
 */
const listCurrent = (
  client: HttpClient,
  request: QueueRequest,
  fields: readonly string[],
  mayOmitRecords = false,
): Promise<Queue[]> =>
  selectFields('queues', fields, 'queue').length > 0
    ? listWithTotals(client, request, fields, mayOmitRecords)
    : request(fields, noStatistics)

/**
 * Adds counts from the statistics to the queues whose current counts could not be read, because an unresponsive queue
 * blocked the listing: `GET /api/queues[/{vhost}]`.
 */
export async function addBlockedCounts(client: HttpClient, path: string, queues: Queue[]): Promise<Queue[]> {
  if (!queues.some((queue) => queue[countsFromStatistics] === 'blocked')) return queues
  return merge(queues, indexByKey(await createRequest(client, path)(['vhost', 'name', ...totalFields], {})))
}
