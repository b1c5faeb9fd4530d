import {listBusiest} from '../../client/api/connections/index.ts'
import {withAlarms} from '../../client/api/health.ts'
import {listUsage} from '../../client/api/nodes/index.ts'
import {type ClusterTotals, getTotals} from '../../client/api/overview.ts'
import type {QueueSelection} from '../../client/api/queues/statistics.ts'
import {addDetails, listDownQueues, listFirstPage, type MonitoredQueue} from '../../client/api/queues/statistics.ts'
import {describeMissingAccess} from '../../client/api/session/access.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {concurrency} from '../../lib/parallel.ts'
import {isAvailable} from '../../model/queue_counts.ts'
import {isDescending, isSelected, type TopSnapshot, type TopViewState} from './state.ts'

/** Fetches the data for one refresh of `top`. Connections and virtual hosts are listed only for their own views. */
export async function fetchSnapshot(client: HttpClient, viewState: TopViewState, rows: number): Promise<TopSnapshot> {
  const {vhost, filter, sort, view} = viewState
  const startMs = performance.now()
  const selection = {vhost, filter, sort, isDescending: isDescending(viewState), count: Math.max(1, rows)}
  // One request goes first, so that a password that has changed costs one failed login instead of three.
  const totals = await getTotals(client)
  const [nodes, {items, total}, connections, vhostList] = await Promise.all([
    listUsage(client).then((usage) => withAlarms(client, usage)),
    listFirstPage(client, selection, !totals.disable_stats),
    view === 'connections' ? listBusiest(client, selection.count, vhost) : undefined,
    view === 'vhosts' ? vhosts.listNames(client) : [],
  ])
  const downQueues = nodes.every(({running}) => running) ? [] : await listDownQueues(client, selection)
  const downKeys = new Set(downQueues.map(({vhost, name}) => `${vhost}\0${name}`))
  const otherQueues = includeSelectedQueue(items, viewState).filter(
    ({vhost, name}) => !downKeys.has(`${vhost}\0${name}`),
  )
  const detailed = await Promise.all(otherQueues.map((queue) => addDetails(client, queue)))
  const queues = [...downQueues, ...sortByCurrentCounts(detailed, selection)]
  const hint = total === 0 && filter === '' ? await describeMissingAccess(client, vhost) : undefined
  // Without the monitoring tag, the broker counts only the user's own clients, and omits the number of consumers.
  const {queues: queueTotal, consumers} = totals.object_totals ?? {}
  if (!totals.disable_stats && queueTotal !== undefined && consumers === undefined)
    totals.object_totals = {queues: queueTotal}
  const tookMs = performance.now() - startMs
  return {
    totals: withRowCounts(totals, queues),
    nodes,
    queues,
    queueCount: Math.max(total, queues.length),
    hint,
    vhost,
    connections,
    vhosts: vhostList.sort(),
    tookMs,
    busyMs: subtractLatency(tookMs, client.latencyMs, otherQueues),
    fetchedAt: new Date(),
  }
}

/** Corrects the cluster's message totals, which lag, with the more recent counts of `queues`. */
function withRowCounts(totals: ClusterTotals, queues: readonly MonitoredQueue[]): ClusterTotals {
  const queueTotals = {...totals.queue_totals}
  for (const field of ['messages_ready', 'messages_unacknowledged'] as const) {
    const counts = queues.flatMap((queue) => queue[field] ?? [])
    const sum = counts.reduce((total, count) => total + count, 0)
    const reported = queueTotals[field]
    if (counts.length === totals.object_totals?.queues) queueTotals[field] = sum
    else if (reported !== undefined) queueTotals[field] = Math.max(sum, reported)
  }
  return {...totals, queue_totals: queueTotals}
}

/**
 * Estimates the broker's processing time for a refresh. The lists take two round trips. Each queue then takes one
 * request, or two if it is classic, and `concurrency` such requests count as one round trip.
 */
export function subtractLatency(tookMs: number, latencyMs: number, queues: readonly Pick<MonitoredQueue, 'type'>[]) {
  const requestCount = queues.length + queues.filter(({type}) => type === 'classic').length
  return Math.max(0, tookMs - (2 + Math.ceil(requestCount / concurrency)) * latencyMs)
}

/** The broker has sorted the list by its lagging statistics, whereas the displayed counts are more recent. */
function sortByCurrentCounts(queues: MonitoredQueue[], {sort, isDescending}: QueueSelection): MonitoredQueue[] {
  if (sort === 'name' || sort === 'vhost') return queues
  const rank = (queue: MonitoredQueue) =>
    isAvailable(queue) ? (isDescending ? -1 : 1) * (queue[sort] ?? 0) : Number.MIN_SAFE_INTEGER
  return queues.toSorted((a, b) => rank(a) - rank(b))
}

/** Adds the queue that the details view shows to a list, if it is no longer among the top rows. */
function includeSelectedQueue(queues: MonitoredQueue[], viewState: TopViewState): MonitoredQueue[] {
  const {view, selectedQueue} = viewState
  if (view !== 'details' || !selectedQueue || queues.some((queue) => isSelected(queue, viewState))) return queues
  const {vhost, name, type} = selectedQueue
  return [...queues, {vhost, name, type}]
}

/** Returns the seconds between refreshes. To spare a slow broker, they rise to ten times `busyMs`, up to 30. */
export const getRefreshInterval = ({busyMs}: Pick<TopSnapshot, 'busyMs'>, {seconds}: {seconds: number}): number =>
  Math.max(seconds, Math.min(30, Math.ceil(busyMs / 100)))
