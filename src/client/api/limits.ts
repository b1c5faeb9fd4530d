import {compareBytes, sortEntries} from '../../lib/byte_order.ts'
import {HttpError, InvalidName, ignoreError, ToolError, UnsupportedFeature} from '../../lib/errors.ts'
import type {Json, JsonObject} from '../../lib/json.ts'
import {emptyIfUnsupported, ParameterNotFound, rejectionError, UserNotFound, VhostNotFound} from '../broker_errors.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import {findOrList} from './lookup.ts'
import * as parameters from './parameters.ts'
import * as users from './users/index.ts'
import {listContents} from './vhosts/contents.ts'

/** Limit values keyed by name, such as `max-connections`. Fetched limits are sorted by name. */
export type Limits = JsonObject

export type VhostLimits = {
  vhost: string
  limits: Limits
}

export interface UserLimits {
  user: string
  limits: Limits
}

/** 3.10.8 returns an empty list instead of an empty object. */
type LimitsResponse<T extends string> = Record<T, string> & {value: Limits | []}

/**
 * Fetches the limits of a virtual host, or `undefined` if it has none: `GET /api/vhost-limits/{vhost}`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function getForVhost(client: HttpClient, vhost: string): Promise<Limits | undefined> {
  const fetchLimits = (path: string) =>
    client.list<LimitsResponse<'vhost'>>(path, {}, {vhost: 'string', value: 'object'})
  const [first] = await listContents(client, vhost, 'vhost-limits', fetchLimits)
  const limits = first && sortByName(first.value)
  // rabbitmqctl does not distinguish between no limits and an empty set of limits.
  return limits && Object.keys(limits).length > 0 ? limits : undefined
}

/** Lists the virtual hosts that have limits, among `names` or all: `GET /api/vhost-limits[/{vhost}]`. */
export async function listForVhosts(client: HttpClient, names?: readonly string[]): Promise<VhostLimits[]> {
  if (!names) return listAllVhostLimits(client)
  const find = async (vhost: string) => {
    const limits = await getForVhost(client, vhost)
    return limits && {vhost, limits}
  }
  return (await findOrList(names, find, () => listAllVhostLimits(client))).filter(({vhost}) => names.includes(vhost))
}

async function listAllVhostLimits(client: HttpClient): Promise<VhostLimits[]> {
  const response = await emptyIfUnsupported(
    client.list<LimitsResponse<'vhost'>>('/vhost-limits', {}, {vhost: 'string', value: 'object'}),
  )
  return response.map(({vhost, value}) => ({vhost, limits: sortByName(value)}))
}

/**
 * Replaces the limits of a virtual host: `PUT /api/parameters/vhost-limits/{vhost}/limits`. They are stored as one
 * runtime parameter, so a single request sets them all; `/api/vhost-limits` would need one request per limit.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (69) with the broker's message if it rejects them
 */
export const setForVhost = (client: HttpClient, vhost: string, limits: Limits): Promise<void> =>
  parameters.set(client, {vhost, component: 'vhost-limits', name: 'limits', value: limits})

/**
 * Clears all limits of a virtual host: `DELETE /api/parameters/vhost-limits/{vhost}/limits`.
 *
 * @throws ParameterNotFound (69) if it has no limits or does not exist
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function clearForVhost(client: HttpClient, vhost: string): Promise<void> {
  try {
    await client.delete(path`/parameters/vhost-limits/${vhost}/limits`)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    await getForVhost(client, vhost).catch(ignoreError(VhostNotFound))
    throw new ParameterNotFound('limits')
  }
}

/** Fetches the limits of a user, which may be empty: `GET /api/user-limits/{user}`. Throws UserNotFound (69). */
export async function getForUser(client: HttpClient, username: string): Promise<Limits> {
  try {
    const [first] = await client.list<LimitsResponse<'user'>>(path`/user-limits/${username}`, {}, {value: 'object'})
    return first ? sortByName(first.value) : {}
  } catch (error) {
    if (HttpError.is(error, 404)) throw new UserNotFound(username)
    if (!(error instanceof InvalidName || error instanceof UnsupportedFeature)) throw error
    if (!(await users.exists(client, username))) throw new UserNotFound(username)
    return (await listForUsers(client)).find(({user}) => user === username)?.limits ?? {}
  }
}

