import {HttpError, ToolError} from '../../../lib/errors.js'
import {poll} from '../../../lib/poll.js'
import {type HttpClient, path} from '../../http/client.js'
import type {ChangeOutcome} from '../../http/unknown_outcomes.js'
import * as session from '../session/index.js'
import {noStatistics} from '../statistics.js'
import {type DefaultPermissions, getDefaultPermissions} from './default_users.js'

/** The virtual hosts were created, but their creator may still have all permissions in them (exit code 3). */
export class PermissionCleanupError extends ToolError {
  constructor(
    readonly vhosts: readonly string[],
    cause: ToolError,
  ) {
    const names = vhosts.map((name) => `'${name}'`).join(', ')
    const subject = vhosts.length === 1 ? `virtual host ${names} was` : `virtual hosts ${names} were`
    super(
      `${subject} created, but the permissions that the API gives the creator could not be removed: ${cause.message}`,
      'partial',
      {cause},
    )
  }
}

/**
 * Creates virtual hosts and undoes a side effect of the API, which grants the caller `.*` in each (except on 3.6;
 * rabbitmqctl does not). Afterwards the caller has the permissions configured in `default_users`, or none:
 * `GET /api/config/effective`, then `GET` and `PUT` or `DELETE /api/permissions/{vhost}/{user}`. With
 * `keep_creator_permissions`, nothing is undone.
 *
 * @param vhosts the names of virtual hosts that do not exist yet
 * @param create sends the request that creates them, passing `outcomeIfLost` as its option; must not modify the caller's user
 * @throws PermissionCleanupError (3) if the permissions could not be reset; any error of `create`
 */
export async function withoutCreatorPermissions(
  client: HttpClient,
  vhosts: readonly string[],
  create: (outcomeIfLost: () => Promise<ChangeOutcome>) => Promise<unknown>,
): Promise<void> {
  const {name: caller} = await session.whoami(client)
  const outcomeIfLost = async (): Promise<ChangeOutcome> => {
    await waitForCreatorPermissions(client, vhosts, caller)
    return 'undone'
  }
  if (client.account.keepsCreatorPermissions) {
    await create(outcomeIfLost)
    return
  }
  const defaults = await getDefaultPermissions(client, caller).catch(() => undefined)
  const resetAll = () => resetPermissions(client, vhosts, caller, defaults)
  try {
    await create(outcomeIfLost)
  } catch (error) {
    // The broker may have created some virtual hosts before it rejected one.
    if (HttpError.is(error, 400, 500)) await resetAll().catch(() => {})
    throw error
  }
  await resetAll()
  if (!defaults)
    client.warn(
      `the broker's configuration cannot be read, so any permissions that default_users gives user '${caller}' in new virtual hosts were removed.`,
    )
}

async function resetPermissions(
  client: HttpClient,
  vhosts: readonly string[],
  caller: string,
  defaults: DefaultPermissions | undefined,
): Promise<void> {
  const failedVhosts: string[] = []
  let cause: ToolError | undefined
  for (const vhost of vhosts) {
    try {
      const permissionsPath = path`/permissions/${vhost}/${caller}`
      // Anything but the automatic grant was set by another client in the meantime.
      if (!isFullAccess(await client.get<UserPermissions>(permissionsPath))) continue
      const permissions = defaults?.(vhost)
      await (permissions ? client.put(permissionsPath, permissions) : client.delete(permissionsPath))
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      // The virtual host was not created, or the caller is not an internal user and got no permissions.
      if (HttpError.is(error, 400, 404)) continue
      failedVhosts.push(vhost)
      cause ??= error
    }
  }
  if (cause) throw new PermissionCleanupError(failedVhosts, cause)
}

type UserPermissions = Record<'user' | 'vhost' | 'configure' | 'write' | 'read', string>

/** Limits the wait, because a user from another authentication backend is never granted the permissions. */
const grantTimeoutMs = 5000

/**
 * The broker completes an import even if the connection is lost. It grants the permissions last, which must not happen
 * after the reset.
 */
async function waitForCreatorPermissions(client: HttpClient, vhosts: readonly string[], caller: string): Promise<void> {
  const hasAllGrants = async () => {
    const existing = await client.list<{name: string}>('/vhosts', {columns: 'name', ...noStatistics})
    const created = existing.filter(({name}) => vhosts.includes(name))
    const grants = await client.list<UserPermissions>('/permissions')
    const grantedVhosts = new Set(
      grants.filter((grant) => grant.user === caller && isFullAccess(grant)).map(({vhost}) => vhost),
    )
    return created.every(({name}) => grantedVhosts.has(name))
  }
  await poll(hasAllGrants, {until: Boolean, intervalMs: 100, timeoutMs: grantTimeoutMs})
}

/**
 * Waits up to five seconds while another run may be creating one of the virtual hosts: `GET /api/vhosts` and
 * `GET /api/permissions`. The broker lists a virtual host while it starts, and only then overwrites the creator's
 * permissions with its grant, which that run removes.
 */
export async function waitForOtherCreators(
  client: HttpClient,
  vhosts: readonly string[],
  caller: string,
): Promise<void> {
  if (vhosts.length === 0) return
  const isBusy = async () => {
    const query = {columns: 'name,cluster_state', ...noStatistics}
    const states = await client.list<{name: string; cluster_state?: object}>('/vhosts', query)
    const starting = states.filter(({cluster_state: nodes = {}}) => Object.values(nodes).includes('stopped'))
    if (starting.some(({name}) => vhosts.includes(name))) return true
    const grants = client.account.keepsCreatorPermissions ? [] : await client.list<UserPermissions>('/permissions')
    return grants.some((grant) => grant.user === caller && vhosts.includes(grant.vhost) && isFullAccess(grant))
  }
  await poll(isBusy, {until: (busy) => !busy, intervalMs: 500, timeoutMs: grantTimeoutMs})
}

const isFullAccess = ({configure, write, read}: UserPermissions) =>
  [configure, write, read].every((pattern) => pattern === '.*')
