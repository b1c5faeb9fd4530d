import {HttpError, InvalidName, ToolError} from '../../lib/errors.js'
import {canonical, type JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import type {Shape} from '../http/validate.js'
import * as exchanges from './exchanges.js'
import * as queues from './queues.js'
import * as session from './session.js'
import * as vhosts from './vhosts.js'

export interface Binding {
  /** The default exchange has an empty name. */
  source: string
  destination: string
  destination_type: 'queue' | 'exchange'
  routing_key: string
  arguments: JsonObject
  /** Distinguishes bindings between the same source and destination. */
  properties_key: string
}

/**
 * Lists the bindings in a virtual host. Like the original, returns none for an unknown virtual host.
 *
 * @param members the members to ask for
 * @throws ToolError (77) if the virtual host may exist but is hidden from the user
 */
export const list = (client: HttpClient, vhost: string, members: string[]) =>
  vhosts.listContentsIfAny(client, vhost, 'bindings', (from, ...more) =>
    client.list<Binding>(from, {columns: [...members, ...more].join()}, {source: 'string', destination: 'string'}),
  )

/** With more exchanges than this, one long list is cheaper than a short one from each. */
const fewExchanges = 50

/** Lists the bindings that somebody has made, without those of the default exchange, which every queue has. */
export async function listDeclared(client: HttpClient, vhost: string, members: string[]): Promise<Binding[]> {
  const sources = (await exchanges.list(client, vhost, ['name'])).map(({name}) => ({vhost, name}))
  return listDeclaredFrom(client, sources, members, () => list(client, vhost, members))
}

/**
 * Does the same for exchanges that are known already. If they are few and have many bindings, this takes the broker a third of
 * the time.
 *
 * @param listAll lists the bindings of all these exchanges
 */
export async function listDeclaredFrom<T extends Binding>(
  client: HttpClient,
  exchanges: readonly {vhost: string; name: string}[],
  members: string[],
  listAll: () => Promise<T[]>,
): Promise<T[]> {
  const sources = exchanges.filter(({name}) => name !== '')
  const each = sources.length > fewExchanges ? undefined : pathsOf(sources)
  if (!each) return (await listAll()).filter(({source}) => source !== '')
  return (await Promise.all(each.map((from) => listFrom<T>(client, from, members)))).flat()
}

/** Nothing if a name, such as `..`, cannot be part of a path. */
function pathsOf(sources: readonly {vhost: string; name: string}[]): string[] | undefined {
  try {
    return sources.map(({vhost, name}) => path`/exchanges/${vhost}/${name}/bindings/source`)
  } catch (error) {
    if (error instanceof InvalidName) return undefined
    throw error
  }
}

/** The bindings of which an exchange is the source; none if it has just been deleted. */
async function listFrom<T extends Binding>(client: HttpClient, from: string, members: string[]): Promise<T[]> {
  try {
    return await client.list<T>(from, {columns: members.join()}, {source: 'string', destination: 'string'} as Shape<T>)
  } catch (error) {
    if (HttpError.is(error, 404)) return []
    throw error
  }
}

/** The bindings that an exchange sends messages to. */
export const listOf = (client: HttpClient, vhost: string, exchange: string) =>
  listFrom(client, path`/exchanges/${vhost}/${exchange}/bindings/source`, ['source', 'destination', 'destination_type'])

/** The members that identify a binding. */
export type Identity = Omit<Binding, 'properties_key'> & {vhost: string}

/** The ends of a binding, without what tells it from others between the same two. */
type Ends = Pick<Identity, 'vhost' | 'source' | 'destination_type' | 'destination'>

const pathBetween = ({vhost, source, destination_type: type, destination}: Ends) =>
  type === 'queue'
    ? path`/bindings/${vhost}/e/${source || 'amq.default'}/q/${destination}`
    : path`/bindings/${vhost}/e/${source || 'amq.default'}/e/${destination}`

/**
 * The bindings of a queue or an exchange that somebody has made. An exchange has them at both ends.
 * @throws HttpError (404) if it does not exist
 */
export async function listAt(
  client: HttpClient,
  {vhost, name, kind}: {vhost: string; name: string; kind: 'queue' | 'exchange'},
): Promise<Identity[]> {
  const paths =
    kind === 'queue'
      ? [path`/queues/${vhost}/${name}/bindings`]
      : [path`/exchanges/${vhost}/${name}/bindings/source`, path`/exchanges/${vhost}/${name}/bindings/destination`]
  const all = await Promise.all(paths.map((each) => client.list<Identity>(each, {}, {source: 'string'})))
  return all.flat().filter(({source}) => source !== '')
}

/** The bindings between an exchange and a queue or another exchange; both have to exist. */
export const between = (client: HttpClient, ends: Ends) =>
  client.list<Binding>(pathBetween(ends), {}, {routing_key: 'string', properties_key: 'string'})

/** @throws ToolError (65) for the exchange or queue that does not exist */
export async function expectEnds(
  client: HttpClient,
  {vhost, source, destination_type: type, destination}: Ends,
): Promise<void> {
  const missing = (kind: string, name: string) =>
    new ToolError(`there is no ${kind} '${name}' in vhost '${vhost}'.`, 'dataError')
  if (!(await exchanges.find(client, vhost, source))) throw missing('exchange', source)
  const isThere =
    type === 'queue'
      ? await queues.exists(client, vhost, destination)
      : await exchanges.find(client, vhost, destination)
  if (!isThere) throw missing(type, destination)
}

/** Binds a queue or an exchange to an exchange. A binding that is there already stays as it is. */
export async function create(client: HttpClient, binding: Identity): Promise<void> {
  for (const name of [binding.source, binding.destination]) session.expectOneLine(name)
  const body = {routing_key: binding.routing_key, arguments: binding.arguments}
  await client.post(pathBetween(binding), body, {ifLost: 'undone'})
}

/** Removes a binding. One that is gone already is no error. */
export async function remove(client: HttpClient, binding: Identity): Promise<void> {
  for (const name of [binding.source, binding.destination]) session.expectOneLine(name)
  const found = (await between(client, binding)).find((each) => isSame(each, binding))
  if (!found) return
  try {
    // The broker makes up the last part of the path, out of the routing key and a hash of the arguments.
    await client.delete(`${pathBetween(binding)}/${encodeURIComponent(found.properties_key)}`)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
  }
}

type Properties = Pick<Binding, 'routing_key' | 'arguments'>

export const hasSameArguments = (one: Properties, other: Properties) =>
  canonical(one.arguments) === canonical(other.arguments)

/** Whether two bindings between the same ends are one. */
export const isSame = (one: Properties, other: Properties) =>
  one.routing_key === other.routing_key && hasSameArguments(one, other)
