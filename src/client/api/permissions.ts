import {byBytes} from '../../lib/byte_order.js'
import {type BrokerError, HttpError, InvalidName, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {ExchangeNotFound, InvalidRegexp, UserNotFound, VhostNotFound} from './broker_errors.js'
import * as overview from './overview.js'
import * as users from './users.js'
import * as vhosts from './vhosts.js'

export interface Permissions {
  configure: string
  write: string
  read: string
}

export interface Grant extends Permissions {
  user: string
  vhost: string
}

/** The patterns for the routing keys of one exchange. */
export interface TopicPermissions {
  exchange: string
  write: string
  read: string
}

export interface TopicGrant extends TopicPermissions {
  user: string
  vhost: string
}

type Resource = 'permissions' | 'topic-permissions'

/** @throws VhostNotFound */
export const listInVhost = (client: HttpClient, vhost: string) => listGrantsInVhost<Grant>(client, 'permissions', vhost)

/** @throws UserNotFound */
export const listForUser = (client: HttpClient, username: string) =>
  listGrantsForUser<Grant>(client, 'permissions', username)

/** @throws VhostNotFound */
export const listTopicsInVhost = (client: HttpClient, vhost: string) =>
  listGrantsInVhost<TopicGrant>(client, 'topic-permissions', vhost)

/** @throws UserNotFound */
export const listTopicsForUser = (client: HttpClient, username: string) =>
  listGrantsForUser<TopicGrant>(client, 'topic-permissions', username)

async function listGrantsInVhost<G extends {vhost: string}>(
  client: HttpClient,
  resource: Resource,
  vhost: string,
): Promise<G[]> {
  try {
    return await client.list<G>(path`/vhosts/${vhost}/${resource}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await vhosts.explainNotFound(client, vhost)
    if (!(error instanceof InvalidName)) throw error
    if (!(await vhosts.exists(client, vhost))) throw new VhostNotFound(vhost)
    return (await client.list<G>(`/${resource}`)).filter((grant) => grant.vhost === vhost)
  }
}

async function listGrantsForUser<G extends {user: string}>(
  client: HttpClient,
  resource: Resource,
  username: string,
): Promise<G[]> {
  try {
    return await client.list<G>(path`/users/${username}/${resource}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw new UserNotFound(username)
    if (!(error instanceof InvalidName)) throw error
    if (!(await users.exists(client, username))) throw new UserNotFound(username)
    return (await client.list<G>(`/${resource}`)).filter((grant) => grant.user === username)
  }
}

/** @throws UserNotFound, VhostNotFound, InvalidRegexp */
export async function set(
  client: HttpClient,
  vhost: string,
  username: string,
  permissions: Permissions,
): Promise<void> {
  const refused = ({body: {reason}}: HttpError) => toInvalidRegexp(client, reason)
  await grant(client, 'permissions', vhost, username, permissions, refused)
}

/** @throws UserNotFound, VhostNotFound, InvalidRegexp, ExchangeNotFound (on 4.3.6; 4.0.5 accepts any name) */
export async function setTopic(
  client: HttpClient,
  vhost: string,
  username: string,
  permissions: TopicPermissions,
): Promise<void> {
  const refused = async ({body: {reason}}: HttpError) =>
    Array.isArray(reason) && reason[0] === 'no_such_exchange'
      ? new ExchangeNotFound(reason[1])
      : toInvalidRegexp(client, reason, (pattern) => quote(pattern, '"'))
  await grant(client, 'topic-permissions', vhost, username, permissions, refused)
}

async function grant(
  client: HttpClient,
  resource: Resource,
  vhost: string,
  username: string,
  permissions: object,
  refused: (error: HttpError) => Promise<BrokerError | undefined>,
): Promise<void> {
  try {
    await client.put(path`/${resource}/${vhost}/${username}`, permissions)
  } catch (error) {
    if (!HttpError.is(error, 400, 404)) throw error
    throw (await refused(error)) ?? (await findMissing(client, vhost, username)) ?? error
  }
}

/** Reads a reason such as `["invalid_regexp", pattern, [problem, position]]`. */
async function toInvalidRegexp(
  client: HttpClient,
  reason: unknown,
  quote?: (pattern: string) => string,
): Promise<InvalidRegexp | undefined> {
  const [kind, pattern, [problem, position] = []] = Array.isArray(reason) ? reason : []
  if (kind !== 'invalid_regexp') return undefined
  const characters = (await overview.majorRelease(client)) < 4 ? oldCharacters : newCharacters
  return new InvalidRegexp((quote ?? charactersOrBytes(characters))(pattern), characters(problem), position)
}

/** Elixir prints a list of characters as `~c"text"` in the tools of 4.x, and as `'text'` before. */
const newCharacters = (text: string) => `~c${quote(text, '"')}`
const oldCharacters = (text: string) => quote(text, "'")

const escapes: Readonly<Record<string, string>> = {'\t': '\\t', '\n': '\\n', '\r': '\\r', '\\': '\\\\', '#{': '\\#{'}

function quote(text: string, mark: '"' | "'"): string {
  const escaped = text.replace(/#\{|[\\\t\n\r"']/g, (part) => escapes[part] ?? (part === mark ? `\\${part}` : part))
  return mark + escaped + mark
}

/** Elixir prints text that is not ASCII as a list of numbers, and at most 48 of them in this error. */
const charactersOrBytes = (characters: (text: string) => string) => (text: string) => {
  if (/^[\x20-\x7e\t\n\r]*$/.test(text)) return characters(text)
  const bytes = [...Buffer.from(text)]
  const shown = bytes.slice(0, 48).join(', ')
  return bytes.length > 48 ? `[${shown}, ...]` : `[${shown}]`
}

/**
 * Sets the permissions of a user in every virtual host, one by one, because the API has no request for all.
 * @throws the first error if none were set; ToolError (3) if only some were set
 */
export async function setEverywhere(client: HttpClient, username: string, permissions: Permissions): Promise<void> {
  const names = (await vhosts.list(client, ['name'])).map(({name}) => name).sort(byBytes)
  client.changes.expected = names.length
  const done: string[] = []
  const left: string[] = []
  let trouble: unknown
  for (const [i, name] of names.entries()) {
    try {
      await set(client, name, username, permissions)
      done.push(name)
    } catch (error) {
      // The virtual host was deleted in the meantime.
      if (error instanceof VhostNotFound) continue
      trouble = error
      // A name that cannot be part of a path must not stop the other virtual hosts.
      left.push(...(error instanceof InvalidName ? [name] : names.slice(i)))
      if (!(error instanceof InvalidName)) break
    }
  }
  if (names.length === 0) await users.get(client, username)
  if (trouble === undefined) return
  if (done.length === 0 || !(trouble instanceof ToolError)) throw trouble
  throw new ToolError(
    `the permissions of user '${username}' were set in ${joinQuoted(done)}, but not in ${joinQuoted(left)}: ${trouble.message}`,
    'partial',
    {cause: trouble},
  )
}

const joinQuoted = (names: string[]) => names.map((name) => `'${name}'`).join(', ')

/** @throws UserNotFound, VhostNotFound up to 3.x; from 4.0 on there is simply nothing to clear */
export const clear = (client: HttpClient, vhost: string, username: string) =>
  revoke(client, path`/permissions/${vhost}/${username}`, vhost, username)

/**
 * Clears the topic permissions of a user, for one exchange or for all.
 * @throws as `clear` does; InvalidName for the exchange with the empty name, whose path would clear all exchanges
 */
export async function clearTopics(
  client: HttpClient,
  vhost: string,
  username: string,
  exchange?: string,
): Promise<void> {
  if (exchange !== '') {
    const all = path`/topic-permissions/${vhost}/${username}`
    return revoke(client, exchange === undefined ? all : all + path`/${exchange}`, vhost, username)
  }
  const isNameless = (grant: TopicGrant) => grant.user === username && grant.vhost === vhost && grant.exchange === ''
  if ((await client.list<TopicGrant>('/topic-permissions')).some(isNameless)) throw new InvalidName('')
  await expectNothingToClear(client, vhost, username)
}

async function revoke(client: HttpClient, path: string, vhost: string, username: string): Promise<void> {
  try {
    await client.delete(path)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    await expectNothingToClear(client, vhost, username)
  }
}

/** Up to 3.x it is an error if the user or the virtual host does not exist. */
async function expectNothingToClear(client: HttpClient, vhost: string, username: string): Promise<void> {
  if ((await overview.majorRelease(client)) >= 4) return
  const reason = await findMissing(client, vhost, username)
  if (reason) throw reason
}

/** Like the original, looks for the user first. */
async function findMissing(client: HttpClient, vhost: string, username: string) {
  if (!(await users.exists(client, username))) return new UserNotFound(username)
  return (await vhosts.exists(client, vhost)) ? undefined : vhosts.explainNotFound(client, vhost)
}
