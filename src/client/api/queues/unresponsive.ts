import {groupValues} from '../../../lib/collections.ts'
import {InvalidName, ignoreError, MissingFromApi, NoResponse, onStatus} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {needsQuorum, type Queue} from '../../../model/queue.ts'
import {availabilityFields, countOf, isAvailable} from '../../../model/queue_counts.ts'
import {keyOf} from '../../../model/topology.ts'
import type {HttpClient} from '../../http/client.ts'
import {queueTotalsOnly} from '../statistics.ts'
import {toListPath} from '../vhosts/contents.ts'
import {createRequest, indexByKey} from './request.ts'
import {queryQueue, recheckTimeoutMs} from './single.ts'

/**
 * Selects the classic queues that do not respond in time, and the quorum queues and streams that are unavailable:
 * `GET /api/queues[/{vhost}]?enable_queue_totals=true` (since 3.8). If an unresponsive queue makes that request time out, it
 * is split by virtual host, and then into `GET /api/queues/{vhost}/{name}` for each queue.
 *
 * @param queues the queues to test, with `vhost` and the fields in `availabilityFields`
 * @throws MissingFromApi (69) if a queue is unresponsive, but the API cannot tell which, as before 3.13.1
 */
export async function selectUnresponsive(
  client: HttpClient,
  queues: readonly Queue[],
  timeoutMs: number,
): Promise<Queue[]> {
  const reports = await fetchReports(client, queues.filter(isAvailable), timeoutMs)
  const failures = indexByKey(reports.filter((report) => !isAvailable(report)))
  return queues.filter((queue) => {
    const failure = failures.get(keyOf(queue))
    // The API takes the state of a quorum queue or a stream from a cache or from its replicas, so it cannot show that
    // one is unresponsive (seen on 4.2.5).
    // Like rabbitmqctl, omits a classic queue that has crashed or whose node is down.
    return needsQuorum(queue) ? !isAvailable(queue) || failure !== undefined : failure?.state === 'unresponsive'
  })
}

async function fetchReports(client: HttpClient, queues: readonly Queue[], timeoutMs: number): Promise<Queue[]> {
  if (queues.length === 0) return []
  const groups = groupValues(queues, (queue) => queue.vhost)
  const vhost = groups.length === 1 ? queues[0]?.vhost : undefined
  // The broker takes up to a millisecond for each healthy queue.
  const listing = await listReports(client, vhost, Math.min(timeoutMs, recheckTimeoutMs) + queues.length)
  if (listing) return listing
  if (vhost === undefined)
    return (await mapConcurrently(groups, (group) => fetchReports(client, group, timeoutMs))).flat()
  const reports =
    (await fetchSingleReports(client, queues, timeoutMs)) ??
    (await listReports(client, vhost, timeoutMs + queues.length))
  if (reports) return reports
  throw new MissingFromApi(
    `a queue in vhost '${vhost}' is unresponsive, but the management API of this version cannot tell which`,
    "use the node's CLI tool with --via",
  )
}

/** Returns `undefined` if an unresponsive queue delays the response, and no queues for a deleted virtual host. */
function listReports(client: HttpClient, vhost: string | undefined, timeoutMs: number): Promise<Queue[] | undefined> {
  const request = createRequest(client.withResponseTimeout(timeoutMs), toListPath('queues', vhost))
  return request(['vhost', 'name', 'messages', ...availabilityFields], queueTotalsOnly)
    .catch(onStatus([404], () => []))
    .catch(ignoreError(NoResponse))
}

/** Returns `undefined` for a name such as `..`, or if the broker does not ask the queue, as before 3.13.1. */
async function fetchSingleReports(
  client: HttpClient,
  queues: readonly Queue[],
  timeoutMs: number,
): Promise<Queue[] | undefined> {
  const query = (queue: Queue) => queryQueue(client, queue, ['vhost', 'name', 'messages'], timeoutMs)
  const results = await mapConcurrently(queues, query).catch(ignoreError(InvalidName))
  const reports = results?.filter((report) => report !== undefined)
  const isUnreached = (report: Queue) =>
    report.type === 'classic' && isAvailable(report) && countOf(report) === 'unknown'
  return reports?.some(isUnreached) ? undefined : reports
}
