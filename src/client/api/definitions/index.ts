import {compareBytes, sortEntries} from '../../../lib/byte_order.js'
import {mapValues} from '../../../lib/collections.js'
import {
  HttpError,
  InvalidName,
  ignoreError,
  ignoreStatus,
  NothingChanged,
  ToolError,
  translateStatus,
  UnexpectedResponse,
} from '../../../lib/errors.js'
import {isObject, isSameJson, type Json, type JsonObject, stringify} from '../../../lib/json.js'
import {listItemFeatures, listVhostFeatures} from '../../../model/required_features.js'
import {withoutUndefinedDefaultType, withoutUndefinedQueueType} from '../../../model/undefined_queue_type.js'
import {rejectionError, suggestComponentPlugin, VhostNotFound} from '../../broker_errors.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'
import {describeUnwritable, findAmbiguousEntry, findNullEntry, withNullsAsText} from '../../table_values.js'
import * as deletionMarks from '../exchanges/deletion_marks.js'
import {listNamedVhosts} from '../lookup.js'
import {PermissionCleanupError, withoutCreatorPermissions} from '../permissions/creators.js'
import {assertAllBindingsListed} from '../queues/unavailable.js'
import * as session from '../session/index.js'
import {checkRequest} from '../users/lockout.js'
import {assertSupported, clusterSupports, nodeSupports} from '../versions.js'
import * as vhosts from '../vhosts.js'

/** All definitions by category, such as `users` and `queues`, and the RabbitMQ version. */
export type Definitions = Record<string, Json>

/** The fields that identify an object in each list of a definitions file. Exports are sorted by them, in this order. */
const identityFields: Record<string, string[]> = {
  users: ['name'],
  vhosts: ['name'],
  permissions: ['vhost', 'user'],
  topic_permissions: ['vhost', 'user', 'exchange'],
  parameters: ['vhost', 'component', 'name'],
  global_parameters: ['name'],
  policies: ['vhost', 'name'],
  queues: ['vhost', 'name'],
  exchanges: ['vhost', 'name'],
  bindings: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
}

/**
 * The lists of a definitions file that are exported and imported for a single virtual host. Permissions are excluded,
 * because they depend on users, which are cluster-wide.
 */
const vhostCategories = ['parameters', 'policies', 'queues', 'exchanges', 'bindings'] as const

const categoriesShape = Object.fromEntries(Object.keys(identityFields).map((category) => [category, 'list?' as const]))

/**
 * Exports definitions in the form that rabbitmqctl does: `GET /api/definitions` and `GET /api/vhosts`. Up to 4.0, the API's
 * export lacks the queue types and the metadata and limits of virtual hosts, so they are added. Internal global parameters
 * are removed, and the objects are sorted. See `all_definitions` in rabbit_definitions.erl.
 *
 * @param vhost limits the export to this virtual host: `GET /api/definitions/{vhost}` and `GET /api/vhosts/{vhost}`
 * @throws VhostNotFound (65)
 */
export async function exportAll(client: HttpClient, vhost?: string): Promise<Definitions> {
  const [selected, existingVhosts] = await Promise.all([
    vhost === undefined ? fetchExport(client) : fetchVhostExport(client, vhost),
    vhost === undefined ? vhosts.list(client, ['name', 'metadata']) : listNamedVhosts(client, [vhost], ['metadata']),
  ])
  if (vhost !== undefined && existingVhosts.length === 0) throw new VhostNotFound(vhost)
  await assertAllBindingsListed(
    client,
    existingVhosts.map(({name}) => name),
  )
  const metadata = new Map(existingVhosts.map((vhost) => [vhost.name, vhost.metadata as JsonObject | undefined]))
  const limits = new Map(
    (selected.parameters ?? []).flatMap(({component, vhost, value}) =>
      component === 'vhost-limits' ? [[String(vhost), value as JsonObject] as const] : [],
    ),
  )
  const normalizers: Record<string, (item: JsonObject) => JsonObject | undefined> = {
    vhosts: ({name, ...vhost}) =>
      withoutUndefinedDefaultType({
        name: String(name),
        limits: vhost.limits ?? limits.get(String(name)) ?? {},
        metadata: metadata.get(String(name)) ?? vhost.metadata ?? {},
      }),
    queues: (queue) => ({
      type: (withoutUndefinedQueueType(queue).arguments as JsonObject)['x-queue-type'] ?? 'classic',
      ...queue,
    }),
    global_parameters: (parameter) => (String(parameter.name).startsWith('internal') ? undefined : parameter),
  }
  const categories = Object.keys(identityFields).map((category): [string, Json] => {
    const normalize = normalizers[category] ?? ((item: JsonObject) => item)
    const items = (selected[category] ?? []).map(normalize).filter((item) => item !== undefined)
    return [category, sortBy(items, (item) => getKey(category, item))]
  })
  const {rabbit_version = '', rabbitmq_version = rabbit_version} = selected as Definitions
  return sortKeys({...Object.fromEntries(categories), rabbit_version, rabbitmq_version}) as Definitions
}

