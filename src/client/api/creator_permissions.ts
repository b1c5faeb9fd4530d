import {setTimeout} from 'node:timers/promises'

import {HttpError, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import type {Outcome} from '../http/unknown_outcomes.js'
import {type DefaultPermissions, getDefaultPermissions} from './default_users.js'
import * as session from './session.js'
import {noStatistics} from './statistics.js'

/** The virtual hosts were created, but their creator may still have all permissions in them (exit code 3). */
export class CreatorPermissionsLeft extends ToolError {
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
 * Creates virtual hosts without the side effect of the API, which gives the caller `.*` in each (all versions;
 * rabbitmqctl does not). Afterwards the caller has the permissions that `default_users` gives it, or none.
 *
 * @param vhosts the names of virtual hosts that do not exist yet
 * @param create sends the request that creates them, with `ifLost` as its option. It must not change the caller.
 * @throws the error of `create`; CreatorPermissionsLeft
 */
export async function withoutCreatorPermissions(
  client: HttpClient,
  vhosts: readonly string[],
  create: (ifLost: () => Promise<Outcome>) => Promise<unknown>,
): Promise<void> {
  const {name: caller} = await session.whoami(client)
  const defaults = await getDefaultPermissions(client, caller).catch(() => undefined)
  const resetAll = () => resetPermissions(client, vhosts, caller, defaults)
  try {
    await create(async () => {
      await awaitGrants(client, vhosts, caller)
      return 'undone'
    })
  } catch (error) {
    // The broker may have created some before it refused one.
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
  const left: string[] = []
  let cause: ToolError | undefined
  for (const vhost of vhosts) {
    try {
      const grant = path`/permissions/${vhost}/${caller}`
      const permissions = defaults?.(vhost)
      await (permissions ? client.put(grant, permissions) : client.delete(grant))
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      // The virtual host was not created, or the caller is not an internal user and got no permissions.
      if (HttpError.is(error, 400, 404)) continue
      left.push(vhost)
      cause ??= error
    }
  }
  if (cause) throw new CreatorPermissionsLeft(left, cause)
}

type Grant = Record<'user' | 'vhost' | 'configure' | 'write' | 'read', string>

/** A user of another authentication backend never gets the permissions. */
const grantTimeoutMs = 5000

/** The broker finishes an import after its connection is lost. Its grant comes last, and must not follow the reset. */
async function awaitGrants(client: HttpClient, vhosts: readonly string[], caller: string): Promise<void> {
  for (const end = Date.now() + grantTimeoutMs; Date.now() < end; await setTimeout(100)) {
    const existing = await client.list<{name: string}>('/vhosts', {columns: 'name', ...noStatistics})
    const created = existing.filter(({name}) => vhosts.includes(name))
    const grants = await client.list<Grant>('/permissions')
    const granted = new Set(grants.filter((grant) => grant.user === caller && isFull(grant)).map(({vhost}) => vhost))
    if (created.every(({name}) => granted.has(name))) return
  }
}

const isFull = ({configure, write, read}: Grant) => [configure, write, read].every((pattern) => pattern === '.*')
