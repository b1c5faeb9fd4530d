import * as federation from '../../client/api/federation.js'
import * as shovels from '../../client/api/shovels.js'
import type {HttpClient} from '../../client/http/client.js'
import {poll} from '../../lib/poll.js'
import {filterByVhost, findIfVisible, listIfVisible, type Snapshot} from './snapshot.js'

/**
 * Adds shovels and federation links to a snapshot: `GET /api/shovels`, `/api/parameters/shovel` and
 * `/api/federation-links`. Polls for up to five seconds while any is starting.
 *
 * @param vhost defaults to all virtual hosts visible to the user
 */
export async function addLinks(client: HttpClient, snapshot: Snapshot, vhost?: string): Promise<Snapshot> {
  const hidden = [...snapshot.hidden]
  const listShovels = async () => filterByVhost(await listAllShovels(client, hidden), vhost)
  const listLinks = async () => filterByVhost(await federation.list(client, 'all'), vhost)
  const settledShovels = pollWhileStarting(listShovels, ({state}) => state)
  const settledLinks = pollWhileStarting(listLinks, ({status}) => status)
  const [shovelStatuses, links] = await Promise.all([
    listIfVisible('shovels', settledShovels, hidden),
    listIfVisible('federation links', settledLinks, hidden),
  ])
  return {...snapshot, shovels: shovelStatuses, links, hidden: [...new Set(hidden)].sort()}
}

/** Includes the shovels that are only defined, with the state `not started`. */
async function listAllShovels(client: HttpClient, hidden: string[]): Promise<Snapshot['shovels']> {
  const resource = 'shovels that have not started'
  const statuses = await shovels.list(client)
  const unstarted = await findIfVisible(resource, shovels.listUnstarted(client, statuses), hidden)
  if (!unstarted) hidden.push(resource)
  return [...statuses, ...(unstarted ?? []).map((shovel) => ({...shovel, state: 'not started'}))]
}

/**
 * Polls until all items have started, for at most five seconds. A shovel or link that cannot connect restarts
 * repeatedly, and on 3.10.8 such a shovel never reports another state.
 */
async function pollWhileStarting<T>(list: () => Promise<T[]>, stateOf: (item: T) => string): Promise<T[]> {
  const until = (items: T[]) => !items.some((item) => ['starting', 'not started'].includes(stateOf(item)))
  return poll(list, {until, intervalMs: 500, timeoutMs: 5000})
}
