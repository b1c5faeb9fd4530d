import {ignoreStatus, NoSuchObject} from '../../../lib/errors.ts'
import {isSameJson} from '../../../lib/json.ts'
import {prefetch} from '../../../lib/parallel.ts'
import {listBindingFeatures} from '../../../model/required_features.ts'
import {bindingFields} from '../../../model/routing.ts'
import type {Binding} from '../../../model/topology.ts'
import {ignoreNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {isAddressable, path} from '../../http/path.ts'
import type {ChangeOutcome} from '../../http/unknown_outcomes.ts'
import type {ResponseShape} from '../../http/validate.ts'
import {assertWritable, withNullsAsText} from '../../table_values.ts'
import * as exchanges from '../exchanges/index.ts'
import * as queues from '../queues/index.ts'
import * as session from '../session/index.ts'
import {assertSupported} from '../versions.ts'
import {listContentsOrEmpty} from '../vhosts/contents.ts'

/**
 * Lists bindings: `GET /api/bindings/{vhost}`. Like rabbitmqctl, returns none for an unknown virtual host.
 *
 * @param vhost `undefined` for all virtual hosts
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export const list = (client: HttpClient, vhost: string | undefined, fields: string[]) =>
  listContentsOrEmpty(client, vhost, 'bindings', (requestPath, ...extraFields) =>
    fetchBindings<Binding>(client, requestPath, [...fields, ...extraFields]),
  )

function fetchBindings<T extends Binding>(client: HttpClient, requestPath: string, fields: string[]): Promise<T[]> {
  const shape = {source: 'string', destination: 'string'} as ResponseShape<T>
  return client.list<T>(requestPath, {columns: fields.join()}, shape)
}

/** Beyond this many exchanges, one request for all bindings is cheaper. */
const maxPerExchangeRequests = 10

/**
 * Lists the bindings of a virtual host, except the implicit ones of the default exchange: `GET /api/exchanges/{vhost}`,
 * then the requests of `listDeclaredFrom`.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listDeclared(client: HttpClient, vhost: string, fields: string[]): Promise<Binding[]> {
  const sources = (await exchanges.list(client, vhost, ['name'])).map(({name}) => ({vhost, name}))
  return listDeclaredFrom(client, sources, fields, () => list(client, vhost, fields))
}

/**
 * Lists the explicit bindings of the given source exchanges: `GET /api/exchanges/{vhost}/{name}/bindings/source` for
 * each. With few exchanges and many bindings, this takes the broker a third of the time of a full listing.
 *
 * @param listAll used instead if there are many exchanges, or if a name is not a valid path segment
 */
export async function listDeclaredFrom<T extends Binding>(
  client: HttpClient,
  exchanges: readonly {vhost: string; name: string}[],
  fields: string[],
  listAll: () => Promise<T[]>,
): Promise<T[]> {
  const sources = exchanges.filter(({name}) => name !== '')
  if (sources.length > maxPerExchangeRequests || !sources.every(({vhost, name}) => [vhost, name].every(isAddressable)))
    return (await listAll()).filter(({source}) => source !== '')
  const paths = sources.map(({vhost, name}) => path`/exchanges/${vhost}/${name}/bindings/source`)
  return (await Promise.all(paths.map((requestPath) => fetchSourceBindings<T>(client, requestPath, fields)))).flat()
}

const fetchSourceBindings = async <T extends Binding>(client: HttpClient, requestPath: string, fields: string[]) =>
  (await ignoreNotFound(fetchBindings<T>(client, requestPath, fields))) ?? []

/** Lists an exchange's bindings, or none if it is missing: `GET /api/exchanges/{vhost}/{name}/bindings/source`. */
export function listBySource(client: HttpClient, vhost: string, exchange: string): Promise<Binding[]> {
  return fetchSourceBindings(client, path`/exchanges/${vhost}/${exchange}/bindings/source`, bindingFields)
}

export type BindingIdentity = Omit<Binding, 'properties_key'> & {vhost: string}

type SourceAndDestination = Pick<BindingIdentity, 'vhost' | 'source' | 'destination_type' | 'destination'>

const toBindingPath = ({vhost, source, destination_type: type, destination}: SourceAndDestination) =>
  type === 'queue'
    ? path`/bindings/${vhost}/e/${source || 'amq.default'}/q/${destination}`
    : path`/bindings/${vhost}/e/${source || 'amq.default'}/e/${destination}`

/**
 * Lists the explicit bindings of a queue (`GET /api/queues/{vhost}/{name}/bindings`), or of an exchange in both
 * directions (`GET /api/exchanges/{vhost}/{name}/bindings/source` and `…/destination`).
 */
export async function listAttached(
  client: HttpClient,
  {vhost, name, kind}: {vhost: string; name: string; kind: 'queue' | 'exchange'},
): Promise<(Binding & {vhost: string})[]> {
  const paths =
    kind === 'queue'
      ? [path`/queues/${vhost}/${name}/bindings`]
      : [path`/exchanges/${vhost}/${name}/bindings/source`, path`/exchanges/${vhost}/${name}/bindings/destination`]
  const responses = await Promise.all(
    paths.map((requestPath) => client.list<Binding & {vhost: string}>(requestPath, {}, {source: 'string'})),
  )
  return responses.flat().filter(({source}) => source !== '')
}

/** Lists the bindings between two objects: `GET /api/bindings/{vhost}/e/{source}/{q|e}/{destination}`. */
export const listBetween = async (client: HttpClient, binding: SourceAndDestination) =>
  client.list<Binding>(toBindingPath(binding), {}, {properties_key: 'string'})

/**
 * Checks both ends of a binding: `GET /api/exchanges/{vhost}/{name}` and `GET /api/queues/{vhost}/{name}`.
 *
 * @throws NoSuchObject (65) naming the exchange or queue that does not exist
 */
export async function assertSourceAndDestinationExist(
  client: HttpClient,
  {vhost, source, destination_type: type, destination}: SourceAndDestination,
): Promise<void> {
  const notFoundError = (kind: string, name: string) =>
    new NoSuchObject(`there is no ${kind} '${name}' in vhost '${vhost}'.`, 'dataError')
  const findDestination = type === 'queue' ? queues.exists : exchanges.find
  const destinationExists = prefetch<unknown>(findDestination(client, vhost, destination))
  if (!(await exchanges.find(client, vhost, source))) throw notFoundError('exchange', source)
  if (!(await destinationExists)) throw notFoundError(type, destination)
}

/**
 * Binds a queue or an exchange to an exchange: `POST /api/bindings/{vhost}/e/{source}/{q|e}/{destination}`. Idempotent.
 *
 * @param outcomeIfLost by default, the request is sent again
 * @throws InvalidName (65) if a name contains a newline
 * @throws ToolError (65) if an argument is null or binary
 */
export async function create(
  client: HttpClient,
  binding: BindingIdentity,
  outcomeIfLost = async (): Promise<ChangeOutcome> => 'undone',
): Promise<void> {
  for (const name of [binding.source, binding.destination]) session.assertNoNewline(name)
  assertWritable(binding.arguments)
  await assertSupported(client, listBindingFeatures(binding.arguments))
  const body = {routing_key: binding.routing_key, arguments: binding.arguments}
  await client.post(toBindingPath(binding), body, {outcomeIfLost})
}

/**
 * Deletes a binding, if it exists: `DELETE /api/bindings/{vhost}/e/{source}/{q|e}/{destination}/{properties_key}`.
 *
 * @throws InvalidName (65) if a name contains a newline
 */
export async function remove(client: HttpClient, binding: BindingIdentity): Promise<void> {
  for (const name of [binding.source, binding.destination]) session.assertNoNewline(name)
  const existing = (await listBetween(client, binding)).find((candidate) => isSame(candidate, binding))
  if (existing) await removeListed(client, {...binding, properties_key: existing.properties_key})
}

/** Like `remove`, for a binding from a listing, which has its key: `DELETE /api/bindings/…/{properties_key}`. */
export async function removeListed(client: HttpClient, binding: Binding & {vhost: string}): Promise<void> {
  for (const name of [binding.source, binding.destination]) session.assertNoNewline(name)
  // The broker derives `properties_key` from the routing key and a hash of the arguments.
  // It decodes the key once more, after its web server has resolved `.` and `..` in the path.
  const key = binding.properties_key.replace(/^\.(?=\.?$)/, '%2E')
  const deleteByKey = (text: string) =>
    client.delete(`${toBindingPath(binding)}/${encodeURIComponent(text)}`).catch(ignoreStatus(404))
  // The broker treats the routing keys `null` and `undefined` as missing, unless a letter is percent-encoded
  // (rabbit_mgmt_wm_binding.erl).
  if (!(await deleteByKey(key)) && /^(null|undefined)(~|$)/.test(key)) await deleteByKey(key.replace('n', '%6E'))
}

type BindingProperties = Pick<Binding, 'routing_key' | 'arguments'>

/** Whether two bindings have equal arguments, regardless of key order. The text `undefined` equals null. */
export const hasSameArguments = (a: BindingProperties, b: BindingProperties) =>
  isSameJson(withNullsAsText({arguments: a.arguments}), withNullsAsText({arguments: b.arguments}))

/** Whether two bindings with the same source and destination are identical. */
export const isSame = (a: BindingProperties, b: BindingProperties) =>
  a.routing_key === b.routing_key && hasSameArguments(a, b)
