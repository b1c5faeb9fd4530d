import {getProplistValue, parseTerm, termToString} from '../../../lib/erlang/parse.ts'
import {getPairs, isList, type Term} from '../../../lib/erlang/term.ts'
import {HttpError, ignoreError, MissingFromApi, ToolError} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import {compileBytePatterns} from '../../../model/byte_pattern.ts'
import type {HttpClient} from '../../http/client.ts'
import {AlreadyApplied} from '../../http/guards.ts'
import {path} from '../../http/path.ts'
import {runCheck} from '../../http/revalidation.ts'
import type {ChangeOutcome} from '../../http/unknown_outcomes.ts'
import * as session from '../session/index.ts'
import {noStatistics} from '../statistics.ts'
import {type Grant, isFullAccess, type Permissions} from './grant.ts'

/** Thrown when virtual hosts were created, but their creator may still have all permissions in them (exit code 3). */
export class PermissionCleanupError extends ToolError {
  readonly vhosts: readonly string[]

  constructor(vhosts: readonly string[], cause: ToolError) {
    const names = vhosts.map((name) => `'${name}'`).join(', ')
    const subject = vhosts.length === 1 ? `virtual host ${names} was` : `virtual hosts ${names} were`
    super(
      `${subject} created, but the permissions that the API gives the creator could not be removed: ${cause.message}`,
      'partial',
      {cause},
    )
    this.vhosts = vhosts
  }
}

/**
 * Creates virtual hosts. Unlike rabbitmqctl, the API grants the creator `.*` (except on 3.6). Unless `keepsGrant` is set, this
 * function resets those permissions to what `default_users` configures, or else removes them: `GET /api/config/effective`,
 * then `GET` and `PUT` or `DELETE /api/permissions/{vhost}/{user}`.
 *
 * @param vhosts the names of virtual hosts that do not exist yet
 * @param create sends the request that creates the virtual hosts, which must not modify the authenticated user. It
 *   receives a function to pass as the `outcomeIfLost` option of `client.put` or `client.post`.
 * @throws PermissionCleanupError (3) if the permissions could not be reset; any error of `create`
 */
export async function createVhosts(
  client: HttpClient,
  vhosts: readonly string[],
  create: (outcomeIfLost: () => Promise<ChangeOutcome>) => Promise<unknown>,
  keepsGrant = client.account.keepsCreatorPermissions,
): Promise<void> {
  const {name: caller} = await session.whoami(client)
  const outcomeIfLost = async (): Promise<ChangeOutcome> => {
    await waitForCreatorPermissions(client, vhosts, caller)
    return 'undone'
  }
  if (keepsGrant) {
    await create(outcomeIfLost)
    return
  }
  // The default permissions are needed only after the creation, and so are read during it.
  const defaults = getDefaultPermissions(client, caller).catch(() => undefined)
  const resetAll = async () => resetPermissions(client, vhosts, caller, await defaults)
  try {
    await create(outcomeIfLost)
  } catch (error) {
    // The broker may have created some virtual hosts before it rejected one.
    if (HttpError.is(error, 400, 500)) await resetAll().catch(() => {})
    throw error
  }
  await resetAll()
  if (!(await defaults))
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
  const failedVhosts = new Set<string>()
  let cause: ToolError | undefined
  await mapConcurrently(vhosts, async (vhost) => {
    try {
      const permissionsPath = path`/permissions/${vhost}/${caller}`
      const permissions = defaults?.(vhost)
      // Anything but the automatic grant was set by another client in the meantime.
      const guard = await runCheck(client, async () => {
        if (!isFullAccess(await client.get<Grant>(permissionsPath))) throw new AlreadyApplied()
      })
      const guarded = client.withGuard(guard)
      const headers = {'if-match': '*'}
      await (permissions ? guarded.put(permissionsPath, permissions, {headers}) : guarded.delete(permissionsPath))
    } catch (error) {
      if (error instanceof AlreadyApplied) return
      if (!(error instanceof ToolError)) throw error
      // The virtual host was not created, the caller is not an internal user and got no permissions, or they were cleared.
      if (HttpError.is(error, 400, 404, 412)) return
      failedVhosts.add(vhost)
      cause ??= error
    }
  })
  if (cause)
    throw new PermissionCleanupError(
      vhosts.filter((vhost) => failedVhosts.has(vhost)),
      cause,
    )
}

/**
 * How long to wait for the broker to grant permissions to the creator of a virtual host. The wait must be limited, because a
 * user outside the internal database, as with LDAP or OAuth 2, never gets them.
 */
export const grantTimeoutMs = 5000

/**
 * The grant is the last step of creating a virtual host. Without this wait after a lost response, `resetPermissions`
 * might run too early, and the broker's grant would overwrite its result.
 */
async function waitForCreatorPermissions(client: HttpClient, vhosts: readonly string[], caller: string): Promise<void> {
  const hasAllGrants = async () => {
    const existing = await client.list<{name: string}>('/vhosts', {columns: 'name', ...noStatistics})
    const created = existing.filter(({name}) => vhosts.includes(name))
    const grants = await client.list<Grant>('/permissions')
    const grantedVhosts = new Set(
      grants.filter((grant) => grant.user === caller && isFullAccess(grant)).map(({vhost}) => vhost),
    )
    return created.every(({name}) => grantedVhosts.has(name))
  }
  await poll(hasAllGrants, {until: Boolean, intervalMs: 100, timeoutMs: grantTimeoutMs})
}

/** Returns what `default_users` grants in a new virtual host, or `undefined` if it grants none or that is unknown. */
type DefaultPermissions = (vhost: string) => Permissions | undefined

/**
 * Versions without `GET /api/config/effective` (before 3.9.27, 3.10.13 and 3.11.5) do not have the setting either.
 *
 * @throws ToolError or SyntaxError if the configuration cannot be read
 */
async function getDefaultPermissions(client: HttpClient, username: string): Promise<DefaultPermissions> {
  const text = await client.getText('/config/effective').catch(ignoreError(MissingFromApi))
  if (!text?.includes('default_users')) return () => undefined
  const settings = findValue(getProplistValue(parseTerm(text), 'rabbit', 'default_users'), username)
  if (settings === undefined) return () => undefined
  const match = compileBytePatterns([readPattern(settings, 'vhost_pattern')])
  const permissions = {
    configure: readPattern(settings, 'configure'),
    write: readPattern(settings, 'write'),
    read: readPattern(settings, 'read'),
  }
  return (vhost) => {
    const isMatch = match(vhost)(0)
    if (isMatch === undefined)
      client.warn(
        `the vhost_pattern of default_users cannot be evaluated for '${vhost}', so user '${username}' gets no permissions there: grant them with set_permissions if needed.`,
      )
    return isMatch ? permissions : undefined
  }
}

const findValue = (proplist: Term | undefined, key: string): Term | undefined =>
  getPairs(proplist ?? [])?.find(([name]) => termToString(name) === key)?.[1]

/** Like the broker, this defaults to `.*` (rabbit_db_vhost_defaults.erl). */
function readPattern(settings: Term, key: string): string {
  const value = findValue(settings, key) ?? '.*'
  const pattern = isList(value) && value.length === 0 ? '' : termToString(value)
  if (pattern === undefined) throw new SyntaxError(`${key} is not text`)
  return pattern
}
