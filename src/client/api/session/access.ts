import {ignoreStatus} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {isAddressable, path} from '../../http/path.ts'
import {noStatistics} from '../statistics.ts'
import * as vhosts from '../vhosts/index.ts'
import * as session from './index.ts'

/**
 * Returns a message to show with an empty list if the user is no administrator and has no permissions in `vhost` (by
 * default, in any); otherwise `undefined`: `GET /api/whoami` and `GET /api/exchanges[/{vhost}]`.
 */
export async function describeMissingAccess(client: HttpClient, vhost?: string): Promise<string | undefined> {
  const user = await session.whoami(client)
  if (session.isAdministrator(user) || (await hasAccess(client, vhost))) return undefined
  if (vhost === undefined)
    return `User '${user.name}' has no permissions in any virtual host. An administrator can grant them with set_permissions.`
  return `User '${user.name}' has no permissions in virtual host '${vhost}'. ${await session.describeGrant(client, vhost)}`
}

/**
 * Whether the user can see the contents of `vhost`, or of any if it is `undefined`: `GET /api/exchanges[/{vhost}]`.
 * Every virtual host has built-in exchanges, so an empty list means that the user has no access.
 */
export async function hasAccess(client: HttpClient, vhost: string | undefined): Promise<boolean> {
  const requestPath = vhost === undefined ? '/exchanges' : path`/exchanges/${vhost}`
  const exchanges = await client.list(requestPath, {columns: 'name'}).catch(ignoreStatus(401, 403, 404))
  return exchanges !== undefined && exchanges.length > 0
}

/** Lists the virtual hosts whose contents the user can see, by their built-in exchanges: `GET /api/exchanges`. */
export async function listAccessibleVhosts(client: HttpClient): Promise<Set<string>> {
  const exchanges = await client.list<{vhost: string}>('/exchanges', {columns: 'vhost', ...noStatistics})
  return new Set(exchanges.map(({vhost}) => vhost))
}

/**
 * Lists the virtual hosts that a monitoring user can see to exist, but has no entry in: `GET /api/vhosts` and
 * `GET /api/exchanges`. An administrator sees the contents of all, and other users see only their own.
 */
export async function listHiddenVhosts(client: HttpClient, knownAccessible?: ReadonlySet<string>): Promise<string[]> {
  const user = await session.whoami(client)
  if (session.isAdministrator(user) || !session.canMonitor(user)) return []
  const accessible = knownAccessible ?? (await listAccessibleVhosts(client))
  return (await vhosts.listNames(client)).filter((name) => !accessible.has(name))
}

/**
 * Lists the names of all virtual hosts, so that a cluster-wide list, such as that of connections, can be fetched one virtual
 * host at a time: `GET /api/vhosts`, and `GET /api/exchanges` for a monitoring user.
 *
 * @returns `undefined` if the user may lack permissions in one, or if a name is not a valid path segment
 */
export async function listVhostsIfAllReadable(client: HttpClient): Promise<string[] | undefined> {
  const user = await session.whoami(client)
  if (!session.canMonitor(user)) return undefined
  const names = await vhosts.listNames(client)
  const accessible = session.isAdministrator(user) ? new Set(names) : await listAccessibleVhosts(client)
  return names.every((name) => accessible.has(name) && isAddressable(name)) ? names : undefined
}
