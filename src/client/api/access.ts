import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import * as session from './session.js'

/**
 * Says that the user has no permissions, so that the API shows it nothing.
 *
 * @param vhost by default all virtual hosts
 * @returns nothing if the user has some
 */
export async function describeMissingAccess(client: HttpClient, vhost?: string): Promise<string | undefined> {
  const user = await session.whoami(client)
  if (session.isAdministrator(user) || (await seesExchanges(client, vhost))) return undefined
  const where = vhost === undefined ? 'any virtual host' : `virtual host '${vhost}'`
  return `User '${user.name}' has no permissions in ${where}, so it sees nothing there. Grant them with set_permissions.`
}

/** Every virtual host has exchanges. */
async function seesExchanges(client: HttpClient, vhost: string | undefined): Promise<boolean> {
  try {
    const from = vhost === undefined ? '/exchanges' : path`/exchanges/${vhost}`
    return (await client.list(from, {columns: 'name'})).length > 0
  } catch (error) {
    if (HttpError.is(error, 401, 403, 404)) return false
    throw error
  }
}
