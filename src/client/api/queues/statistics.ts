import {HttpError} from '../../../lib/errors.ts'
import {toPrefixPattern} from '../../../model/byte_pattern.ts'
import type {Queue} from '../../../model/queue.ts'
import {availabilityFields, isAvailable, totalFields} from '../../../model/queue_counts.ts'
import {ignoreNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {
  type MessageStats,
  type MetricDetails,
  noStatistics,
  queueTotalsOnly,
  rateColumns,
  trendQuery,
} from '../statistics.ts'
import {listVisible, toListPath} from '../vhosts/contents.ts'
import * as vhosts from '../vhosts/index.ts'
import {normalizeQueue, queryQueue} from './single.ts'

export interface MonitoredQueue extends Partial<Queue> {
  vhost: string
  name: string
  type: string
  messages_details?: MetricDetails
  message_stats?: MessageStats
}

type QueuePage = {items: MonitoredQueue[]; filtered_count: number}

/** The filter, sort order and page size of a queue listing, which the broker applies. */
export interface QueueSelection {
  vhost?: string | undefined
  /** The text that a queue's name must contain for the queue to be listed. Case is ignored. */
  filter: string
  sort: 'messages_ready' | 'messages_unacknowledged' | 'name' | 'vhost'
  isDescending: boolean
  count: number
}

/**
 * Lists the first page of queues: `GET /api/queues[/{vhost}]`. Their order and counts come from the statistics, so no
 * queue is queried, unless statistics are disabled.
 *
 * @returns the page, and the total number of queues that match the filter
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listFirstPage(
  client: HttpClient,
  selection: QueueSelection,
  hasStatistics: boolean,
): Promise<{items: MonitoredQueue[]; total: number}> {
  const {vhost, filter, sort, isDescending, count} = selection
  const query = {
    page: '1',
    page_size: `${count}`,
    sort,
    sort_reverse: `${isDescending}`,
    ...(filter !== '' && {name: toPrefixPattern(filter).slice(1), use_regex: 'true'}),
    ...(!hasStatistics && queueTotalsOnly),
    columns: 'vhost,name,type,state,messages_ready,messages_unacknowledged',
  }
  const {items, filtered_count: total} = await client
    .get<QueuePage>(toListPath('queues', vhost), query, {items: 'list', filtered_count: 'number'})
    .catch(async (error) => {
      throw vhost !== undefined && HttpError.is(error, 404) ? await vhosts.explainNotFound(client, vhost) : error
    })
  return {items: items.map(normalizeQueue), total}
}

/**
 * Lists the matching unavailable queues, which `listFirstPage` may miss: `GET /api/queues[/{vhost}]`. This request is
 * not paginated, so send it only while a node is down.
 */
export async function listDownQueues(client: HttpClient, {vhost, filter}: QueueSelection): Promise<MonitoredQueue[]> {
  const query = {columns: ['vhost', 'name', ...availabilityFields].join(), ...noStatistics}
  const queues = await listVisible<MonitoredQueue>(client, 'queues', vhost, query)
  return queues
    .map(normalizeQueue)
    .filter((queue) => !isAvailable(queue) && queue.name.toLowerCase().includes(filter.toLowerCase()))
}

/** Fetches the statistics of one queue that `query` selects: `GET /api/queues/{vhost}/{name}`. */
export const getStatistics = <T>(
  client: HttpClient,
  queue: Pick<Queue, 'vhost' | 'name'>,
  query: Record<string, string>,
) => client.get<T>(path`/queues/${queue.vhost}/${queue.name}`, query)

const queueColumns = `consumers,messages_ready,messages_unacknowledged,messages_delayed,messages_details.samples,memory,state,node,leader,members,policy,${rateColumns}`

/** The 15-second default of `queryQueue` would stall the refreshes of `top`. */
const replyTimeoutMs = 2000

/**
 * Adds its statistics to a queue, and its current counts to a classic one: `GET /api/queues/{vhost}/{name}`. A deleted
 * queue gets nothing, and an unavailable queue loses its ready and unacknowledged counts.
 */
export async function addDetails(client: HttpClient, queue: MonitoredQueue): Promise<MonitoredQueue> {
  const query = {...trendQuery, columns: queueColumns}
  const [statistics, report] = await Promise.all([
    ignoreNotFound(getStatistics<Partial<MonitoredQueue>>(client, queue, query).then(normalizeQueue)),
    queue.type === 'classic' ? queryQueue(client, queue, totalFields, replyTimeoutMs) : undefined,
  ])
  const detailed = {...statistics, ...queue, ...report}
  const {messages_ready: _ready, messages_unacknowledged: _unacknowledged, ...withoutCounts} = detailed
  // The statistics keep the last counts from before an outage.
  return isAvailable(detailed) ? detailed : withoutCounts
}
