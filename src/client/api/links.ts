import {setTimeout} from 'node:timers/promises'

import type {HttpClient} from '../http/client.js'
import * as federation from './federation.js'
import * as shovels from './shovels.js'
import {listIfVisible, type Snapshot} from './snapshot.js'

/**
 * Adds the shovels and federation links. This can take five seconds.
 * @param vhost undefined for all that the user may see
 */
export async function addLinks(client: HttpClient, snapshot: Snapshot, vhost?: string): Promise<Snapshot> {
  const hidden = [...snapshot.hidden]
  // A static shovel has no virtual host.
  const isHere = (each: {vhost?: string}) => vhost === undefined || (each.vhost ?? vhost) === vhost
  const listShovels = async () => (await shovels.list(client)).filter(isHere)
  const listLinks = async () => (await federation.list(client, 'all')).filter(isHere)
  const [running, links] = await Promise.all([
    listIfVisible(
      'shovels',
      settle(listShovels, ({state}) => state),
      hidden,
    ),
    listIfVisible(
      'federation links',
      settle(listLinks, ({status}) => status),
      hidden,
    ),
  ])
  return {...snapshot, shovels: running, links, hidden: hidden.sort()}
}

/**
 * Waits for what is starting. A shovel or link that cannot connect starts again and again. On 3.10.8 such a shovel has no other
 * state.
 */
async function settle<T>(list: () => Promise<T[]>, stateOf: (item: T) => string): Promise<T[]> {
  const deadline = Date.now() + 5000
  for (;;) {
    const found = await list()
    if (!found.some((item) => stateOf(item) === 'starting') || Date.now() > deadline) return found
    await setTimeout(500)
  }
}
