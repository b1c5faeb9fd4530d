import {poll} from '../../../lib/poll.ts'
import type {HttpClient} from '../../http/client.ts'
import {findOrList, listNamedVhosts} from '../lookup.ts'
import {grantTimeoutMs} from './creators.ts'
import {isFullAccess} from './grant.ts'
import {find, list} from './index.ts'

/**
 * Waits up to five seconds for any other rmqctl process to finish creating one of `vhosts`. Polls
 * `GET /api/vhosts/{name}` and `GET /api/permissions/{vhost}/{user}`.
 *
 * A new virtual host is listed before it has started. Once it has started, the broker grants its creator all
 * permissions, and the rmqctl that created it may revoke them. If that process also logs in as `caller`, these steps would
 * erase any permissions that this process had just given to `caller`.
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
    const grants = await findOrList(
      vhosts,
      (vhost) => find(client, vhost, caller),
      () => list(client),
    )
    return grants.some((grant) => grant.user === caller && vhosts.includes(grant.vhost) && isFullAccess(grant))
  }
  await poll(isBusy, {until: (busy) => !busy, intervalMs: 500, timeoutMs: grantTimeoutMs})
}
