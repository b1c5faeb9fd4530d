import {byBytes} from '../../lib/byte_order.js'
import {HttpError, InvalidName, ToolError} from '../../lib/errors.js'
import type {Json, JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {ParameterNotFound, UserNotFound, VhostNotFound} from './broker_errors.js'
import * as users from './users.js'
import * as vhosts from './vhosts.js'

/** Limits by name, sorted by name. */
export type Limits = JsonObject

export interface VhostLimits {
  vhost: string
  limits: Limits
}

export interface UserLimits {
  user: string
  limits: Limits
}

/** 3.10.8 returns an empty list instead of an empty object. */
type Wire<T extends string> = Record<T, string> & {value: Limits | []}

/** Returns undefined if no limits are set. @throws VhostNotFound; ToolError (77) if it may be hidden from the user */
export async function getForVhost(client: HttpClient, vhost: string): Promise<Limits | undefined> {
  const fetch = (path: string) => client.list<Wire<'vhost'>>(path, {}, {vhost: 'string', value: 'object'})
  const [first] = await vhosts.listContents(client, vhost, 'vhost-limits', fetch)
  const limits = first && sortByName(first.value)
  // The original does not distinguish between no limits and an empty set of limits.
  return limits && Object.keys(limits).length > 0 ? limits : undefined
}

/** Lists only virtual hosts that have limits. */
export async function listForVhosts(client: HttpClient): Promise<VhostLimits[]> {
  const all = await client.list<Wire<'vhost'>>('/vhost-limits', {}, {vhost: 'string', value: 'object'})
  return all.map(({vhost, value}) => ({vhost, limits: sortByName(value)}))
}

const getVhostPath = (vhost: string) => path`/parameters/vhost-limits/${vhost}/limits`

/**
 * Replaces the limits of a virtual host. They are one runtime parameter, so a single request sets them all;
 * `/vhost-limits` would need one request per limit.
 *
 * @throws VhostNotFound; ToolError (69) with the text of the broker if it refuses them
 */
export async function setVhost(client: HttpClient, vhost: string, limits: Limits): Promise<void> {
  try {
    await client.put(getVhostPath(vhost), {value: limits})
  } catch (error) {
    if (HttpError.is(error, 404)) throw await vhosts.explainNotFound(client, vhost)
    throw HttpError.is(error, 400) ? withBrokerText(error) : error
  }
}

/** @throws ParameterNotFound, also for an unknown virtual host; ToolError (77) if it may be hidden from the user */
export async function clearVhost(client: HttpClient, vhost: string): Promise<void> {
  try {
    await client.delete(getVhostPath(vhost))
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    await getForVhost(client, vhost).catch((reason) => {
      if (!(reason instanceof VhostNotFound)) throw reason
    })
    throw new ParameterNotFound('limits')
  }
}

/** @throws UserNotFound */
export async function getForUser(client: HttpClient, username: string): Promise<Limits> {
  try {
    const [first] = await client.list<Wire<'user'>>(path`/user-limits/${username}`, {}, {value: 'object'})
    return first ? sortByName(first.value) : {}
  } catch (error) {
    if (HttpError.is(error, 404)) throw new UserNotFound(username)
    if (!(error instanceof InvalidName)) throw error
    if (!(await users.exists(client, username))) throw new UserNotFound(username)
    return (await listForUsers(client)).find(({user}) => user === username)?.limits ?? {}
  }
}

/** Lists only users that have limits. */
export async function listForUsers(client: HttpClient): Promise<UserLimits[]> {
  const all = await client.list<Wire<'user'>>('/user-limits', {}, {user: 'string', value: 'object'})
  return all.map(({user, value}) => ({user, limits: sortByName(value)}))
}

/**
 * Adds limits to those that a user already has. The API sets them one by one. Those that the broker may refuse go
 * first, so that a refusal usually leaves nothing changed.
 *
 * @throws UserNotFound; ToolError (69) with the text of the broker if it refuses one, (3) if others were already set
 */
export async function setUser(client: HttpClient, username: string, limits: Limits): Promise<void> {
  const all = Object.keys(limits)
  const valid = all.filter((name) => isValid(name, limits[name]))
  const names = [...all.filter((name) => !valid.includes(name)), ...valid]
  if (names.length === 0) await getForUser(client, username)
  client.changes.expected = names.length
  for (const [i, name] of names.entries()) {
    try {
      await client.put(path`/user-limits/${username}/${name}`, {value: limits[name]})
    } catch (error) {
      const reason = await nameAllUnknownLimits(client, username, limits, toRefusal(error, username))
      if (i === 0 || !(reason instanceof ToolError)) throw reason
      const done = names.slice(0, i).join(', ')
      const left = names.slice(i).join(', ')
      throw new ToolError(`for user '${username}', ${done} was set but ${left} was not: ${reason.message}`, 'partial', {
        cause: error,
      })
    }
  }
}

/**
 * @param limit a name, or `all`
 * @throws UserNotFound
 */
export async function clearUser(client: HttpClient, username: string, limit: string): Promise<void> {
  try {
    await client.delete(path`/user-limits/${username}/${limit}`)
  } catch (error) {
    // 3.10.8 answers 500 for an unknown user.
    if (HttpError.is(error, 404, 500) && !(await users.exists(client, username))) throw new UserNotFound(username)
    throw error
  }
}

const known = new Set(['max-connections', 'max-channels'])

const isValid = (name: string, value: Json | undefined) =>
  known.has(name) && (typeof value === 'bigint' || Number.isInteger(value))

function toRefusal(error: unknown, username: string): unknown {
  if (!HttpError.is(error, 400)) return error
  const [kind] = Array.isArray(error.body.reason) ? error.body.reason : []
  return kind === 'no_such_user' ? new UserNotFound(username) : withBrokerText(error)
}

const unknownTerms = /^Unrecognised terms \[(.*)\] in user-limits$/s

/** The original names all unknown limits in one error. Here each is tried in turn, which changes nothing. */
async function nameAllUnknownLimits(
  client: HttpClient,
  username: string,
  limits: Limits,
  reason: unknown,
): Promise<unknown> {
  const names = Object.keys(limits).filter((name) => !known.has(name))
  if (names.length < 2 || !(reason instanceof ToolError) || !unknownTerms.test(reason.message)) return reason
  const terms: string[] = []
  for (const name of names.sort(byBytes)) {
    try {
      await client.put(path`/user-limits/${username}/${name}`, {value: limits[name]})
      return reason
    } catch (error) {
      const [, term] = (HttpError.is(error, 400) && unknownTerms.exec(error.reason)) || []
      if (term === undefined) return reason
      terms.push(term)
    }
  }
  const isShort = terms.join().length < 58 && !terms.join().includes('\n')
  const message = `Unrecognised terms [${terms.join(isShort ? ',' : `,\n${' '.repeat(20)}`)}] in user-limits`
  return new ToolError(message, 'unavailable', {layout: 'block'})
}

const withBrokerText = ({reason}: HttpError) => new ToolError(reason, 'unavailable', {layout: 'block'})

const sortByName = (value: Limits | []): Limits =>
  Object.fromEntries(Object.entries(value).sort(([one], [other]) => byBytes(one, other)))
