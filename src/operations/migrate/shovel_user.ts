import {randomBytes} from 'node:crypto'

import * as permissions from '../../client/api/permissions.js'
import * as users from '../../client/api/users.js'
import type {HttpClient} from '../../client/http/client.js'
import type {Credentials} from '../../client/http/options.js'
import {migrationPrefix} from '../messages/move/temporary.js'
import {getOldClusterUri, type MigrationLink} from './links.js'

/**
 * Creates a dedicated shovel user on the old cluster, so that the shovel definitions contain no administrator's
 * password. Idempotent: reuses the password of existing links.
 *
 * @returns the credentials of the user
 */
export async function ensureShovelUser(
  oldClient: HttpClient,
  username: string,
  vhosts: Iterable<string>,
  links: readonly MigrationLink[],
): Promise<Credentials> {
  const existingUri = links.map((link) => new URL(getOldClusterUri(link))).find((uri) => uri.username === username)
  const password = existingUri?.password ?? randomBytes(24).toString('hex')
  // Without the `impersonator` tag, the broker rejects messages whose `user_id` names another user.
  await users.put(oldClient, username, {password}, 'impersonator')
  for (const vhost of vhosts)
    await permissions.set(oldClient, vhost, username, {configure: '^$', write: `^${migrationPrefix}`, read: '.*'})
  return {username, password}
}
