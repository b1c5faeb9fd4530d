import {clock} from '../../../lib/clock.js'
import {groupValues} from '../../../lib/collections.js'
import {InvalidName, ignoreError, ignoreStatus, NoResponse, TimedOut, ToolError} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {escapePattern} from '../../../lib/text.js'
import {countsFromStatistics, type Queue} from '../../../model/queue.js'
import {
  availabilityFields,
  hasStaleCounts,
  isAvailable,
  totalFields,
  withOutageState,
} from '../../../model/queue_counts.js'
import {keyOf} from '../../../model/topology.js'
import {selectFields, statisticsDelayMs} from '../../data_sources.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'
import {awaitNewObjects} from '../new_objects.js'
import {listStates} from '../nodes/index.js'
import {assertStatistics, hasStatistics, noStatistics, queueTotalsOnly} from '../statistics.js'
import * as vhosts from '../vhosts.js'
import {
  hasFoundUnresponsive,
  hasOwnCounts,
  isNotFoundConclusive,
  normalizeQueue,
  queryQueue,
  queueTimeoutMs,
  recheckTimeoutMs,
} from './single.js'

/** Selects the queue with a name, or up to 500 queues whose names start with a prefix. */
interface NameFilter {
  name?: string
  prefix?: string
}

interface ListOptions extends NameFilter {
  /**
   * The slowest source to read. Fields that it lacks are absent.
   * - `metadata`: no queue is queried, so `state` tells only whether its node is down.
   * - `queue`: adds the counts, except those of streams. See `hasStaleCounts` for their age.
   * - `statistics` (default): adds all other fields, and waits about ten seconds for those of a new queue.
   */
  source?: 'metadata' | 'queue' | 'statistics'
  /**
   * Whether no decision depends on the list. On a single node, names and counts then take one listing. Like rabbitmqctl's,
   * it omits a queue whose process is just being restarted.
   */
  isForDisplay?: boolean
}

/**
 * Lists queues, with each field from its most current source: up to three `GET /api/queues[/{vhost}]` in parallel. Like
 * rabbitmqctl, returns an empty array for an unknown virtual host. For a `name` without a `source`, it requests
 * `GET /api/queues/{vhost}/{name}` instead, if that is reliable.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param fields including `name`, and `vhost` for all virtual hosts. A count brings the fields that `countOf` and
 *   `describeOutage` need.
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
  return hasCounts(fields) ? queues.map((queue) => ({...queue, vhost})) : queues
}

/**
 * Like `list`, for those of a few queues that exist: `GET /api/queues/{vhost}/{name}` for each.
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

/** A filtered listing still scans every queue of the virtual host. @returns `undefined` if that is needed anyway */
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

/** The fields that a count brings. They need no statistics, and may be absent. */
const listOptionalFields = (fields: readonly string[]) => (hasCounts(fields) ? availabilityFields : [])

/** Whether fields of `GET /api/queues` include a message count that needs no statistics. */
export const hasCounts = (fields: readonly string[]) => totalFields.some((field) => fields.includes(field))

/** Sends one `GET /api/queues[/{vhost}]` for a fixed set of queues. */
type QueueRequest = (columns: readonly string[], query: Record<string, string>, sender?: HttpClient) => Promise<Queue[]>

const toQuery = (columns: readonly string[], query: object) => ({columns: [...new Set(columns)].join(), ...query})

/** Creates the request `GET /api/queues[/{vhost}]`, for callers that compare the sources instead of merging them. */
export const createRequest =
  (client: HttpClient, path: string, {name, prefix = name}: NameFilter = {}): QueueRequest =>
  async (columns, sourceQuery, sender = client) => {
    const query = toQuery(columns, sourceQuery)
    // The rows are sorted later, and sorting takes 3.10.8 up to half of the request's time.
    if (prefix === undefined)
      return (await sender.list<Queue>(path, {...query, sort: ''}, queueShape)).map(normalizeQueue)
    const pattern = `^${escapePattern(prefix)}${name === undefined ? '' : '$'}`
    const filter = {name: pattern, use_regex: 'true', page: '1', page_size: '500'}
    const {items} = await sender.get<{items: Queue[]}>(path, {...query, ...filter}, {items: 'list'})
    // The broker's name filter is case-insensitive.
    return items
      .filter((queue) => (name === undefined ? queue.name.startsWith(prefix) : queue.name === name))
      .map(normalizeQueue)
  }

const queueShape = {name: 'string', vhost: 'string', type: 'string?'} as const
const policyFields = ['operator_policy', 'effective_policy_definition']
const mirrorFields = ['slave_nodes', 'synchronised_slave_nodes']
const lifetimeFields = ['exclusive', 'auto_delete']
/** The fields that a running queue reports on every version. */
const selfReportedFields = ['vhost', 'name', 'type', 'state', 'durable', ...totalFields]
const pollIntervalMs = 500