/** Lists the users that have limits: `GET /api/user-limits`. */
export async function listForUsers(client: HttpClient): Promise<UserLimits[]> {
  const response = await emptyIfUnsupported(
    client.list<LimitsResponse<'user'>>('/user-limits', {}, {user: 'string', value: 'object'}),
  )
  return response.map(({user, value}) => ({user, limits: sortByName(value)}))
}

/**
 * Sets limits of a user and keeps its other limits: `PUT /api/user-limits/{user}/{name}` for each. Limits whose name or
 * value looks invalid are sent first, so that a rejection usually leaves the user unchanged.
 *
 * @throws UserNotFound (69)
 * @throws ToolError (69) with the broker's message if it rejects a limit, (3) if others were already set
 */
export async function setForUser(client: HttpClient, username: string, limits: Limits): Promise<void> {
  const allNames = Object.keys(limits)
  const validNames = allNames.filter((name) => isValidUserLimit(name, limits[name]))
  const names = [...allNames.filter((name) => !validNames.includes(name)), ...validNames]
  if (names.length === 0) await getForUser(client, username)
  client.changes.expectedCount = names.length
  for (const [i, name] of names.entries()) {
    try {
      await client.put(path`/user-limits/${username}/${name}`, {value: limits[name]})
    } catch (error) {
      const failure = await combineUnknownLimitErrors(client, username, limits, error)
      if (i === 0 || !(failure instanceof ToolError)) throw failure
      const appliedNames = names.slice(0, i).join(', ')
      const remainingNames = names.slice(i).join(', ')
      throw new ToolError(
        `for user '${username}', ${appliedNames} was set but ${remainingNames} was not: ${failure.message}`,
        'partial',
        {cause: error},
      )
    }
  }
}

/** Clears one limit of a user, or `all`: `DELETE /api/user-limits/{user}/{name}`. Throws UserNotFound (69). */
export async function clearForUser(client: HttpClient, username: string, limit: string): Promise<void> {
  try {
    await client.delete(path`/user-limits/${username}/${limit}`)
  } catch (error) {
    // 3.10.8 responds with 500 for an unknown user.
    if (HttpError.is(error, 404, 500) && !(await users.exists(client, username))) throw new UserNotFound(username)
    throw error
  }
}

const userLimitNames = new Set(['max-connections', 'max-channels'])

const isValidUserLimit = (name: string, value: Json | undefined) =>
  userLimitNames.has(name) && (typeof value === 'bigint' || Number.isInteger(value))

function toUserLimitError(error: unknown, username: string): unknown {
  if (!HttpError.is(error, 400)) return error
  const [kind] = Array.isArray(error.body.reason) ? error.body.reason : []
  return kind === 'no_such_user' ? new UserNotFound(username) : rejectionError(error.reason)
}

const findUnknownTerm = (error: unknown) =>
  HttpError.is(error, 400) ? /^Unrecognised terms \[(.*)\] in user-limits$/s.exec(error.reason)?.[1] : undefined

/**
 * rabbitmqctl reports all unknown limit names in one error, but the API takes one limit per request, so each unknown
 * one is sent in turn to collect the broker's messages. The broker rejects them all, so no limit changes.
 */
async function combineUnknownLimitErrors(
  client: HttpClient,
  username: string,
  limits: Limits,
  firstError: unknown,
): Promise<unknown> {
  const failure = toUserLimitError(firstError, username)
  const names = Object.keys(limits).filter((name) => !userLimitNames.has(name))
  if (names.length < 2 || findUnknownTerm(firstError) === undefined) return failure
  const terms: string[] = []
  for (const name of names.sort(compareBytes)) {
    try {
      await client.put(path`/user-limits/${username}/${name}`, {value: limits[name]})
      return failure
    } catch (error) {
      const term = findUnknownTerm(error)
      if (term === undefined) return failure
      terms.push(term)
    }
  }
  const fitsOnOneLine = terms.join().length < 58 && !terms.join().includes('\n')
  const message = `Unrecognised terms [${terms.join(fitsOnOneLine ? ',' : `,\n${' '.repeat(20)}`)}] in user-limits`
  return rejectionError(message)
}

const sortByName = (value: Limits | []): Limits => Object.fromEntries(sortEntries(value as Limits))
