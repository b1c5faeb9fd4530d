import {groupValues} from '../../../lib/collections.ts'
import {InvalidName, ignoreError, NoResponse, ToolError} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {countsFromStatistics, type Queue} from '../../../model/queue.ts'
import {availabilityFields, hasStaleCounts, isAvailable, withOutageState} from '../../../model/queue_counts.ts'
import {keyOf} from '../../../model/topology.ts'
import type {HttpClient} from '../../http/client.ts'
import {listStates} from '../nodes/index.ts'
import {noStatistics, queueTotalsOnly} from '../statistics.ts'
import {listContentsOrEmpty} from '../vhosts/contents.ts'
import {createRequest, hasCounts, indexByKey, isTiedToClient, lifetimeFields, type QueueRequest} from './request.ts'
import {hasFoundUnresponsive, hasOwnCounts, queryQueue, queueTimeoutMs, recheckTimeoutMs} from './single.ts'

const mirrorFields = ['slave_nodes', 'synchronised_slave_nodes']

/**
 * Lists queues with message counts that come from the queues themselves instead of the statistics:
 * `GET /api/queues?disable_stats=true&enable_queue_totals=true`. Streams have no counts.
 *
 * The response lacks some fields, and omits queues that do not respond, such as those of a killed node (3.13.7 to
 * 4.3.6). A parallel request without `enable_queue_totals` fills both gaps. Queues found only in this way have no
 * counts, and running exclusive or auto-delete queues among them are omitted.
 */
export async function listWithTotals(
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
  // Exclusive and auto-delete queues come and go all the time, so one response often lacks some of them.
  const omitted = [...remaining.values()].filter((record) => !isAvailable(record) || !isTiedToClient(record))
  return queues.concat(await correctStates(client, request, omitted))
}

/**
 * The metadata store still reports a crashed classic queue as `running` (seen on 4.2.5), so it must be queried.
 *
 * @param records the queues that the listing with counts omitted, which may have crashed or just been declared
 */
async function correctStates(client: HttpClient, request: QueueRequest, records: readonly Queue[]): Promise<Queue[]> {
  const suspects = records.filter((record) => record.type === 'classic' && isAvailable(record))
  const queried = new Set(suspects.slice(0, maxRequeriedQueues))
  const lacksVhost = suspects.some(({vhost}) => vhost === undefined)
  // Queues lack `vhost` only in the listing of one virtual host, so any queue in it has the right value.
  const [sample] = lacksVhost ? await request(['vhost', 'name'], noStatistics) : []
  return mapConcurrently(records, async (record) => {
    if (!isAvailable(record)) return withOutageState(record)
    const queue = {...sample, ...record}
    if (!queried.has(record) || queue.vhost === undefined) return record
    const report = await queryQueue(client, queue, ['messages']).catch(ignoreError(InvalidName))
    return report?.state === 'down' ? {...record, state: 'down'} : record
  })
}

/** One unresponsive queue can block a listing with message counts. */
const getListingTimeoutMs = (client: HttpClient) =>
  Math.min(hasFoundUnresponsive(client) ? recheckTimeoutMs : 10_000, client.remainingMs / 4)

/**
 * Sends `GET /api/queues[/{vhost}]` twice in parallel, with and without message counts (`enable_queue_totals`). One
 * unresponsive queue can block the request with counts (3.10.8 to 4.3.6). In that case each virtual host is listed
 * separately, and the queues of a blocked virtual host are queried one by one.
 *
 * @param mayOmitRecords whether the request without counts may be skipped on a single node whose queues are all
 *   running; see `findCompleteReports`
 * @returns two lists: the queues with the counts that they report themselves, and the queues in the metadata store. If
 *   the request without counts was skipped, both are the same array.
 */
export async function listWithAndWithoutTotals(
  client: HttpClient,
  request: QueueRequest,
  fields: readonly string[],
  mayOmitRecords = false,
): Promise<[Queue[], Queue[]]> {
  // A queue reports the mirrors that it once had (seen on 3.13.7). Without records, all are running and need no node.
  const recordFields = mayOmitRecords ? [...mirrorFields, 'node'] : mirrorFields
  const reportedFields = fields.filter((field) => !recordFields.includes(field))
  const listRecords = () => request([...fields, ...availabilityFields, ...lifetimeFields], noStatistics)
  let records: Promise<Queue[]> | undefined
  const getRecords = () => (records ??= listRecords())
  // The broker takes up to a millisecond for each healthy queue.
  const sender = client.withResponseTimeout(getListingTimeoutMs(client), async () => (await getRecords()).length)
  const response = request(reportedFields, queueTotalsOnly, sender).catch(ignoreError(NoResponse))
  const findRecords = async () => (mayOmitRecords && (await findCompleteReports(client, response))) || getRecords()
  const [reports, declared] = await Promise.all([response, findRecords()])
  if (reports) return [reports, declared]
  const split = async () => {
    // Queues lack `vhost` only in the listing of one virtual host. The split requests need that field.
    const named = fields.includes('vhost') ? declared : await request(['vhost', 'name', 'type'], noStatistics)
    const groups = groupValues(named, ({vhost}) => vhost)
    if (groups.length === 1) return queryEach(client, named, reportedFields)
    const listGroup = async ([{vhost}]: (typeof groups)[number]) =>
      listContentsOrEmpty(client, vhost, 'queues', async (path) => {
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

/** A listing with counts can omit queues that are down. This returns it only if it counts as complete. */
async function findCompleteReports(client: HttpClient, response: Promise<Queue[] | undefined>) {
  // A reverse proxy may block this request. Any other failure recurs in the listings.
  const nodes = await listStates(client).catch(ignoreError(ToolError))
  if (nodes?.length !== 1 || nodes[0]?.being_drained) return undefined
  const reports = await response
  // A virtual host that is down may report no queues.
  return reports?.length && reports.every(isAvailable) ? reports : undefined
}

/**
 * Each unresponsive queue occupies a connection for up to 15 seconds, and all queues of a frozen node are unresponsive.
 */
const maxUnresponsiveQueues = 16

/** Querying more queues one by one would take so long that the first results are stale again. */
const maxRequeriedQueues = 200

/** Queues whose current counts cannot be read one by one, such as streams, are marked with `countsFromStatistics`. */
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
    // The counts of the other queues date from before the wait for the unresponsive queue.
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

/**
 * Waits for the statistics if `wait_for_statistics` is on and a requested count from `GET /api/queues` may be stale.
 *
 * @returns whether it has waited, in which case the caller must fetch the queues again
 */
export const awaitCounts = async (client: HttpClient, queues: readonly Queue[], fields: readonly string[]) =>
  hasCounts(fields) && queues.some(hasStaleCounts) && client.awaitStatistics()
