import {InvalidName, ignoreError, MissingFromApi, NoResponse} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import type {Queue} from '../../../model/queue.js'
import {availabilityFields, countOf, isAvailable} from '../../../model/queue_counts.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'
import {queueTotalsOnly} from '../statistics.js'
import {assertSupported} from '../versions.js'
import {createRequest} from './request.js'
import {queryQueue, recheckTimeoutMs} from './single.js'

/** Whether the API reports a queue from a cache or from its members, so that a blocked process goes unnoticed (seen on 4.2.5). */
export const isReplicated = ({type}: Queue): boolean => type === 'quorum' || type === 'stream'

/**
 * Selects the classic queues that do not respond in time, and the quorum queues and streams that are unavailable:
 * `GET /api/queues/{vhost}?enable_queue_totals=true` and, if that is blocked, `GET /api/queues/{vhost}/{name}` for each queue.
 *
 * @param queues records of one virtual host, with `vhost` and `availabilityFields`
 * @throws UnsupportedFeature (69) before 3.8
 * @throws MissingFromApi (69) if a queue is unresponsive, but the API cannot tell which, as before 3.13.1
 */
export async function selectUnresponsive(
  client: HttpClient,
  queues: readonly Queue[],
  timeoutMs: number,
): Promise<Queue[]> {
  const vhost = queues[0]?.vhost
  if (vhost === undefined) return []
  await assertSupported(client, ['currentCounts'])
  const available = queues.filter(isAvailable)
  // The broker takes up to a millisecond for each healthy queue.
  const reports =
    (await listReports(client, vhost, Math.min(timeoutMs, recheckTimeoutMs) + queues.length)) ??
    (await queryEach(client, available, timeoutMs)) ??
    (await listReports(client, vhost, timeoutMs + queues.length))
  if (!reports)
    throw new MissingFromApi(
      `a queue in vhost '${vhost}' is unresponsive, but the management API of this version cannot tell which`,
      "use the node's CLI tool with --via",
    )
  // Like rabbitmqctl, omits a classic queue that has crashed or whose node is down.
  const failures = new Map(reports.filter((report) => !isAvailable(report)).map(({name, state}) => [name, state]))
  return queues.filter((queue) =>
    isReplicated(queue) ? !isAvailable(queue) || failures.has(queue.name) : failures.get(queue.name) === 'unresponsive',
  )
}

/** @returns `undefined` if a queue blocks the listing */
function listReports(client: HttpClient, vhost: string, timeoutMs: number): Promise<Queue[] | undefined> {
  const request = createRequest(client.withResponseTimeout(timeoutMs), path`/queues/${vhost}`)
  return request(['name', 'messages', ...availabilityFields], queueTotalsOnly).catch(ignoreError(NoResponse))
}

/** @returns `undefined` if a request has not reached its queue, which the absence of a count shows */
async function queryEach(
  client: HttpClient,
  queues: readonly Queue[],
  timeoutMs: number,
): Promise<Queue[] | undefined> {
  const query = (queue: Queue) => queryQueue(client, queue, ['name', 'messages'], timeoutMs)
  const results = await mapConcurrently(queues, query).catch(ignoreError(InvalidName))
  const reports = results?.filter((report) => report !== undefined)
  const isUnreached = (report: Queue) =>
    report.type === 'classic' && isAvailable(report) && countOf(report) === 'unknown'
  return reports?.some(isUnreached) ? undefined : reports
}
