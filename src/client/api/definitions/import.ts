import {HttpError, ignoreError, NothingChanged, ToolError} from '../../../lib/errors.ts'
import {isObject, isSameJson, type Json, type JsonObject, stringify} from '../../../lib/json.ts'
import {formatList} from '../../../lib/text.ts'
import {listItemFeatures, listVhostFeatures} from '../../../model/required_features.ts'
import {withoutUndefinedDefaultType, withoutUndefinedQueueType} from '../../../model/undefined_queue_type.ts'
import {rejectionError, suggestComponentPlugin, VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {describeUnwritable, findAmbiguousEntry, findNullEntry, withNullsAsText} from '../../table_values.ts'
import * as deletionMarks from '../exchanges/deletion_marks.ts'
import {deniesTransientQueues, transientQueueDenial} from '../features.ts'
import {listNamedVhosts} from '../lookup.ts'
import {createVhosts, PermissionCleanupError} from '../permissions/creators.ts'
import * as session from '../session/index.ts'
import {checkRequest} from '../users/lockout.ts'
import {assertSupported, clusterSupports, nodeSupports} from '../versions.ts'
import * as vhosts from '../vhosts/index.ts'
import {exportAll} from './export.ts'
import {
  describeOwner,
  getItems,
  getKey,
  identityFields,
  listArgumentOwners,
  mapItems,
  vhostCategories,
} from './items.ts'

/**
 * Imports definitions and waits for the broker to finish: `POST /api/definitions`. A failed import is not rolled back.
 * New virtual hosts come first, in a separate request, and their creator's permissions are always reset. The main import comes
 * last, because it may change the user's own password or tags, so that later requests would be refused.
 *
 * @throws VhostNotFound (65) on 3.x, if an object belongs to a virtual host that does not exist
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
      cleanupError = await importNewVhosts(client, newVhosts, body)
      body.vhosts = (definitions.vhosts as JsonObject[]).filter((item) => !newVhosts.includes(item))
    }
    await client.post('/definitions', body)
  } catch (error) {
    if (HttpError.is(error, 413) || (HttpError.is(error, 400) && /body size limit/i.test(error.reason)))
      throw new NothingChanged(tooLargeReason, 'unavailable')
    if (HttpError.is(error, 400)) throw toImportError(error.reason, newVhosts.length > 0)
    if (HttpError.is(error, 500))
      throw new ToolError(
        `${error.message} 'rmqctl validate' may find the cause. ${partialImportNotice}`,
        'unavailable',
        {cause: error},
      )
    throw error
  }
  if (cleanupError) throw cleanupError
}

const tooLargeReason =
  'the definitions are too large for one request. Use apply, which sends them in parts, or raise management.http.max_body_size, and the limit of any proxy.'

/** @throws NothingChanged (2) for a file that only `apply` understands, such as a dump or an undo file */
export function assertNotForApply(definitions: JsonObject): void {
  if ('rmqctl' in definitions)
    throw new NothingChanged(
      "the file has the key 'rmqctl', so it is meant for apply. An import would erase the passwords that it omits, and store its references as text. Use rmqctl apply.",
    )
}

/** @throws NothingChanged (69, as rabbitmqctl exits) for the export of one virtual host, which the broker answers with 500 */
export function assertHasVhosts(definitions: JsonObject): void {
  const category = vhostCategories.find((each) => getItems(definitions, each).some(({vhost}) => vhost === undefined))
  if (category)
    throw new NothingChanged(
      `the ${category} in the file have no vhost, as in an export of one virtual host: specify the target with --vhost.`,
      'unavailable',
    )
}

/**
 * Checks that the broker can import the definitions: `GET /api/overview`, `GET /api/nodes` and `GET /api/vhosts`.
 *
 * @throws UnsupportedFeature (69) if the broker would reject or ignore a part of the definitions
 * @throws NothingChanged (65) if the `arguments` of a queue, exchange or binding contain null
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
  const transientQueues = getItems(definitions, 'queues').filter(({durable}) => durable === false)
  if (transientQueues.length > 0 && (await deniesTransientQueues(client).catch(ignoreError(ToolError))))
    client.warn(`the import skips ${formatList(transientQueues.map(describeOwner), 5)}: ${transientQueueDenial}`)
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

/** Some RabbitMQ versions export `undefined` or `classic` for a field that was never set. */
const toMetadataText = (value: Json | undefined) => String(value ?? '').replace(/^(undefined|classic)$/, '')

/** No broker or proxy limits requests to fewer bytes. */
const alwaysAcceptedBytes = 1000

/**
 * Returns a PermissionCleanupError instead of throwing it, so that the rest of the import runs first. The request is padded to
 * the size of `mainImport`, so that a limit on the size, which the API does not reveal, stops the import before any change.
 */
async function importNewVhosts(client: HttpClient, items: JsonObject[], mainImport: JsonObject) {
  const names = items.map(({name}) => String(name))
  const missingBytes = measureJson(mainImport) - measureJson({vhosts: items, padding: ''})
  const body = {vhosts: items, ...(missingBytes > alwaysAcceptedBytes && {padding: ' '.repeat(missingBytes)})}
  try {
    // An import into 3.8.19 would lose the descriptions.
    if (!(await nodeSupports(client, 'vhostMetadataUpdate'))) await createSeparately(client, items)
    else await createVhosts(client, names, (outcomeIfLost) => client.post('/definitions', body, {outcomeIfLost}), false)
    return undefined
  } catch (error) {
    if (!(error instanceof PermissionCleanupError)) throw error
    const {name: caller} = await session.whoami(client)
    const permissions = getItems(mainImport, 'permissions')
    const isOverwritten = (name: string) => permissions.some(({user, vhost}) => user === caller && vhost === name)
    return error.vhosts.every(isOverwritten) ? undefined : error
  }
}

const measureJson = (value: JsonObject) => Buffer.byteLength(stringify(value))

/** Throws a PermissionCleanupError only after all the virtual hosts have been created. */
async function createSeparately(client: HttpClient, items: JsonObject[]): Promise<void> {
  const errors: PermissionCleanupError[] = []
  for (const item of items)
    await vhosts.create(client, String(item.name), toVhostMetadata(item), false).catch((error) => {
      if (!(error instanceof PermissionCleanupError)) throw error
      errors.push(error)
    })
  const failedVhosts = errors.flatMap((error) => error.vhosts)
  if (errors[0]) throw new PermissionCleanupError(failedVhosts, errors[0].cause as ToolError)
}

function toVhostMetadata(item: JsonObject) {
  const {description = '', tags = []} = Object.fromEntries(listFields(item))
  return {description: String(description), tags: session.parseTags(tags as string[] | string)}
}

/**
 * Whether importing the definitions is known to be a no-op, by comparison with `GET /api/definitions`.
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
      // The broker skips these. rabbitmqctl exports `amq.rabbitmq.log`, which the API does not.
      if (category === 'exchanges' && isObject(item) && String(item.name).startsWith('amq.')) return true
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

/** Includes the fields in `metadata`. Limits, which rabbitmqctl exports as a list of pairs, become an object. */
function listFields({metadata = {}, ...item}: JsonObject): [string, Json][] {
  const entries = [...Object.entries(item), ...Object.entries(isObject(metadata) ? metadata : {metadata})]
  const isPairs = (value: Json) => Array.isArray(value) && value.every(Array.isArray)
  return entries.map(([name, value]) => [
    name,
    name === 'limits' && isPairs(value) ? Object.fromEntries(value as [string, Json][]) : value,
  ])
}

/** Up to 4.0, rabbitmqctl exports an operator policy's definition as a list of pairs, which no version can import. */
function repairOperatorPolicy(parameter: JsonObject): JsonObject {
  const {component, value} = parameter
  if (component !== 'operator_policy' || !isObject(value) || !Array.isArray(value.definition)) return parameter
  return {...parameter, value: {...value, definition: Object.fromEntries(value.definition)}}
}

function toImportError(reason: string, hasNewVhosts: boolean): ToolError {
  const [, vhost] = /^no_such_vhost: (".*")$/s.exec(reason) ?? []
  if (vhost !== undefined) return new VhostNotFound(JSON.parse(vhost) as string)
  const isNothingImported = !hasNewVhosts && /parse_json/i.test(reason)
  const lines = [unquoteBinary(reason).trimEnd(), suggestComponentPlugin(reason), partialImportNotice]
  return rejectionError(isNothingImported ? reason : lines.filter(Boolean).join('\n'))
}

const partialImportNotice = 'Some of the definitions may have been imported.'

/** 4.0.5 prints some reasons as Erlang terms, such as `<<"Validation failed\n">>`. */
function unquoteBinary(reason: string): string {
  const [, quoted] = /^<<(".*")>>$/s.exec(reason) ?? []
  try {
    return quoted ? (JSON.parse(quoted) as string) : reason
  } catch {
    return reason
  }
}
