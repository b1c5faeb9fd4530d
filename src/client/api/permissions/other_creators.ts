import {poll} from '../../../lib/poll.js'
import type {HttpClient} from '../../http/client.js'
import {findOrList, listNamedVhosts} from '../lookup.js'
import {grantTimeoutMs, isFullAccess} from './creators.js'
import {find, list} from './index.js'

/**
 * Waits up to five seconds while another rmqctl process may be creating one of the virtual hosts: `GET /api/vhosts/{name}`
 * and `GET /api/permissions/{vhost}/{user}`. The broker lists a virtual host while it is still starting, and grants its
 * creator all permissions only afterwards. The other rmqctl then revokes that grant. If both log in as `caller`, permissions
 * set for that user in the meantime would be lost.
 */
export async function waitForOtherCreators(
  client: HttpClient,
  vhosts: readonly string[],
  caller: string,
): Promise<void> {
  if (vhosts.length === 0) return
  const isBusy = async () => {
    const states = await listNamedVhosts(client, vhosts, ['cluster_state'])
    if (states.some(({cluster_state: nodes = {}}) => Object.values(nodes).includes('stopped'))) return true
    if (client.account.keepsCreatorPermissions) return false
    const grants = await findOrList(
      vhosts,
      (vhost) => find(client, vhost, caller),
      () => list(client),
    )
    return grants.some((grant) => grant.user === caller && vhosts.includes(grant.vhost) && isFullAccess(grant))
  }
  await poll(isBusy, {until: (busy) => !busy, intervalMs: 500, timeoutMs: grantTimeoutMs})
}
