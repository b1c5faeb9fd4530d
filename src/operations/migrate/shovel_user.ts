import {randomBytes} from 'node:crypto'

import * as permissions from '../../client/api/permissions.js'
import * as users from '../../client/api/users.js'
import type {HttpClient} from '../../client/http/client.js'
import type {Login} from '../../client/http/options.js'
import {migrationPrefix} from '../messages/move/temporary.js'
import {type Link, oldUriOf} from './links.js'

/**
 * Gives the old cluster a user for the shovels alone, so that no administrator's password stands in them. Safe to call again: it
 * keeps the password that the links have.
 */
export async function makeShovelUser(
  old: HttpClient,
  username: string,
  vhosts: Iterable<string>,
  links: readonly Link[],
): Promise<Login> {
  const known = links.map((link) => new URL(oldUriOf(link))).find((uri) => uri.username === username)
  const password = known?.password ?? randomBytes(24).toString('hex')
  // Without this tag, the broker refuses messages whose user_id names somebody else.
  await users.put(old, username, {password}, 'impersonator')
  for (const vhost of vhosts)
    await permissions.set(old, vhost, username, {configure: '^$', write: `^${migrationPrefix}`, read: '.*'})
  return {username, password}
}
