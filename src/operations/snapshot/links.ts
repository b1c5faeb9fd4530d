import * as federation from '../../client/api/federation.ts'
import * as shovels from '../../client/api/shovels.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError} from '../../lib/errors.ts'
import {poll} from '../../lib/poll.ts'
import {keyOf} from '../../model/topology.ts'
import {filterByVhost, findIfVisible, listIfVisible, type Snapshot} from './snapshot.ts'

type Links = Pick<Snapshot, 'shovels' | 'links' | 'hidden'>

/**
 * Lists shovels and federation links: `GET /api/shovels`, `/api/parameters/shovel` and `/api/federation-links`, each
 * with `/{vhost}` if `vhost` is given. Polls for up to five seconds while any is starting.
 *
 * @param vhost defaults to all virtual hosts visible to the user, and the static shovels
 */
export async function fetchLinks(client: HttpClient, vhost?: string): Promise<Links> {
  const hidden: string[] = []
  const settledShovels = pollWhileStarting(
    () => listAllShovels(client, vhost, hidden),
    ({state}) => state,
  )
  const settledLinks = pollWhileStarting(
    () => federation.list(client, 'all', vhost),
    ({status}) => status,
  )
  const [shovelStatuses, links] = await Promise.all([
    listIfVisible('shovels', settledShovels, hidden),
    listIfVisible('federation links', settledLinks, hidden),
  ])
  return {shovels: shovelStatuses, links, hidden}
}

/** Adds the shovels and federation links of one virtual host, or of all, to a snapshot. */
export const withLinks = (
  snapshot: Snapshot,
  {shovels, links, hidden}: Links,
  vhost: string | undefined,
): Snapshot => ({
  ...snapshot,
  shovels: filterByVhost(shovels, vhost),
  links: filterByVhost(links, vhost),
  hidden: [...new Set([...snapshot.hidden, ...hidden])].sort(),
})

/**
 * A defined shovel without a state is `not started`, or `hidden` if the user may not see it. If the broker cannot list the
 * states, all are `unknown`.
 */
async function listAllShovels(
  client: HttpClient,
  vhost: string | undefined,
  hidden: string[],
): Promise<Snapshot['shovels']> {
  const listed = await shovels.list(client, vhost).catch(ignoreError(shovels.ShovelStatesUnavailable))
  const defined = await findIfVisible(
    'shovels that have not started',
    shovels.listDefined(client, vhost),
    listed ? hidden : [],
  )
  if (!listed) {
    // Otherwise the cause is a static shovel, or one that the user may not see.
    const suspects = defined && (defined.length > 0 || vhost !== undefined) ? defined : [{name: '(unknown)'}]
    return suspects.map((shovel) => ({...shovel, state: 'unknown'}))
  }
  const {statuses, hiddenVhosts} = listed
  const startedKeys = new Set(statuses.map((status) => keyOf({vhost: '', ...status})))
  const unlisted = (defined ?? []).filter((shovel) => !startedKeys.has(keyOf(shovel)))
  const toState = (name: string) => (hiddenVhosts.includes(name) ? 'hidden' : 'not started')
  return [...statuses, ...unlisted.map((shovel) => ({...shovel, state: toState(shovel.vhost)}))]
}

/**
 * A shovel or link that cannot connect restarts repeatedly, and on 3.10.8 such a shovel never reports another state.
 */
async function pollWhileStarting<T>(list: () => Promise<T[]>, stateOf: (item: T) => string): Promise<T[]> {
  const until = (items: T[]) => !items.some((item) => ['starting', 'not started'].includes(stateOf(item)))
  return poll(list, {until, intervalMs: 500, timeoutMs: 5000})
}
