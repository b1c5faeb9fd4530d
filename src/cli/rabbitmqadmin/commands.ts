import * as exchanges from '../../client/api/exchanges/index.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import {type Parameter, put as putParameter} from '../../client/api/parameters.ts'
import {omitInUse} from '../../client/api/permissions/marker.ts'
import * as queues from '../../client/api/queues/index.ts'
import {listHiddenVhosts} from '../../client/api/session/access.ts'
import {queueTotalsOnly} from '../../client/api/statistics.ts'
import {assertSupported} from '../../client/api/versions.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {path} from '../../client/http/path.ts'
import {withNullsAsText} from '../../client/table_values.ts'
import {type JsonObject, omitFields} from '../../lib/json.ts'
import {listItemFeatures} from '../../model/required_features.ts'
import {reportIfInterrupted} from '../../operations/state/topic_bindings.ts'
import {assertComplete} from '../lists/all_vhosts.ts'
import {type AdminRequestBody, expandPathTemplate, parseArgs, withQueueType} from './args.ts'
import {exportDefinitions, importDefinitions} from './definitions.ts'
import {AdminUsageError, IncompleteResultError} from './errors.ts'
import {formatAdminList, validateFormat} from './formats.ts'
import {getMessages, publishMessage} from './messages.ts'
import {type CommandSyntax, changesByVerb, type ListingSpec, listingsByVerb} from './resources.ts'
import type {AdminSession} from './session.ts'

type Command = (session: AdminSession, args: readonly string[]) => Promise<void>

/** The commands that need a broker. */
export const commands: Readonly<Record<string, Command>> = {
  list: (session, args) => printObjects(session, args, 'list'),
  show: (session, args) => printObjects(session, args, 'show'),
  declare,
  delete: (session, args) => remove(session, args, 'delete'),
  close: (session, args) => remove(session, args, 'close'),
  purge: (session, args) => remove(session, args, 'purge'),
  publish: publishMessage,
  get: getMessages,
  export: exportDefinitions,
  import: importDefinitions,
}

async function printObjects(
  session: AdminSession,
  [noun = '', ...requestedColumns]: readonly string[],
  verb: 'list' | 'show',
): Promise<void> {
  const resources = listingsByVerb[verb]
  if (!Object.hasOwn(resources, noun)) throw new AdminUsageError(`Don't know how to ${verb} ${noun || 'nothing'}`)
  const {isVhostScoped, needsEntry, json, columns: defaultColumns = []} = resources[noun] as ListingSpec
  const {settings} = session
  const format = validateFormat(settings.format)
  const printsAllColumns = settings.hasDepth || format.includes('json')
  const columns = requestedColumns.length > 0 || printsAllColumns ? requestedColumns : defaultColumns
  const query = {
    ...(columns.length > 0 && {columns: columns.join()}),
    ...(settings.sort && {sort: settings.sort}),
    ...(settings.isSortReversed && {sort_reverse: 'true'}),
  }
  const resource = `/${noun.replaceAll('_', '-')}`
  const listPath = isVhostScoped && settings.vhost ? resource + path`/${settings.vhost}` : resource
  const fetchItems = async (client: HttpClient) => {
    if (verb === 'show') return [await client.get<JsonObject>(listPath, query)]
    if (noun === 'permissions' || noun === 'users') return listLasting(client, listPath, query)
    const totalsOnly = noun === 'queues' && (await getTotalsOnlyQuery(client, columns, settings.sort))
    return client.list<JsonObject>(listPath, {...query, ...totalsOnly})
  }
  const [items, hidden] = await session.send(withQuery(listPath, query), (client) =>
    Promise.all([fetchItems(client), needsEntry && listPath === resource ? listHiddenVhosts(client) : []]),
  )
  session.context.io.print(formatAdminList(items.map(withNullsAsText), format, {...settings, columns, json}))
  const omitted = hidden.filter((name) => !settings.vhost || name === settings.vhost)
  await assertComplete(session.client, omitted).catch(({message}: Error) => {
    throw new IncompleteResultError(message)
  })
}

/** The columns are selected here, because a temporary user or entry can be told only by its name or patterns. */
async function listLasting(
  client: HttpClient,
  listPath: string,
  {columns, ...query}: Record<string, string>,
): Promise<JsonObject[]> {
  const entries = omitInUse(client, await client.list<JsonObject>(listPath, query))
  const isOmitted = (field: string) => columns?.split(',').includes(field) === false
  return entries.map((entry) => omitFields(entry, Object.keys(entry).filter(isOmitted)))
}

