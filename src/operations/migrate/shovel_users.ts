import {createHash, randomBytes} from 'node:crypto'
import {findOrList} from '../../client/api/lookup.js'
import * as permissions from '../../client/api/permissions/index.js'
import * as users from '../../client/api/users/index.js'
import {ignoreNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {lastingSuffix} from '../../model/lasting_exchanges.js'
import {migrationPrefix} from '../temporary.js'
import type {PasswordCredentials} from './clusters.js'

// The policymakers of a virtual host can read and edit its shovels, so each virtual host has its own user on the old
// cluster. The name contains hashes of the virtual host and of the random password. Only administrators can create
// users, so the existence of the user proves that a password found in a shovel is the generated one.

const hash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 24)
const toVhostPrefix = (vhost: string) => `${migrationPrefix}${hash(vhost)}-`

/** Also matches the names of 1.0.0-rc.3 and earlier. An operator's own user may have the prefix too. */
const generatedNamePattern = new RegExp(`^${migrationPrefix}([0-9a-f]{24}-[0-9a-f]{24}|[0-9a-z]{8}-[0-9a-f]{8})$`)

export interface ShovelUser {
  name: string
  /** The virtual hosts in which it has permissions. Up to 1.0.0-rc.3, one user served all of them. */
  vhosts: string[]
}

/** Lists the shovel users of the old cluster: `GET /api/users`, and their permissions. */
export async function listShovelUsers(oldClient: HttpClient): Promise<ShovelUser[]> {
  const names = (await users.listNamesByPrefix(oldClient, migrationPrefix)).filter((name) =>
    generatedNamePattern.test(name),
  )
  const listAll = async () => [await permissions.list(oldClient)]
  const grants = (await findOrList(names, (name) => permissions.listForUser(oldClient, name), listAll)).flat()
  return names.map((name) => ({name, vhosts: grants.filter(({user}) => user === name).map(({vhost}) => vhost)}))
}

/** Returns whether a user is for the shovels of a virtual host, even if it has no permissions yet. */
export const isUserOf = ({name, vhosts}: ShovelUser, vhost: string): boolean =>
  name.startsWith(toVhostPrefix(vhost)) || vhosts.includes(vhost)

/**
 * Creates the shovel user of a virtual host, unless the shovels already have its password.
 *
 * @param storedPasswords the untrusted passwords in the existing shovels
 */
export async function ensureShovelUser(
  oldClient: HttpClient,
  vhost: string,
  storedPasswords: readonly string[],
): Promise<PasswordCredentials> {
  const toUsername = (password: string) => `${toVhostPrefix(vhost)}${hash(password)}`
  const existingNames = new Set(await users.listNamesByPrefix(oldClient, toVhostPrefix(vhost)))
  const password =
    storedPasswords.find((each) => existingNames.has(toUsername(each))) ?? randomBytes(24).toString('hex')
  const username = toUsername(password)
  // Without the `impersonator` tag, the broker rejects messages whose `user_id` names another user.
  await users.put(oldClient, username, {password}, 'impersonator')
  await permissions.set(oldClient, vhost, username, {configure: '^$', write: `\\${lastingSuffix}$`, read: '.*'})
  return {username, password}
}

/**
 * Deletes the shovel users of a virtual host. One that serves others too only loses its permissions in this one.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param currentUser the name of a user to keep
 */
export async function removeShovelUsers(oldClient: HttpClient, vhost?: string, currentUser?: string): Promise<void> {
  for (const user of await listShovelUsers(oldClient)) {
    if (user.name === currentUser || (vhost !== undefined && !isUserOf(user, vhost))) continue
    if (vhost !== undefined && user.vhosts.length > 1) await permissions.clear(oldClient, vhost, user.name)
    else await ignoreNotFound(users.remove(oldClient, user.name))
  }
}