const hasPolicyFields = (fields: readonly string[]) => fields.some((field) => policyFields.includes(field))

/** Adds the fields from which `withEffectivePolicies` derives those that are requested. */
const addPolicyFields = (fields: readonly string[]) =>
  hasPolicyFields(fields) ? [...fields, ...policyFields, 'policy', 'vhost', 'type'] : fields

/** Maps queues by `keyOf`. */
export const indexByKey = (queues: readonly Queue[]) => new Map(queues.map((queue) => [keyOf(queue), queue]))
const isTemporary = (queue: Queue) => Boolean(queue.exclusive || queue.auto_delete)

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
    return hasPolicies ? (await import('../policies/rules.js')).withEffectivePolicies(client, queues) : queues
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
    queue.consumers === undefined ? isAvailable(queue) && !isTemporary(queue) : isIncomplete(queue)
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
    // If these are absent from the queue, it no longer has them.
    const {policy: _policy, slave_nodes: _mirrors, synchronised_slave_nodes: _synchronised, ...statistics} = reported
    const merged = {...statistics, ...queue}
    if (isAvailable(merged)) return merged
    const availability = Object.fromEntries(availabilityFields.map((field) => [field, merged[field]]))
    return withOutageState({...availability, ...queue})
  })
}

/** Reading the metadata store alone is about four times faster than querying the queues (3.10.8 to 4.3.6). */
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
 * Lists queues with the counts that they report themselves:
 * `GET /api/queues?disable_stats=true&enable_queue_totals=true`. Streams have no counts.
 *
 * That response omits some fields, and unresponsive queues, such as those of a killed node (3.13.7 to 4.3.6). They are
 * added from a parallel request without totals, so these queues have no counts.
 */
async function listWithTotals(
  client: HttpClient,
  request: QueueRequest,
  fields: readonly string[],
  mayOmitRecords = false,
): Promise<Queue[]> {
  const [responding, declared] = await listWithAndWithoutTotals(client, request, fields, mayOmitRecords)
  if (await awaitCounts(client, declared, fields)) return listWithTotals(client, request, fields, mayOmitRecords)
  if (declared === responding) return responding
  const remaining = indexByKey(declared)
  const queues = responding.map((queue) => {
    const key = keyOf(queue)
    const record = remaining.get(key)
    remaining.delete(key)
    if (!record) return queue
    return isAvailable(record) ? Object.assign(record, queue) : withOutageState(record)
  })
  for (const record of remaining.values()) {
    if (!isAvailable(record)) queues.push(withOutageState(record))
    // Clients create and delete temporary queues all the time, so the two responses often differ in those.
    else if (!isTemporary(record)) queues.push(record)
  }
  return queues
}

/**
 * How much longer than the metadata store the queues may take to respond to a listing: ten seconds, besides a millisecond
 * for each. A short --timeout must leave time for the split requests, and a known cause need not be waited for again.
 */
const getListingTimeoutMs = (client: HttpClient) =>
  Math.min(hasFoundUnresponsive(client) ? recheckTimeoutMs : 10_000, client.remainingMs / 4)

/**
 * Sends `GET /api/queues[/{vhost}]` twice in parallel, with and without `enable_queue_totals`. One unresponsive queue
 * blocks the first for its whole virtual host (3.10.8 to 4.3.6). The request is then split: by virtual host, and after
 * that by queue.
 *
 * @param mayOmitRecords whether the reports stand in for the records if `findCompleteReports` has them
 * @returns what the queues report themselves, and their records in the metadata store
 */
export async function listWithAndWithoutTotals(
  client: HttpClient,
  request: QueueRequest,
  fields: readonly string[],
  mayOmitRecords = false,
): Promise<[Queue[], Queue[]]> {
  // A queue reports the mirrors that it once had (seen on 3.13.7).
  const reportedFields = fields.filter((field) => !mirrorFields.includes(field))
  const listRecords = () => request([...fields, ...availabilityFields, ...lifetimeFields], noStatistics)
  const timeoutMs = getListingTimeoutMs(client)
  let startTimeout = (_ms: number) => {}
  const sender = client.withResponseTimeout(
    new Promise((resolve) => {
      startTimeout = resolve
    }),
  )
  const response = request(reportedFields, queueTotalsOnly, sender).catch(ignoreError(NoResponse))
  const findRecords = async () => {
    const startMs = clock.now()
    const complete = mayOmitRecords && (await findCompleteReports(client, response, timeoutMs))
    if (complete) return complete
    const waitedMs = Math.min(clock.now() - startMs, timeoutMs)
    const records = await listRecords()
    startTimeout(timeoutMs - waitedMs + records.length)
    return records
  }
  const [reports, declared] = await Promise.all([response, findRecords().finally(() => startTimeout(timeoutMs))])
  if (reports) return [reports, declared]
  const split = async () => {
    // Without the field, only the listing of one virtual host can have been requested.
    const named = fields.includes('vhost') ? declared : await request(['vhost', 'name', 'type'], noStatistics)
    const groups = groupValues(named, ({vhost}) => vhost)
    if (groups.length === 1) return queryEach(client, named, reportedFields)
    const listGroup = async ([{vhost}]: (typeof groups)[number]) =>
      vhosts.listContentsOrEmpty(client, vhost, 'queues', async (path) => {
        const [inVhost] = await listWithAndWithoutTotals(client, createRequest(client, path), fields)
        return inVhost
      })
    return (await mapConcurrently(groups, listGroup)).flat()
  }
  const splitReports = await client.waitFor('an unresponsive queue', split)
  // A queue that was declared during the wait has a record, but no counts. One that was deleted has no record.
  const currentRecords = await listRecords()
  const existing = indexByKey(currentRecords)
  return [splitReports.filter((queue) => existing.has(keyOf(queue))), currentRecords]
}

