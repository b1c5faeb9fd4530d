import {describeMissingAccess} from '../../client/api/session/access.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import * as monitor from '../../operations/snapshot/monitor.js'
import {isDescending, isSelected, type TopSnapshot, type TopViewState} from './state.js'

/** Fetches only the data that the current view displays. */
export async function fetchSnapshot(client: HttpClient, viewState: TopViewState, rows: number): Promise<TopSnapshot> {
  const {vhost, filter, sort, view} = viewState
  const startMs = performance.now()
  const selection = {vhost, filter, sort, isDescending: isDescending(viewState), count: Math.max(1, rows)}
  // One request goes first, so that a password that has changed costs one failed login instead of three.
  const totals = await monitor.getTotals(client)
  const [nodes, {items, total}, connections, vhostList] = await Promise.all([
    monitor.listNodes(client),
    monitor.listQueues(client, selection),
    view === 'connections' ? monitor.listConnections(client, rows) : [],
    view === 'vhosts' ? vhosts.list(client, ['name']) : [],
  ])
  const downQueues = nodes.every(({running}) => running) ? [] : await monitor.listDownQueues(client, selection)
  const downKeys = new Set(downQueues.map(({vhost, name}) => `${vhost}\0${name}`))
  const otherQueues = includeSelectedQueue(items, viewState).filter(
    ({vhost, name}) => !downKeys.has(`${vhost}\0${name}`),
  )
  const queues = [
    ...downQueues,
    ...(await Promise.all(otherQueues.map((queue) => monitor.addStatistics(client, queue)))),
  ]
  const hint = total === 0 && filter === '' ? await describeMissingAccess(client, vhost) : undefined
  return {
    totals,
    nodes,
    queues,
    queueCount: Math.max(total, queues.length),
    hint,
    connections,
    vhosts: vhostList.map(({name}) => name).sort(),
    tookMs: performance.now() - startMs,
    fetchedAt: new Date(),
  }
}

/** Keeps the queue of the details view, even if it is no longer among the top rows. */
function includeSelectedQueue(queues: monitor.MonitoredQueue[], viewState: TopViewState): monitor.MonitoredQueue[] {
  const {view, selectedQueue} = viewState
  if (view !== 'details' || !selectedQueue || queues.some((queue) => isSelected(queue, viewState))) return queues
  const {vhost, name, type} = selectedQueue
  return [...queues, {vhost, name, type}]
}

/**
 * Returns the seconds between refreshes: the configured interval or, to limit the load on the broker, ten times the
 * duration of the last refresh (up to 30 seconds), whichever is longer.
 */
export const getRefreshInterval = ({tookMs}: Pick<TopSnapshot, 'tookMs'>, {seconds}: {seconds: number}): number =>
  Math.max(seconds, Math.min(30, Math.ceil(tookMs / 100)))
