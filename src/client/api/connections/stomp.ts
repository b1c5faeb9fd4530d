import {supports} from '../../../model/capabilities.ts'
import {cachePerClient} from '../../http/cache.ts'
import type {HttpClient} from '../../http/client.ts'
import {findListeners} from '../cluster.ts'
import * as versions from '../versions.ts'
import {listAllProtocols} from './index.ts'

/**
 * Whether a node may accept STOMP or Web STOMP clients that have no channel, and whose publishes no exchange or queue
 * counts: `GET /api/nodes`, and `GET /api/overview` if the plugin runs (cached).
 */
export const hasNativeStomp = cachePerClient(async (client: HttpClient): Promise<boolean> => {
  if (!(await versions.list(client)).some((version) => supports(version, 'nativeStomp'))) return false
  if (!(await versions.mayRunPlugin(client, 'rabbitmq_stomp'))) return false
  return (await findListeners(client))?.some(({protocol}) => protocol.includes('stomp')) ?? true
})

/** Lists the user of each STOMP and Web STOMP connection: `GET /api/vhosts/{vhost}/connections`. */
export const listStompUsers = async (client: HttpClient, vhost: string): Promise<string[]> =>
  (await listAllProtocols(client, ['name', 'user', 'protocol'], vhost))
    .filter(({protocol}) => protocol?.includes('STOMP'))
    .map(({user}) => user)