type Export = Record<string, JsonObject[]>

const fetchExport = (client: HttpClient) => client.get<Export>('/definitions', {}, categoriesShape)

/**
 * Exports the definitions of one virtual host: `GET /api/definitions/{vhost}`. If `findVhostExport` cannot use that
 * endpoint, filters them from `GET /api/definitions`.
 */
async function fetchVhostExport(client: HttpClient, vhost: string): Promise<Export> {
  const response = (await findVhostExport(client, vhost, vhostCategories)) ?? (await fetchExport(client))
  const {rabbit_version, rabbitmq_version} = response
  const vhostList = 'vhosts' in response ? {} : {vhosts: [{name: vhost}]}
  return {...selectVhost(response, vhost), ...vhostList, rabbit_version, rabbitmq_version} as Export
}

/**
 * Exports some categories of definitions, such as `queues`, from one virtual host: `GET /api/definitions/{vhost}`
 * (administrators only). The exported objects may lack the field `vhost`. Requesting fewer categories shortens the response,
 * but the broker still reads all queues and bindings of the virtual host.
 *
 * @returns `undefined` if the endpoint does not deliver all the categories: 3.6 omits runtime parameters, and 4.x fails for
 *   some virtual host names that are not ASCII
 * @throws VhostNotFound (65)
 */
export async function findVhostExport(
  client: HttpClient,
  vhost: string,
  categories: readonly (typeof vhostCategories)[number][],
): Promise<Export | undefined> {
  // The columns omit `explanation`, in which 4.2.5 mangles the name.
  const query = {columns: ['rabbit_version', 'rabbitmq_version', ...categories].join()}
  const request = async () => client.get<Export>(path`/definitions/${vhost}`, query, categoriesShape)
  const response = await request()
    .catch(translateStatus({400: (error) => (error.reason === 'vhost_not_found' ? new VhostNotFound(vhost) : error)}))
    .catch(ignoreStatus(500))
    .catch(ignoreError(InvalidName))
    .catch(ignoreError(UnexpectedResponse))
  return response && categories.every((category) => category in response) ? response : undefined
}

const listArgumentOwners = (definitions: Record<string, unknown>) =>
  ['queues', 'exchanges', 'bindings'].flatMap((category) => getItems(definitions, category))

const describeOwner = ({name, source, destination, vhost}: JsonObject) =>
  `${name === undefined ? `the binding of '${source}' to '${destination}'` : `'${name}'`}${vhost ? ` in vhost '${vhost}'` : ''}`

/**
 * Warns about each exported object that a later import could not recreate intact, because an argument is null, binary or
 * nested too deeply. Call it before writing the definitions to a file.
 */
export function warnOfUnwritable(client: HttpClient, definitions: Record<string, unknown>): void {
  for (const item of listArgumentOwners(definitions)) {
    const reason = describeUnwritable(item.arguments)
    if (reason) client.warn(`these definitions cannot restore ${describeOwner(item)}: ${reason}.`)
  }
}

/**
 * Serialises exported definitions as JSON. As in RabbitMQ's own exports, a null argument is written as a string, because
 * null would make a later import of the whole file fail.
 */
export function serializeExport(client: HttpClient, definitions: JsonObject): Promise<string> {
  warnOfUnwritable(client, definitions)
  return stringify(withNullsAsText(definitions))
}

/**
 * Selects the definitions that belong to `vhost`. A file without a `vhosts` list is the export of a single virtual
 * host. All its objects are then selected and assigned to `vhost`, even if they name another virtual host.
 */
