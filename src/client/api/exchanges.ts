import {HttpError, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {shellWords} from '../../lib/shell_quote.js'
import {type HttpClient, path} from '../http/client.js'
import {ExchangeNotFound} from './broker_errors.js'
import * as deletionMarks from './deletion_marks.js'
import * as session from './session.js'
import {noStatistics} from './statistics.js'
import * as vhosts from './vhosts.js'

export interface Exchange {
  /** The default exchange has an empty name. */
  name: string
  type: string
  durable: boolean
  auto_delete: boolean
  internal: boolean
  arguments: JsonObject
  policy?: string | null
  message_stats?: {publish_in?: number}
}

/**
 * Lists the exchanges in a virtual host. Like the original, returns none for an unknown virtual host.
 *
 * @param members the members to ask for
 * @throws ToolError (77) if the virtual host may exist but is hidden from the user
 */
export const list = (client: HttpClient, vhost: string, members: string[]) =>
  vhosts.listContentsIfAny(client, vhost, 'exchanges', (from, ...more) =>
    client.list<Exchange>(from, {columns: [...members, ...more].join(), ...noStatistics}, {name: 'string'}),
  )

/** Lists the names of the exchanges in all virtual hosts. */
export const listEverywhere = (client: HttpClient) =>
  client.list<{vhost: string; name: string}>('/exchanges', {columns: 'vhost,name'}, {name: 'string', vhost: 'string'})

/** The types of exchanges that the broker knows, also those of its plugins. */
export const listTypes = async (client: HttpClient): Promise<string[]> =>
  (
    await client.get<{exchange_types: {name: string}[]}>(
      '/overview',
      {columns: 'exchange_types.name', ...noStatistics},
      {exchange_types: 'list'},
    )
  ).exchange_types.map(({name}) => name)

/** One exchange, or nothing. The default exchange, which has no name, is called `amq.default` in a path. After a 404 it asks for the virtual host too. */
export async function find(client: HttpClient, vhost: string, name: string): Promise<Exchange | undefined> {
  try {
    return await client.get<Exchange>(path`/exchanges/${vhost}/${name || 'amq.default'}`, {}, {name: 'string'})
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    if (await vhosts.exists(client, vhost)) return undefined
    throw await vhosts.explainNotFound(client, vhost)
  }
}

/** The exchange that gets the messages which no binding matches, if there is one: by an argument or by a policy. */
export async function alternateOf(client: HttpClient, vhost: string, exchange: Exchange): Promise<string | undefined> {
  const own = exchange.arguments['alternate-exchange']
  if (own !== undefined) return String(own)
  if (!exchange.policy) return undefined
  const policy = await client.get<{definition: JsonObject}>(path`/policies/${vhost}/${exchange.policy}`)
  const alternate = policy.definition['alternate-exchange']
  return alternate === undefined ? undefined : String(alternate)
}

/** What a new exchange is like. The API would make it transient if `durable` were left out. */
export type Declaration = Pick<Exchange, 'type' | 'durable' | 'auto_delete' | 'internal' | 'arguments'>

/**
 * Creates an exchange. One that is there stays as it is, and the API says so only for some members.
 * @throws ToolError (77) if an interrupted deletion is in the way, and the user may not clear its mark
 */
export async function declare(client: HttpClient, vhost: string, name: string, exchange: Declaration): Promise<void> {
  session.expectOneLine(name)
  await declareWith(client, vhost, name, () => put(client, vhost, name, exchange))
}

/**
 * Like `declare`, for a caller that builds the request itself.
 * @param send sends `PUT /api/exchanges/{vhost}/{name}` and returns its status; called again after a mark was cleared
 */
export async function declareWith(
  client: HttpClient,
  vhost: string,
  name: string,
  send: () => Promise<number>,
): Promise<void> {
  const isCalledNew = (await send()) === 201
  // A failed check is no reason to report the declaration as failed.
  if (!isCalledNew || client.isRehearsal || (await find(client, vhost, name).catch(() => true))) return
  try {
    await deletionMarks.clear(client, (mark) => mark.vhost === vhost && mark.name === name)
  } catch (error) {
    if (!HttpError.is(error, 401, 403)) throw error
    throw new ToolError(
      `the broker did not create exchange '${name}', probably because its deletion was interrupted. Ask an administrator to run ${shellWords(deletionMarks.clearingWords({vhost, name}))}`,
      'noPermission',
    )
  }
  await send()
}

async function put(client: HttpClient, vhost: string, name: string, exchange: Declaration): Promise<number> {
  try {
    return await client.put(path`/exchanges/${vhost}/${name}`, exchange)
  } catch (error) {
    throw HttpError.is(error, 404)
      ? await vhosts.explainNotFound(client, vhost)
      : await session.withPermissionHint(client, vhost, error)
  }
}

/**
 * Deletes an exchange with its bindings.
 * @throws ExchangeNotFound; ToolError (65) for one that is in use
 */
export async function remove(client: HttpClient, vhost: string, name: string, ifUnused = false): Promise<void> {
  session.expectOneLine(name)
  if (!(await find(client, vhost, name))) throw new ExchangeNotFound(name)
  // 4.x answers 500 in place of this reason when the name of the virtual host is not ASCII.
  const bound = ifUnused ? await client.list(path`/exchanges/${vhost}/${name}/bindings/source`) : []
  if (bound.length > 0) throw new ToolError(`exchange '${name}' in vhost '${vhost}' has bindings.`, 'dataError')
  try {
    await client.delete(`${path`/exchanges/${vhost}/${name}`}${ifUnused ? '?if-unused=true' : ''}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw new ExchangeNotFound(name)
    if (HttpError.is(error, 400)) throw new ToolError(`${error.reason}.`, 'dataError')
    throw await session.withPermissionHint(client, vhost, error)
  }
}