/** Returns the reports of queues if they arrive in time, all are running, and `GET /api/nodes` has only one node. */
async function findCompleteReports(client: HttpClient, response: Promise<Queue[] | undefined>, timeoutMs: number) {
  // A reverse proxy may block this request. Any other failure recurs in the listings.
  const nodes = await listStates(client).catch(ignoreError(ToolError))
  if (nodes?.length !== 1 || nodes[0]?.being_drained) return undefined
  let cancelTimer = () => {}
  const timeout = new Promise<undefined>((resolve) => {
    cancelTimer = clock.setTimer(() => resolve(undefined), timeoutMs)
  })
  const reports = await Promise.race([response, timeout]).finally(cancelTimer)
  // A virtual host that is down may report no queues.
  return reports?.length && reports.every(isAvailable) ? reports : undefined
}

/** Each takes a connection for 15 seconds. A frozen node would make it all of its queues. */
const maxUnresponsiveQueues = 16

/** Querying more queues would take so long that the first counts are old again. */
const maxRequeriedQueues = 200

/** Queries queues one by one, in place of a listing. Those without current counts are marked. */
async function queryEach(client: HttpClient, queues: readonly Queue[], fields: readonly string[]): Promise<Queue[]> {
  let unresponsiveCount = 0
  const timeoutMs = Math.min(queueTimeoutMs, client.remainingMs / 2)
  const query = async ({vhost, name, type}: Queue): Promise<Queue> => {
    const identity = {name, ...(fields.includes('vhost') && {vhost})} as Queue
    const isQueried = type !== 'stream' && unresponsiveCount < maxUnresponsiveQueues
    const report =
      isQueried &&
      (await queryQueue(client, {vhost, name}, [...fields, 'messages'], timeoutMs).catch(ignoreError(InvalidName)))
    if (report && report.state === 'unresponsive') unresponsiveCount++
    if (report && !isAvailable(report)) return {...identity, state: report.state}
    return report && (await hasOwnCounts(client, report)) ? report : {...identity, [countsFromStatistics]: 'blocked'}
  }
  const reports = await mapConcurrently(queues, query)
  if (unresponsiveCount > 0) {
    // The others have responded before the wait for the unresponsive queue.
    const isRequeried = queues.length <= maxRequeriedQueues && unresponsiveCount < maxUnresponsiveQueues
    return mapConcurrently(reports.entries(), async ([index, report]): Promise<Queue> => {
      if (!isAvailable(report) || report[countsFromStatistics]) return report
      return isRequeried ? query(queues[index] as Queue) : {...report, [countsFromStatistics]: 'blocked'}
    })
  }
  // Before 3.13.1 no request reaches a single queue.
  if (reports.some((queue) => queue[countsFromStatistics]))
    client.warn(`a queue in vhost '${queues[0]?.vhost}' is unresponsive, so counts may be outdated: run doctor.`)
  return reports
}

/** Adds counts from the statistics to the queues whose own an unresponsive queue has blocked: `GET /api/queues[/{vhost}]`. */
export async function addBlockedCounts(client: HttpClient, path: string, queues: Queue[]): Promise<Queue[]> {
  if (!queues.some((queue) => queue[countsFromStatistics] === 'blocked')) return queues
  return merge(queues, indexByKey(await createRequest(client, path)(['vhost', 'name', ...totalFields], {})))
}

/**
 * Applies `wait_for_statistics` to the counts in a response to `GET /api/queues`, whose age depends on the queue type.
 *
 * @returns whether it has waited, so that the request must be repeated
 */
export const awaitCounts = async (client: HttpClient, queues: readonly Queue[], fields: readonly string[]) =>
  hasCounts(fields) && queues.some(hasStaleCounts) && client.awaitStatistics()