export function selectVhost(definitions: JsonObject, vhost: string): Record<string, JsonObject[]> {
  const selected: Record<string, JsonObject[]> = {
    vhosts: getItems(definitions, 'vhosts').filter(({name}) => name === vhost),
  }
  const isClusterExport = 'vhosts' in definitions
  for (const category of vhostCategories) {
    const items = getItems(definitions, category)
    selected[category] = isClusterExport
      ? items.filter((item) => item.vhost === vhost)
      : items.map((item) => ({...item, vhost}))
  }
  return selected
}

/**
 * Imports definitions and waits for the broker to finish: `POST /api/definitions`. A failed import is not rolled back.
 *
 * New virtual hosts are imported first, in a separate request, and the full permissions that the API grants their creator
 * are reset. The main import comes last, because it may change the authenticated user's password or tags, so that later
 * requests would be refused.
 *
 * @throws VhostNotFound (65) on 3.x
 * @throws UnsupportedFeature (69) before any change, for definitions that the RabbitMQ version would ignore
 * @throws ToolError (69) with the broker's message if it rejects the definitions
 * @throws NothingChanged (2) if it would lock out the last administrator
 * @throws PermissionCleanupError (3) if the creator's permissions could not be reset
 */
export async function importAll(client: HttpClient, file: JsonObject): Promise<void> {
  const definitions = mapItems(file, {vhosts: withoutUndefinedDefaultType, queues: withoutUndefinedQueueType})
  const names = getItems(definitions, 'vhosts').map(({name}) => String(name))
  const existing = new Set((await listNamedVhosts(client, names)).map(({name}) => name))
  const newVhosts = getItems(definitions, 'vhosts').filter(({name}) => typeof name === 'string' && !existing.has(name))
  await assertImportable(client, definitions, newVhosts)
  const body = {...mapItems(definitions, {parameters: repairOperatorPolicy})}
  if (Array.isArray(body.users) && !(await nodeSupports(client, 'userTagLists')))
    body.users = getItems(body, 'users').map((user) => ({...user, tags: [user.tags ?? []].flat().join()}))
  // The client checks each request for a lockout, but by then the new virtual hosts would already be imported.
  await checkRequest(client, {method: 'POST', path: '/definitions', body})
  await deletionMarks.clearBeforeImport(client, getItems(definitions, 'exchanges'))
  let cleanupError: PermissionCleanupError | undefined
  try {
    if (newVhosts.length > 0) {
      cleanupError = await importNewVhosts(client, newVhosts, getItems(definitions, 'permissions'))
      body.vhosts = (definitions.vhosts as JsonObject[]).filter((item) => !newVhosts.includes(item))
    }
    await client.post('/definitions', body)
  } catch (error) {
    if (HttpError.is(error, 400)) throw toImportError(error.reason, newVhosts.length > 0)
    if (HttpError.is(error, 500))
      throw new ToolError(`${error.message} ${partialImportNotice}`, 'unavailable', {cause: error})
    throw error
  }
  if (cleanupError) throw cleanupError
}

/**
 * Checks that the RabbitMQ version can import the definitions: `GET /api/overview`, `GET /api/nodes` and
 * `GET /api/vhosts`, as far as needed.
 *
 * @param newVhosts the virtual hosts of the definitions that do not exist yet
 * @throws UnsupportedFeature (69) if the broker would reject or ignore a part of the definitions
 * @throws NothingChanged (65) for a null argument
 */
