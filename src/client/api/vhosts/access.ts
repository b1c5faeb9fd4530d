import {HttpError, InvalidName, onStatus, ToolError} from '../../../lib/errors.ts'
import {findClosestMatch} from '../../../lib/suggestion.ts'
import {VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {MissingPermission} from '../../http/missing_permission.ts'
import {path} from '../../http/path.ts'
import * as session from '../session/index.ts'
import {noStatistics} from '../statistics.ts'
import {listNames} from './listing.ts'

/**
 * Whether a virtual host exists and is visible to the user: `GET /api/vhosts/{name}`. Falls back to `GET /api/vhosts`,
 * because users with only the management tag may list virtual hosts but get 401 for a single one (3.10.8 to 4.3.6).
 */
export async function exists(client: HttpClient, name: string): Promise<boolean> {
  try {
    await client.get(path`/vhosts/${name}`, noStatistics)
    return true
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    // A virtual host whose name is not a valid path segment may still exist.
    if (!(error instanceof InvalidName) && !isAdministratorRequired(error)) throw error
    return isListed(client, name)
  }
}

/**
 * Checks that a virtual host exists, with the requests of `exists`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function assertExists(client: HttpClient, name: string): Promise<void> {
  if (!(await exists(client, name))) throw await explainNotFound(client, name)
}

const isAdministratorRequired = (error: unknown) =>
  HttpError.is(error, 401) && error.reason.startsWith('Not administrator')

const isListed = async (client: HttpClient, name: string) => (await listNames(client)).includes(name)

/** Adds "Did you mean" to the error for an unknown virtual host, if `GET /api/vhosts` has a similar name. */
export async function withNameSuggestion(client: HttpClient, name: string, error: ToolError): Promise<ToolError> {
  const similarName = findClosestMatch(name, await listNames(client).catch(() => []))
  if (similarName === undefined) return error
  const {message, exit, layout} = error
  return new ToolError(message, exit, {cause: error, layout, notes: [`Did you mean '${similarName}'?`]})
}

/**
 * Whether a virtual host is missing or hidden from the user, as shown by a 404 for its default exchange:
 * `GET /api/exchanges/{vhost}/amq.default`. The result is false if the broker refuses access with 401 instead.
 */
export const isHiddenOrMissing = (client: HttpClient, name: string): Promise<boolean> =>
  client.get(path`/exchanges/${name}/amq.default`, {...noStatistics, columns: 'name'}).then(
    () => false,
    onStatus([401, 404], ({status}) => status === 404),
  )

/**
 * Checks that the user can see the contents of a virtual host, so that an empty list or a 404 proves that objects are
 * absent, not merely hidden: `GET /api/exchanges/{vhost}/amq.default`. Does not throw for a virtual host that is known
 * not to exist, or whose name is not a valid path segment.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function assertNotHidden(client: HttpClient, name: string): Promise<void> {
  try {
    await client.get(path`/exchanges/${name}/amq.default`, {...noStatistics, columns: 'name'})
  } catch (error) {
    if (error instanceof InvalidName) return
    if (!HttpError.is(error, 401, 404)) throw error
    const cause = await explainNotFound(client, name)
    if (!(cause instanceof VhostNotFound)) throw cause
  }
}

/** Creates the error (77) for a virtual host that exists, but in which the user has no permissions. */
const noAccessError = (client: HttpClient, username: string, name: string) =>
  new MissingPermission(client.url, name, `user '${username}' has no access to virtual host '${name}'.`)

/**
 * Determines whether a 404 means that a virtual host is missing, or that the user has no access to it (4.3.6):
 * `GET /api/whoami` and `GET /api/vhosts`. Only administrators and monitoring users can tell the difference.
 *
 * @returns VhostNotFound (65), or ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function explainNotFound(client: HttpClient, name: string): Promise<ToolError> {
  const user = await session.whoami(client)
  if (session.isAdministrator(user)) return new VhostNotFound(name)
  if (session.canMonitor(user)) {
    if (!(await isListed(client, name))) return new VhostNotFound(name)
    return noAccessError(client, user.name, name)
  }
  const message = `virtual host '${name}' does not exist, or user '${user.name}' has no access to it.`
  return new MissingPermission(client.url, name, message)
}
