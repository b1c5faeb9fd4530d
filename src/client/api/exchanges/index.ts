import {HttpError, ignoreStatus, ToolError} from '../../../lib/errors.ts'
import {findClosestMatch} from '../../../lib/suggestion.ts'
import type {Exchange} from '../../../model/topology.ts'
import {ExchangeNotFound, ignoreNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {assertWritable} from '../../table_values.ts'
import * as session from '../session/index.ts'
import {noStatistics} from '../statistics.ts'
import {listContentsOrEmpty} from '../vhosts/contents.ts'
import * as vhosts from '../vhosts/index.ts'
import * as deletionMarks from './deletion_marks.ts'

/**
 * Lists exchanges: `GET /api/exchanges/{vhost}`. Like rabbitmqctl, returns none for an unknown virtual host.
 *
 * @param vhost `undefined` for all virtual hosts
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export function list(client: HttpClient, vhost: string | undefined, fields: string[]): Promise<Exchange[]> {
  const fetchExchanges = (path: string, ...extraFields: string[]) =>
    client.list<Exchange>(path, {columns: [...fields, ...extraFields].join(), ...noStatistics}, {name: 'string'})
  return listContentsOrEmpty(client, vhost, 'exchanges', fetchExchanges)
}

/**
 * Lists the names of the exchanges that start with a prefix: `GET /api/exchanges/{vhost}`.
 *
 * @param prefix only letters and hyphens, because it is put into a regular expression unescaped
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listNamesByPrefix(client: HttpClient, vhost: string, prefix: string): Promise<string[]> {
  const pageSize = 500
  const query = {
    columns: 'name',
    name: `^${prefix}`,
    use_regex: 'true',
    page: '1',
    page_size: `${pageSize}`,
    ...noStatistics,
  }
  const page = await client
    .get<{items: Exchange[]}>(path`/exchanges/${vhost}`, query, {items: 'list'})
    .catch(ignoreStatus(404))
  const listed = page && page.items.length < pageSize ? page.items : await list(client, vhost, ['name'])
  return listed.map(({name}) => name).filter((name) => name.startsWith(prefix))
}

/** Lists the virtual host and name of every exchange visible to the user: `GET /api/exchanges`. */
export const listAll = (client: HttpClient) =>
  client.list<{vhost: string; name: string}>('/exchanges', {columns: 'vhost,name'}, {name: 'string', vhost: 'string'})

/** Lists the exchange types that the broker supports, including those of plugins: `GET /api/overview`. */
export async function listTypes(client: HttpClient): Promise<string[]> {
  const query = {columns: 'exchange_types.name', ...noStatistics}
  const overview = await client.get<{exchange_types: {name: string}[]}>('/overview', query, {exchange_types: 'list'})
  return overview.exchange_types.map(({name}) => name)
}

/**
 * Fetches an exchange, or `undefined` if it does not exist: `GET /api/exchanges/{vhost}/{name}`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function find(client: HttpClient, vhost: string, name: string): Promise<Exchange | undefined> {
  const exchange = await findInKnownVhost(client, vhost, name)
  if (!exchange) await vhosts.assertExists(client, vhost)
  return exchange
}

/** Like `find`, for a virtual host that is known to exist: `GET /api/exchanges/{vhost}/{name}`. */
export function findInKnownVhost(client: HttpClient, vhost: string, name: string): Promise<Exchange | undefined> {
  return ignoreNotFound(client.get<Exchange>(path`/exchanges/${vhost}/${name || 'amq.default'}`, {}, {name: 'string'}))
}

/** Fetches an exchange: `GET /api/exchanges/{vhost}/{name}`. Throws a ToolError (65) if it does not exist. */
export async function get(client: HttpClient, vhost: string, name: string): Promise<Exchange> {
  const exchange = await find(client, vhost, name)
  if (exchange) return exchange
  const names = (await list(client, vhost, ['name'])).map((each) => each.name)
  const similarName = findClosestMatch(name, names)
  const advice = similarName ? `: did you mean '${similarName}'?` : '.'
  throw new ToolError(`there is no exchange '${name}' in vhost '${vhost}'${advice}`, 'dataError')
}

/** The properties of a new exchange. The API would create a transient exchange if `durable` were omitted. */
export type ExchangeDeclaration = Pick<Exchange, 'type' | 'durable' | 'auto_delete' | 'internal' | 'arguments'>

/**
 * Declares an exchange: `PUT /api/exchanges/{vhost}/{name}`. An existing exchange is unchanged, and success does not
 * prove that it has the requested properties, because the broker does not compare them all.
 *
 * @param isVerified `false` omits the check for the mark of an interrupted deletion, which prevents the creation
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the user lacks permissions, or may not clear the mark of an interrupted deletion
 */
export async function declare(
  client: HttpClient,
  vhost: string,
  name: string,
  exchange: ExchangeDeclaration,
  {isVerified = true} = {},
): Promise<void> {
  session.assertNoNewline(name)
  assertWritable(exchange.arguments)
  const explainError = async (error: unknown) => {
    if (HttpError.is(error, 404)) throw await vhosts.explainNotFound(client, vhost)
    throw error
  }
  const send = () => client.put(path`/exchanges/${vhost}/${name}`, exchange).catch(explainError)
  await (isVerified ? declareWith(client, vhost, name, send) : send())
}

/**
 * Declares an exchange with the caller's request, and verifies a creation with `GET /api/exchanges/{vhost}/{name}`.
 *
 * @param send sends the PUT and returns its status; called again if a deletion mark had to be cleared
 */
export async function declareWith(
  client: HttpClient,
  vhost: string,
  name: string,
  send: () => Promise<number>,
): Promise<void> {
  const isReportedCreated = (await send()) === 201
  // A failed verification does not mean that the declaration failed.
  if (!isReportedCreated || (await find(client, vhost, name).catch(() => true))) return
  try {
    await deletionMarks.clear(client, (mark) => mark.vhost === vhost && mark.name === name)
  } catch (error) {
    if (!HttpError.is(error, 401, 403)) throw error
    const command = client.formatCommand(deletionMarks.toClearCommandArgs({vhost, name}), {isForAnotherUser: true})
    throw new ToolError(
      `the broker did not create exchange '${name}', probably because its deletion was interrupted. As an administrator, run: rmqctl ${command}`,
      'noPermission',
    )
  }
  await send()
}

/**
 * Deletes an exchange and its bindings: `DELETE /api/exchanges/{vhost}/{name}`.
 *
 * @throws ExchangeNotFound (69)
 * @throws ToolError (65) if `ifUnused` is set and the exchange is the source of a binding
 */
export async function remove(client: HttpClient, vhost: string, name: string, ifUnused = false): Promise<void> {
  session.assertNoNewline(name)
  if (!(await find(client, vhost, name))) throw new ExchangeNotFound(name)
  // Checked here because 4.x responds with 500 instead of this reason if the name of the virtual host is not ASCII.
  const bindings = ifUnused ? await client.list(path`/exchanges/${vhost}/${name}/bindings/source`) : []
  if (bindings.length > 0) throw new ToolError(`exchange '${name}' in vhost '${vhost}' has bindings.`, 'dataError')
  await removeUnchecked(client, vhost, name, ifUnused)
}

/** Like `remove`, for an exchange that the command has declared or listed: only `DELETE /api/exchanges/{vhost}/{name}`. */
export async function removeUnchecked(
  client: HttpClient,
  vhost: string,
  name: string,
  ifUnused = false,
): Promise<void> {
  try {
    await client.delete(`${path`/exchanges/${vhost}/${name}`}${ifUnused ? '?if-unused=true' : ''}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw new ExchangeNotFound(name)
    if (!HttpError.is(error, 400)) throw error
    // With Mnesia, the request fails after the deletion if an exchange bound to this one goes at the same time (3.13.7).
    if (await findInKnownVhost(client, vhost, name)) throw new ToolError(`${error.reason}.`, 'dataError')
  }
}