export async function assertImportable(
  client: HttpClient,
  definitions: JsonObject,
  newVhosts = getItems(definitions, 'vhosts'),
): Promise<void> {
  for (const item of listArgumentOwners(definitions)) {
    const reason = describeUnwritable(item.arguments)
    const name = findAmbiguousEntry(item.arguments)
    if (findNullEntry(item.arguments) !== undefined)
      throw new NothingChanged(`in ${describeOwner(item)}, ${reason}.`, 'dataError')
    if (reason || name !== undefined)
      client.warn(
        `${describeOwner(item)} is imported with text, although ${reason ?? `the argument '${name}' may stand for null`}.`,
      )
  }
  const newItems = (category: string) => (category === 'vhosts' ? newVhosts : getItems(definitions, category))
  const names = Object.keys(identityFields).flatMap((category) =>
    newItems(category).flatMap((item) => listItemFeatures(category, item)),
  )
  // Only an import needs a newer version for user limits; `apply` sets them with separate requests.
  if (names.includes('userLimits')) names.push('userLimitsImport')
  await assertSupported(client, [...new Set(names)])
  const existingItems = getItems(definitions, 'vhosts').filter(
    (item) => !newVhosts.includes(item) && Object.keys(item).length > 1,
  )
  if (existingItems.length === 0 || (await clusterSupports(client, 'defaultQueueTypeUpdate'))) return
  const liveVhosts = await listNamedVhosts(
    client,
    existingItems.map(({name}) => String(name)),
    ['description', 'tags', 'default_queue_type'],
  )
  const updates = existingItems.flatMap((item) => {
    const live = Object.fromEntries(listFields({...liveVhosts.find(({name}) => name === item.name)} as JsonObject))
    const isChanged = ([field, value]: [string, Json]) => toMetadataText(value) !== toMetadataText(live[field])
    return listVhostFeatures(Object.fromEntries(listFields(item).filter(isChanged)), 'update')
  })
  await assertSupported(client, updates)
}

/**
 * Converts a metadata value of a virtual host to text, to tell whether an import would change it. `undefined` and `classic`
 * become '', because some RabbitMQ versions export them for a field that was never set.
 */
const toMetadataText = (value: Json | undefined) => String(value ?? '').replace(/^(undefined|classic)$/, '')

/**
 * Creates the new virtual hosts of an import, and resets the full permissions that the API grants their creator.
 *
 * @returns a PermissionCleanupError if the reset has failed, for the caller to throw after the rest of the import. Returns
 *   none if the imported `permissions` will overwrite those of the creator anyway.
 */
async function importNewVhosts(client: HttpClient, items: JsonObject[], permissions: JsonObject[]) {
  const names = items.map(({name}) => String(name))
  try {
    // An import into 3.8.19 would lose the descriptions.
    if (!(await nodeSupports(client, 'vhostMetadataUpdate')))
      for (const item of items) await vhosts.create(client, String(item.name), toVhostMetadata(item))
    else
      await withoutCreatorPermissions(client, names, (outcomeIfLost) =>
        client.post('/definitions', {vhosts: items}, {outcomeIfLost}),
      )
    return undefined
  } catch (error) {
    if (!(error instanceof PermissionCleanupError)) throw error
    const {name: caller} = await session.whoami(client)
    const isOverwritten = (name: string) => permissions.some(({user, vhost}) => user === caller && vhost === name)
    return error.vhosts.every(isOverwritten) ? undefined : error
  }
}

function toVhostMetadata(item: JsonObject) {
  const {description = '', tags = []} = Object.fromEntries(listFields(item))
  return {description: String(description), tags: session.parseTags(tags as string[] | string)}
}

/**
 * Returns the objects in one category of definitions, such as `queues`. Other values are skipped; the broker rejects
 * them.
 */
export const getItems = (definitions: Record<string, unknown>, category: string): JsonObject[] => {
  const items = definitions[category]
  return Array.isArray(items) ? items.filter((item) => item !== null && typeof item === 'object') : []
}

/**
 * Whether importing the definitions is known to be a no-op, by comparison with `GET /api/definitions`. A field or
 * category that is absent from the export counts as changed.
 *
 * @param vhost the only virtual host that the definitions concern, if they come from `selectVhost`
 */
export async function isAlreadyImported(client: HttpClient, definitions: JsonObject, vhost?: string): Promise<boolean> {
  const exported = withNullsAsText((await exportAll(client, vhost).catch(ignoreError(VhostNotFound))) ?? {})
  return Object.entries(mapItems(definitions, {parameters: repairOperatorPolicy})).every(([category, items]) => {
    // Other fields describe the export, such as `rabbit_version`.
    if (!Object.hasOwn(identityFields, category)) return !Array.isArray(items) || items.length === 0
    if (!Array.isArray(items)) return false
    const stored = new Map(getItems(exported, category).map((item) => [getKey(category, item), item]))
    return items.every((item) => {
      const current = isObject(item) && stored.get(getKey(category, item))
      return current && matchesStored(category, item, current)
    })
  })
}

/** The values to which an import resets the omitted fields of a user, virtual host or policy. */
const importDefaults: Record<string, JsonObject> = {
  users: {password_hash: '', hashing_algorithm: 'rabbit_password_hashing_sha256'},
  vhosts: {description: '', tags: [], default_queue_type: 'classic'},
  policies: {priority: 0, 'apply-to': 'all'},
}

