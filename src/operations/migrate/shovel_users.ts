import {createHash, randomBytes} from 'node:crypto'
import * as permissions from '../../client/api/permissions/index.ts'
import * as users from '../../client/api/users/index.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {PasswordCredentials} from '../../client/http/auth.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {lastingSuffix} from '../../model/lasting_exchanges.ts'
import {migrationPrefix} from '../temporary.ts'

// The policymakers of a virtual host can read and edit its shovels, so each virtual host has its own user on the old
// cluster. The name contains hashes of the virtual host and of the random password. Only administrators can create
// users, so the existence of the user proves that a password found in a shovel is the generated one.

const hash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 24)
const toVhostPrefix = (vhost: string) => `${migrationPrefix}${hash(vhost)}-`

/** The prefix is not enough, because a user that was created by hand may have it too. */
const generatedNamePattern = new RegExp(`^${migrationPrefix}[0-9a-f]{24}-[0-9a-f]{24}$`)

/** Lists the names of the users that `migrate` has generated for its shovels: `GET /api/users`. */
export async function listShovelUsers(oldClient: HttpClient): Promise<string[]> {
  const names = await users.listNamesByPrefix(oldClient, migrationPrefix)
  return names.filter((name) => generatedNamePattern.test(name))
}

/** Returns whether a shovel user was created for the shovels of a virtual host. */
export const isUserOf = (username: string, vhost: string): boolean => username.startsWith(toVhostPrefix(vhost))

/**
 * Returns the credentials for the shovels of a virtual host, reusing their generated user or creating one.
 *
 * @param storedPasswords the untrusted passwords of the existing shovels. Only one that matches a user is reused.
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

/** Deletes the shovel users of one virtual host or of all, except `currentUser`. */
export async function removeShovelUsers(oldClient: HttpClient, vhost?: string, currentUser?: string): Promise<void> {
  for (const user of await listShovelUsers(oldClient)) {
    const isSelected = vhost === undefined || isUserOf(user, vhost)
    if (isSelected && user !== currentUser) await ignoreNotFound(users.remove(oldClient, user))
  }
}
