import {describeMissingAccess} from '../../client/api/access.js'
import * as monitor from '../../client/api/monitor.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {type Choice, isDescending, type Snapshot} from './state.js'

/** Asks the broker for what is on the screen, and for nothing else. */
export async function look(client: HttpClient, choice: Choice, rows: number): Promise<Snapshot> {
  const {vhost, filter, sort, view} = choice
  const start = performance.now()
  const [totals, nodes, {items, total}, connections, names] = await Promise.all([
    monitor.getTotals(client),
    monitor.listNodes(client),
    monitor.listQueues(client, {vhost, filter, sort, isDescending: isDescending(choice), count: Math.max(1, rows)}),
    view === 'connections' ? monitor.listConnections(client, rows) : [],
    view === 'vhosts' ? vhosts.list(client, ['name']) : [],
  ])
  const queues = await Promise.all(withChosen(items, choice).map((queue) => monitor.addStatistics(client, queue)))
  const hint = total === 0 && filter === '' ? await describeMissingAccess(client, vhost) : undefined
  return {
    ...{totals, nodes, queues, count: total, hint, connections},
    vhosts: names.map(({name}) => name).sort(),
    ...{tookMs: performance.now() - start, at: new Date()},
  }
}

/** A queue whose details are shown stays, even if it is no longer one of the first. */
function withChosen(queues: monitor.MonitoredQueue[], {view, chosen}: Choice): monitor.MonitoredQueue[] {
  if (view !== 'details' || !chosen) return queues
  const {vhost, name, type} = chosen
  return queues.some((queue) => queue.vhost === vhost && queue.name === name)
    ? queues
    : [...queues, {vhost, name, type}]
}

/** How many seconds to wait: ten times as long as the broker took to answer, so that it stays idle. */
export const secondsBetween = ({tookMs}: Pick<Snapshot, 'tookMs'>, {seconds}: Pick<Choice, 'seconds'>): number =>
  Math.max(seconds, Math.min(30, Math.ceil(tookMs / 100)))