function matchesStored(category: string, item: JsonObject, stored: JsonObject): boolean {
  // Some versions export `internal` only if it is true.
  const current = Object.fromEntries([['internal', false], ...listFields(stored)])
  const fields = listFields(item)
  const defaultedFields = Object.entries(importDefaults[category] ?? {}).filter(
    // Up to 4.0, a default queue type that was never set is the string `undefined`.
    ([name]) => !fields.some(([field]) => field === name) && (current[name] ?? 'undefined') !== 'undefined',
  )
  return [...fields, ...defaultedFields].every(([name, value]) => name in current && isSameJson(value, current[name]))
}

/**
 * Lists the fields of an object in a definitions file, including those nested in its `metadata`. Limits, which rabbitmqctl
 * exports as a list of pairs, become an object.
 */
function listFields({metadata = {}, ...item}: JsonObject): [string, Json][] {
  const entries = [...Object.entries(item), ...Object.entries(isObject(metadata) ? metadata : {metadata})]
  const isPairs = (value: Json) => Array.isArray(value) && value.every(Array.isArray)
  return entries.map(([name, value]) => [
    name,
    name === 'limits' && isPairs(value) ? Object.fromEntries(value as [string, Json][]) : value,
  ])
}

/**
 * Converts the definition of an operator policy to an object. Up to 4.0 rabbitmqctl exports the definition of an
 * operator policy as a list of pairs, such as `[["max-length",3]]`, which no version can import.
 */
function repairOperatorPolicy(parameter: JsonObject): JsonObject {
  const {component, value} = parameter
  if (component !== 'operator_policy' || !isObject(value) || !Array.isArray(value.definition)) return parameter
  return {...parameter, value: {...value, definition: Object.fromEntries(value.definition)}}
}

/**
 * Returns a copy of definitions in which each object is converted by the function that `maps` has for its category, such
 * as `queues`.
 */
export const mapItems = (definitions: JsonObject, maps: Record<string, (item: JsonObject) => JsonObject>): JsonObject =>
  mapValues(definitions, (items, category) => {
    const map = Object.hasOwn(maps, category) && maps[category]
    return map && Array.isArray(items) ? items.map((item) => (isObject(item) ? map(item) : item)) : items
  })

function toImportError(reason: string, hasNewVhosts: boolean): ToolError {
  const [, vhost] = /^no_such_vhost: (".*")$/s.exec(reason) ?? []
  if (vhost !== undefined) return new VhostNotFound(JSON.parse(vhost) as string)
  const isNothingImported = !hasNewVhosts && /body size limit|parse_json/i.test(reason)
  const lines = [unquoteBinary(reason).trimEnd(), suggestComponentPlugin(reason), partialImportNotice]
  return rejectionError(isNothingImported ? reason : lines.filter(Boolean).join('\n'))
}

const partialImportNotice = 'Some of the definitions may have been imported.'

/**
 * Removes the Erlang binary syntax from the broker's reason. 4.0.5 prints some reasons as Erlang terms, such as
 * `<<"Validation failed\n">>`.
 */
function unquoteBinary(reason: string): string {
  const [, quoted] = /^<<(".*")>>$/s.exec(reason) ?? []
  try {
    return quoted ? (JSON.parse(quoted) as string) : reason
  } catch {
    return reason
  }
}

const getKey = (category: string, item: JsonObject) =>
  (identityFields[category] ?? [])
    .map((name) => (typeof item[name] === 'string' ? item[name] : stringifyField(sortKeys(item[name] ?? ''))))
    .join('\0')

const sortBy = <T>(items: T[], key: (item: T) => string): T[] =>
  items
    .map((item) => ({item, key: key(item)}))
    .sort((a, b) => compareBytes(a.key, b.key))
    .map(({item}) => item)

/** Sorts the keys of every object recursively, like small maps in Erlang. */
function sortKeys(value: Json): Json {
  if (Array.isArray(value)) return value.map(sortKeys)
  if (!isObject(value) || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(sortEntries(value).map(([name, field]) => [name, sortKeys(field)]))
}

const stringifyField = (value: Json) =>
  JSON.stringify(value, (_, item) => (typeof item === 'bigint' ? `${item}n` : item)) as string
