import {InvalidName, ignoreError, ToolError} from '../../../lib/errors.ts'
import {cachePerClient} from '../../http/cache.ts'
import type {HttpClient} from '../../http/client.ts'
import {accessKinds, type Need} from '../../http/needs.ts'
import {findLasting} from '../permissions/marker.ts'

export interface CurrentUser {
  name: string
  /** The tags of the user: an array since 3.9, a comma-separated string before. */
  tags: string[] | string
  /** Whether the internal database has authenticated the user. Absent on 3.x. */
  is_internal_user?: boolean
}

/** Fetches the name and tags of the authenticated user: `GET /api/whoami`. Cached per client. */
export const whoami = cachePerClient((client) => client.get<CurrentUser>('/whoami', {}, {name: 'string'}))

/**
 * Returns the OAuth 2 issuer of the management UI, or `undefined` if it has none: `GET /api/auth`, and for 3.12 and later
 * `GET /js/oidc-oauth/bootstrap.js`. Neither needs credentials. The value comes from the broker and is not trusted, so only
 * an HTTPS URL of letters, digits and `_.:/~-` is returned.
 */
export async function findAdvertisedIssuer(client: HttpClient): Promise<string | undefined> {
  const findIn = (text: string) =>
    /"oauth_provider_url":"(https:\/\/[\w.:/~-]+)"/.exec(text.replaceAll('\\/', '/'))?.[1]
  const settings = await client.get('/auth').catch(ignoreError(ToolError))
  return findIn(JSON.stringify(settings ?? {})) ?? findIn(await client.getUiFile('/js/oidc-oauth/bootstrap.js'))
}

/** Whether the user can list all virtual hosts, nodes, connections and channels, though maybe not their contents. */
export const canMonitor = ({tags}: CurrentUser) =>
  parseTags(tags).some((tag) => tag === 'administrator' || tag === 'monitoring')

/** Whether the user is an administrator, who alone can list the contents of virtual hosts without permissions. */
export const isAdministrator = ({tags}: CurrentUser) => parseTags(tags).includes('administrator')

/**
 * Checks that the user is an administrator, since others would silently get an incomplete list: `GET /api/whoami`.
 *
 * @throws ToolError (77), which names `resource`, a plural noun such as `queues`
 */
export async function assertAdministrator(client: HttpClient, resource: string): Promise<void> {
  const user = await whoami(client)
  if (isAdministrator(user)) return
  throw new ToolError(
    `user '${user.name}' can see only the ${resource} in the virtual hosts that it can access: give the user the administrator tag.`,
    'noPermission',
  )
}

/** Normalises tags, which the API returns as an array or as a comma-separated string. */
export function parseTags(tags: string[] | string): string[] {
  if (typeof tags !== 'string') return tags
  return tags.split(',').flatMap((tag) => tag.trim() || [])
}

/**
 * Whether a backend such as OAuth 2 or LDAP is known to supply the user's permissions: `GET /api/whoami`. On 3.x, that is
 * known only for a token.
 */
export const isExternal = async (client: HttpClient): Promise<boolean> =>
  (await whoami(client)).is_internal_user === false || 'token' in (await client.login.getCredentials())

/**
 * Says how the user gets permissions in a virtual host: `GET /api/whoami`, and `GET /api/permissions/{vhost}/{user}` for an
 * administrator. The sentence usually ends in a command, and then has no full stop.
 *
 * @param needs are added to an administrator's entry. Other users cannot read theirs, which the command would replace.
 */
export async function describeGrant(client: HttpClient, vhost: string, needs: readonly Need[] = []): Promise<string> {
  const user = await whoami(client)
  if (await isExternal(client))
    return `Give user '${user.name}' permissions in vhost '${vhost}' in its authorisation backend, such as OAuth 2 scopes or LDAP.`
  if (!isAdministrator(user))
    return `To grant all permissions in the virtual host as an administrator, run: rmqctl ${formatGrantCommand(client, vhost, user)}`
  const entry = await findLasting(client, vhost, user.name).catch(ignoreError(ToolError))
  const patterns = accessKinds.map((access) =>
    extendPattern(
      entry?.[access] ?? '',
      needs.filter((need) => need.access === access),
    ),
  )
  const cause = entry ? `Someone has limited user '${user.name}' in this virtual host, perhaps on purpose. ` : ''
  return `${cause}To grant the permissions that this needs, run: rmqctl ${formatGrantCommand(client, vhost, user, patterns)}`
}

/** Why an internal administrator cannot see into a virtual host. An entry without rights would also keep its commands out. */
export const noTemporaryUserReason =
  'rmqctl could not use a temporary user, as in a dry run, behind a gateway or with temporary_users = false'

/** More names than this would make a suggested command unreadable. */
const maxSuggestedNames = 20

function extendPattern(current: string, needs: readonly Need[]): string {
  const added = [...new Set(needs.map(({pattern}) => pattern))]
  if (current === '.*' || added.includes('.*') || added.length > maxSuggestedNames) return '.*'
  const alternatives = [current === '^$' ? '' : current, added.length > 0 ? `^(${added.join('|')})$` : '']
  return [...new Set(alternatives)].filter(Boolean).join('|') || '^$'
}

/** Formats the command that sets the current user's permissions in a virtual host, without the leading `rmqctl`. */
export const formatGrantCommand = (
  client: HttpClient,
  vhost: string,
  user: CurrentUser,
  patterns = ['.*', '.*', '.*'],
): string =>
  client.formatCommand(['set_permissions', '-p', vhost, user.name, ...patterns], {
    isForAnotherUser: !isAdministrator(user),
  })

/**
 * Throws InvalidName (65) for a name with a newline. For some requests the API acts as an AMQP client and strips
 * newlines from the name, which may then refer to another object.
 */
export function assertNoNewline(name: string): void {
  if (/[\r\n]/.test(name)) throw new InvalidName(name, 'the broker would strip the newlines and act on another object')
}
