import {compareBytes} from '../../../lib/byte_order.ts'
import {
  type BrokerError,
  HttpError,
  InvalidName,
  ignoreError,
  onStatus,
  ToolError,
  UnsupportedFeature,
} from '../../../lib/errors.ts'
import {consumeConcurrently} from '../../../lib/parallel.ts'
import {ExchangeNotFound, emptyIfUnsupported, InvalidRegexp, UserNotFound, VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {toPartialFailure} from '../../http/unknown_outcomes.ts'
import {findOrList} from '../lookup.ts'
import * as session from '../session/index.ts'
import * as users from '../users/index.ts'
import {nodeSupports} from '../versions.ts'
import * as vhosts from '../vhosts/index.ts'
import {find, type Grant, type Grantee, type Permissions} from './grant.ts'
import {omitInUse, omitTemporary} from './marker.ts'

export {find, type Grant, type Permissions}

/** The routing key patterns for one topic exchange. */
export type TopicPermissions = {
  exchange: string
  write: string
  read: string
}

export type TopicGrant = TopicPermissions & Grantee

type Resource = 'permissions' | 'topic-permissions'

/** Lists the permissions of all users in all virtual hosts: `GET /api/permissions` (administrators only). */
export const list = async (client: HttpClient) => omitInUse(client, await client.list<Grant>('/permissions'))

/** Lists the topic permissions of all users in all virtual hosts: `GET /api/topic-permissions` (administrators only). */
export const listTopics = (client: HttpClient) => emptyIfUnsupported(client.list<TopicGrant>('/topic-permissions'))

/** Lists the permissions in a virtual host: `GET /api/vhosts/{vhost}/permissions`. Throws VhostNotFound (65). */
export const listInVhost = async (client: HttpClient, vhost: string) =>
  omitInUse(client, await listGrants<Grant>(client, 'permissions', 'vhost', vhost))

/** Lists the permissions of a user: `GET /api/users/{user}/permissions`. Throws UserNotFound (69). */
export const listForUser = async (client: HttpClient, username: string) =>
  omitInUse(client, await listGrants<Grant>(client, 'permissions', 'user', username))

/**
 * Lists the lasting permissions of the authenticated user, who must be an administrator: `GET /api/users/{user}/permissions`,
 * or `GET /api/permissions/{vhost}/{user}` for each of up to `maxNamedObjects` `vhostNames`.
 *
 * @returns `undefined` for a user of another backend, such as OAuth 2, whose permissions the API does not know
 */
export async function findOwn(client: HttpClient, vhostNames?: readonly string[]): Promise<Grant[] | undefined> {
  if (await session.isExternal(client)) return undefined
  const {name} = await session.whoami(client)
  const listAll = () => listForUser(client, name)
  const findInVhosts = async (names: readonly string[]) => {
    const grants = await findOrList(names, (vhost) => find(client, vhost, name), listAll)
    // On 3.x, only this request tells a user of another backend from one without permissions.
    return grants.length > 0 || (await users.exists(client, name)) ? grants : undefined
  }
  const grants = await (vhostNames ? findInVhosts(vhostNames) : listAll()).catch(ignoreError(UserNotFound))
  return grants && omitTemporary(grants)
}

/** Lists topic permissions: `GET /api/vhosts/{vhost}/topic-permissions`. Throws VhostNotFound (65). */
export const listTopicsInVhost = (client: HttpClient, vhost: string) =>
  listGrants<TopicGrant>(client, 'topic-permissions', 'vhost', vhost)

/** Lists topic permissions: `GET /api/users/{user}/topic-permissions`. Throws UserNotFound (69). */
export const listTopicsForUser = (client: HttpClient, username: string) =>
  listGrants<TopicGrant>(client, 'topic-permissions', 'user', username)

/** The cluster-wide list is the fallback for a name such as `..`. 3.6 lacks topic permissions, so it has none. */
async function listGrants<G extends Grantee>(
  client: HttpClient,
  resource: Resource,
  owner: keyof Grantee,
  name: string,
): Promise<G[]> {
  const isUser = owner === 'user'
  try {
    return await client.list<G>(path`/${isUser ? 'users' : 'vhosts'}/${name}/${resource}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw isUser ? new UserNotFound(name) : await vhosts.explainNotFound(client, name)
    if (!(error instanceof InvalidName || error instanceof UnsupportedFeature)) throw error
    await assertOwnerExists(client, owner, name)
    return (await emptyIfUnsupported(client.list<G>(`/${resource}`))).filter((grant) => grant[owner] === name)
  }
}

async function assertOwnerExists(client: HttpClient, owner: keyof Grantee, name: string): Promise<void> {
  if (owner === 'user' && !(await users.exists(client, name))) throw new UserNotFound(name)
  if (owner === 'vhost' && !(await vhosts.exists(client, name))) throw new VhostNotFound(name)
}

/**
 * Sets the permissions of a user in a virtual host: `PUT /api/permissions/{vhost}/{user}`.
 *
 * @throws UserNotFound (69), VhostNotFound (65), InvalidRegexp (69)
 */
export async function set(client: HttpClient, vhost: string, username: string, patterns: Permissions): Promise<void> {
  const parseRejection = ({body: {reason}}: HttpError) => toInvalidRegexp(client, reason)
  await grant(client, 'permissions', vhost, username, patterns, parseRejection)
}

/**
 * Sets the topic permissions of a user for one exchange: `PUT /api/topic-permissions/{vhost}/{user}`.
 *
 * @throws UserNotFound (69), VhostNotFound (65), InvalidRegexp (69)
 * @throws ExchangeNotFound (69) on 4.3.6; 4.0.5 accepts any name
 */
export async function setTopic(
  client: HttpClient,
  vhost: string,
  username: string,
  permissions: TopicPermissions,
): Promise<void> {
  const parseRejection = async ({body: {reason}}: HttpError) =>
    Array.isArray(reason) && reason[0] === 'no_such_exchange'
      ? new ExchangeNotFound(reason[1])
      : toInvalidRegexp(client, reason, (pattern) => quote(pattern, '"'))
  await grant(client, 'topic-permissions', vhost, username, permissions, parseRejection)
}

async function grant(
  client: HttpClient,
  resource: Resource,
  vhost: string,
  username: string,
  permissions: object,
  parseRejection: (error: HttpError) => Promise<BrokerError | undefined>,
): Promise<void> {
  try {
    await client.put(path`/${resource}/${vhost}/${username}`, permissions)
  } catch (error) {
    if (!HttpError.is(error, 400, 404)) throw error
    throw (await parseRejection(error)) ?? (await findNotFoundError(client, vhost, username)) ?? error
  }
}

/** The expected reason has the form `["invalid_regexp", pattern, [problem, position]]`. */
async function toInvalidRegexp(
  client: HttpClient,
  reason: unknown,
  quote?: (pattern: string) => string,
): Promise<InvalidRegexp | undefined> {
  const [kind, pattern, [problem, position] = []] = Array.isArray(reason) ? reason : []
  if (kind !== 'invalid_regexp') return undefined
  const formatCharlist = (await nodeSupports(client, 'cliSigils')) ? formatSigilCharlist : formatLegacyCharlist
  const formatPattern = quote ?? createPatternFormatter(formatCharlist)
  return new InvalidRegexp(formatPattern(pattern), formatCharlist(problem), position)
}

/** Formats text as the Elixir charlist `~c"text"`, as the CLI tools do from 3.12 on. Earlier versions print `'text'`. */
const formatSigilCharlist = (text: string) => `~c${quote(text, '"')}`
const formatLegacyCharlist = (text: string) => quote(text, "'")

const escapes: Readonly<Record<string, string>> = {'\t': '\\t', '\n': '\\n', '\r': '\\r', '\\': '\\\\', '#{': '\\#{'}

function quote(text: string, quoteChar: '"' | "'"): string {
  const escaped = text.replace(
    /#\{|[\\\t\n\r"']/g,
    (part) => escapes[part] ?? (part === quoteChar ? `\\${part}` : part),
  )
  return quoteChar + escaped + quoteChar
}

/** Formats a pattern as in rabbitmqctl's `invalid_regexp` error. */
const createPatternFormatter = (formatCharlist: (text: string) => string) => (text: string) => {
  if (/^[\x20-\x7e\t\n\r]*$/.test(text)) return formatCharlist(text)
  const bytes = [...Buffer.from(text)]
  const byteList = bytes.slice(0, 48).join(', ')
  return bytes.length > 48 ? `[${byteList}, ...]` : `[${byteList}]`
}

/**
 * Sets a user's permissions everywhere: `GET /api/vhosts`, then `PUT /api/permissions/{vhost}/{user}` for each.
 *
 * @throws ToolError (3) if only some were set; the error of `set` if none were
 */
export async function setGlobally(client: HttpClient, username: string, permissions: Permissions): Promise<void> {
  const names = (await vhosts.listNames(client)).sort(compareBytes)
  client.changes.expectedCount = names.length
  const updated = new Set<string>()
  const deleted = new Set<string>()
  const failures: ToolError[] = []
  const setIn = async (name: string) => {
    try {
      await set(client, name, username, permissions)
      updated.add(name)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      if (error instanceof VhostNotFound) deleted.add(name)
      else failures.push(error)
    }
  }
  // A name that is not a valid path segment must not block the other virtual hosts.
  const canContinue = () => failures.every((error) => error instanceof InvalidName)
  // The first virtual host is tried alone, so that an unknown user or an invalid pattern fails only once.
  for (const group of [names.slice(0, 1), names.slice(1)]) await consumeConcurrently(group, setIn, canContinue)
  if (names.length === 0) await users.get(client, username)
  if (failures.length === 0) return
  const done = joinQuoted(names.filter((name) => updated.has(name)))
  const remaining = joinQuoted(names.filter((name) => !updated.has(name) && !deleted.has(name)))
  const progress = `the permissions of user '${username}' were set in ${done}, but not in ${remaining}:`
  // The failure that has stopped the others is the last.
  throw toPartialFailure(progress, updated.size, failures.toReversed())
}

const joinQuoted = (names: string[]) => names.map((name) => `'${name}'`).join(', ')

/**
 * Clears the permissions of a user in a virtual host: `DELETE /api/permissions/{vhost}/{user}`.
 *
 * @throws UserNotFound (69) or VhostNotFound (65), only before 3.12
 */
export const clear = (client: HttpClient, vhost: string, username: string) =>
  revoke(client, path`/permissions/${vhost}/${username}`, vhost, username)

/**
 * Clears a user's topic permissions for one exchange or all:
 * `DELETE /api/topic-permissions/{vhost}/{user}[/{exchange}]`.
 *
 * @throws UserNotFound (69) or VhostNotFound (65) before 3.12
 * @throws InvalidName (65) for permissions on the default exchange, whose empty name would clear those on all
 */
export async function clearTopics(client: HttpClient, vhost: string, user: string, exchange?: string): Promise<void> {
  if (exchange !== '') {
    const basePath = path`/topic-permissions/${vhost}/${user}`
    return revoke(client, exchange === undefined ? basePath : basePath + path`/${exchange}`, vhost, user)
  }
  const isDefaultExchangeGrant = (grant: TopicGrant) =>
    grant.user === user && grant.vhost === vhost && grant.exchange === ''
  if ((await client.list<TopicGrant>('/topic-permissions')).some(isDefaultExchangeGrant)) throw new InvalidName('')
  await assertExistsIfRequired(client, vhost, user)
}

async function revoke(client: HttpClient, path: string, vhost: string, username: string): Promise<void> {
  await client.delete(path).catch(onStatus([404], () => assertExistsIfRequired(client, vhost, username)))
}

/** rabbitmqctl ignores a missing user or virtual host only from 3.12 on. */
async function assertExistsIfRequired(client: HttpClient, vhost: string, username: string): Promise<void> {
  if (await nodeSupports(client, 'cliIgnoresMissingUsers')) return
  const error = await findNotFoundError(client, vhost, username)
  if (error) throw error
}

/** Like rabbitmqctl, this checks the user first. */
async function findNotFoundError(client: HttpClient, vhost: string, username: string) {
  if (!(await users.exists(client, username))) return new UserNotFound(username)
  return (await vhosts.exists(client, vhost)) ? undefined : vhosts.explainNotFound(client, vhost)
}
