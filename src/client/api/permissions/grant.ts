import {ignoreStatus} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'

export type Permissions = {
  configure: string
  write: string
  read: string
}

export type Grantee = {
  user: string
  vhost: string
}

export type Grant = Permissions & Grantee

/**
 * Fetches the permissions of a user in a virtual host: `GET /api/permissions/{vhost}/{user}` (administrators only).
 *
 * @returns `undefined` if there are none, or if the user or the virtual host does not exist
 */
export const find = async (client: HttpClient, vhost: string, username: string) =>
  client.get<Grant>(path`/permissions/${vhost}/${username}`, {}, {configure: 'string'}).catch(ignoreStatus(404))

/** Whether permissions allow everything, like those that the API grants the creator of a virtual host. */
export const isFullAccess = ({configure, write, read}: Permissions) =>
  [configure, write, read].every((pattern) => pattern === '.*')

/** The patterns of an entry that shows a user the contents of a virtual host, but lets it use no queue or exchange. */
export const noRights = ['^$', '^$', '^$']