/** Matches the queue columns that the API returns without statistics (`queueTotalsOnly`) on every version. */
const columnsWithTotals =
  /^(name|vhost|node|type|state|durable|auto_delete|exclusive|arguments|policy|messages(_ready|_unacknowledged)?)$/

/** Skipping statistics speeds up a list of queues, but the broker then omits those of a node that is out of service. */
const getTotalsOnlyQuery = async (client: HttpClient, columns: readonly string[], sort = 'name') =>
  columns.length > 0 &&
  [...columns, sort].every((column) => columnsWithTotals.test(column)) &&
  (await nodes.areAllInService(client))
    ? queueTotalsOnly
    : {}

function withQuery(path: string, query: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(query).map(([name, value]) => `${name}=${value}`)
  return pairs.length === 0 ? path : `${path}?${pairs.join('&')}`
}

async function parseResourceRequest(
  {settings}: AdminSession,
  [noun, ...args]: readonly string[],
  resources: Readonly<Record<string, CommandSyntax>>,
): Promise<{noun: string; body: AdminRequestBody; path: string}> {
  if (noun === undefined) throw new AdminUsageError('Type not specified')
  if (!Object.hasOwn(resources, noun)) throw new AdminUsageError(`Type ${noun} not recognised`)
  const syntax = resources[noun] as CommandSyntax
  const body = await parseArgs(args, syntax, settings)
  return {noun, body, path: expandPathTemplate(syntax.path, body)}
}

async function declare(session: AdminSession, args: readonly string[]): Promise<void> {
  const {noun, body, path} = await parseResourceRequest(session, args, changesByVerb.declare)
  const item = noun === 'queue' ? withQueueType(body) : body
  await session.send(path, async (client) => {
    await assertSupported(
      client,
      listItemFeatures(noun.endsWith('policy') ? 'policies' : `${noun}s`, item as JsonObject),
    )
    if (noun === 'binding') await declareBinding(client, path, body)
    else if (noun === 'vhost') await declareVhost(client, path, body)
    else if (noun === 'exchange')
      await exchanges.declareWith(client, String(body.vhost), String(body.name), () => client.put(path, body))
    else if (noun === 'parameter') await putParameter(client, body as Parameter, item)
    else await client.put(path, item)
  })
  session.log(`${noun} declared`)
}

function declareBinding(client: HttpClient, path: string, body: AdminRequestBody): Promise<void> {
  const binding = {vhost: String(body.vhost), source: String(body.source), routing_key: String(body.routing_key)}
  return reportIfInterrupted(client, binding, (outcomeIfLost) => client.post(path, body, {outcomeIfLost}))
}

/** A PUT to an existing virtual host would erase its description and tags. */
async function declareVhost(client: HttpClient, path: string, body: AdminRequestBody): Promise<void> {
  const {name, tracing, default_queue_type: type} = body
  if (!(await vhosts.exists(client, String(name)))) {
    // RabbitMQ 3.10 reads the type from `defaultqueuetype`.
    await client.put(path, {tracing, default_queue_type: type, defaultqueuetype: type})
    return
  }
  const change = {
    ...(tracing !== undefined && {tracing: parseBoolean(String(tracing))}),
    ...(type !== undefined && {default_queue_type: String(type)}),
  }
  if (Object.keys(change).length > 0) await vhosts.update(client, String(name), change)
}

function parseBoolean(text: string): boolean {
  if (text === 'true' || text === 'false') return text === 'true'
  throw new AdminUsageError(`tracing must be true or false, not ${text}`)
}

async function remove(session: AdminSession, args: readonly string[], verb: 'delete' | 'close' | 'purge') {
  const {noun, body, path} = await parseResourceRequest(session, args, changesByVerb[verb])
  await session.send(path, (client) => {
    const checkDeletion = () => queues.checkDeletionOutcome(client, String(body.vhost), String(body.name))
    // The outcome of a purge is unknown, since new messages may have arrived.
    const queueOutcome = verb === 'purge' ? 'unknown' : checkDeletion
    return client.delete(path, {outcomeIfLost: noun === 'queue' ? queueOutcome : 'undone'})
  })
  session.log(`${noun} ${verb}d`)
}
