import {isDeepStrictEqual} from 'node:util'
import {clock} from '../../lib/clock.js'
import {
  HttpError,
  InvalidName,
  ignoreError,
  MissingFromApi,
  onStatus,
  ToolError,
  translateStatus,
  UnsupportedFeature,
} from '../../lib/errors.js'
import {findClosestMatch} from '../../lib/suggestion.js'
import {listVhostFeatures} from '../../model/required_features.js'
import {emptyIfUnsupported, VhostNotFound} from '../broker_errors.js'
import type {HttpClient} from '../http/client.js'
import {AlreadyApplied} from '../http/guards.js'
import {path} from '../http/path.js'
import {repeatAfterDelay} from '../http/revalidation.js'
import {withoutCreatorPermissions} from './permissions/creators.js'
import {readModifyWrite} from './read_modify_write.js'
import * as session from './session/index.js'
import {noStatistics} from './statistics.js'
import {assertStorableTags} from './tags.js'
import {assertSupported, nodeSupports} from './versions.js'

export type Vhost = {
  name: string
  description?: string
  /** The tags of the virtual host: an array, or an empty string if it was created without tags. */
  tags?: string[] | string
  /** The queue type for declarations without `x-queue-type`. 3.10 returns the string `undefined` if no default is set. */
  default_queue_type?: string
  protected_from_deletion?: boolean
  tracing: boolean
  cluster_state?: Record<string, string>
  metadata?: VhostMetadata
}

/**
 * The metadata of a virtual host. Fields that were never set are absent. Some RabbitMQ versions return more fields than are
 * declared here.
 */
type VhostMetadata = {
  description?: string
  tags?: string[]
  /** The queue type for declarations without `x-queue-type`. 4.0 returns the string `undefined` if no default is set. */
  default_queue_type?: string
}

/**
 * Lists the virtual hosts visible to the user, without statistics: `GET /api/vhosts`.
 *
 * @param fields the response fields to request, in addition to `name`
 */
export function list(client: HttpClient, fields: string[]): Promise<Vhost[]> {
  const columns = [...new Set([...fields, 'name'])].join(',')
  return client.list<Vhost>('/vhosts', {columns, ...noStatistics}, {name: 'string'}, isDeleted)
}

/** Lists the names of the virtual hosts visible to the user: `GET /api/vhosts`. */
export const listNames = async (client: HttpClient) => (await list(client, ['name'])).map(({name}) => name)

/**
 * Whether an item of `GET /api/vhosts` was deleted during the request. Such a virtual host is still listed, but without
 * any fields (3.10.8) or with only the node's default queue type (4.2.5).
 */
function isDeleted(item: unknown): boolean {
  if (Array.isArray(item)) return item.length === 0
  const fields = Object.keys(item ?? {})
  return fields.sort().join() === 'default_queue_type,metadata'
}

/**
 * Lists the names of the virtual hosts that are not running on the given node: `GET /api/vhosts`. Empty before 3.7,
 * where the API does not report their states.
 */
export async function listDownOn(client: HttpClient, node: string): Promise<string[]> {
  const vhosts = await list(client, ['name', 'cluster_state'])
  const names = vhosts.filter(({cluster_state}) => cluster_state?.[node] !== 'running').map(({name}) => name)
  return names.length === 0 || (await nodeSupports(client, 'vhostStates')) ? names : []
}

/**
 * Whether a virtual host exists and is visible to the user: `GET /api/vhosts/{name}`. Falls back to `GET /api/vhosts`,
 * because users with only the management tag may list virtual hosts but get 401 for a single one (3.10.8 to 4.3.6).
 */
export async function exists(client: HttpClient, name: string): Promise<boolean> {
  try {
    await client.get(path`/vhosts/${name}`, noStatistics)
    return true
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    // A virtual host whose name is not a valid path segment may still exist.
    if (!(error instanceof InvalidName) && !isAdministratorRequired(error)) throw error
    return isListed(client, name)
  }
}

/**
 * Checks that a virtual host exists, with the requests of `exists`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function assertExists(client: HttpClient, name: string): Promise<void> {
  if (!(await exists(client, name))) throw await explainNotFound(client, name)
}

const isAdministratorRequired = (error: unknown) =>
  HttpError.is(error, 401) && error.reason.startsWith('Not administrator')

const isListed = async (client: HttpClient, name: string) => (await listNames(client)).includes(name)

/**
 * Creates a virtual host, unless it exists: `POST /api/definitions`, which the broker completes even if the client is
 * killed. An interrupted `PUT /api/vhosts/{name}` would leave a virtual host that is not running and never gets its
 * built-in exchanges (3.10.8 to 4.3.6). The PUT is used only if the import does not create the virtual host, or on
 * versions such as 3.8.19, whose import would lose the description.
 *
 * @throws ToolError (65) if the API would trim or corrupt a tag or the broker rejects the virtual host, (64) if the
 *   limit `vhost_max` has been reached
 * @throws UnsupportedFeature (69) for metadata that the RabbitMQ version would ignore
 * @throws PermissionCleanupError (3) if the full permissions that the API grants the creator could not be reset
 */
export async function create(client: HttpClient, name: string, metadata: VhostMetadata): Promise<void> {
  const vhostPath = path`/vhosts/${name}`
  // The later steps find these responses in the cache, or repeat a request that has failed.
  const prefetched = Promise.allSettled([session.whoami(client), client.getServingNode()])
  const checkedAt = clock.now()
  if (await exists(client, name).finally(() => prefetched)) return
  const {description = '', tags = [], default_queue_type: type} = metadata
  await assertStorableTags(client, 'vhost', tags)
  await assertSupported(client, listVhostFeatures(metadata, 'create'))
  // 4.2.5 stores tags inside `metadata` unparsed, and all versions read the queue type only from there.
  const definition = {name, description, tags, metadata: {default_queue_type: type}}
  const body = {description, tags, default_queue_type: type, defaultqueuetype: type}
  // An import into 3.8.19 would set the description to `undefined`.
  const isImportable = await nodeSupports(client, 'vhostMetadataUpdate')
  // Both requests would overwrite the metadata of a virtual host that another client has created.
  const assertAbsent = async () => {
    if (await exists(client, name)) throw new AlreadyApplied()
  }
  const guarded = client.withGuard(repeatAfterDelay(client, assertAbsent, checkedAt))
  await withoutCreatorPermissions(client, [name], async (outcomeIfLost) => {
    if (!isImportable) return guarded.put(vhostPath, body, {outcomeIfLost})
    const importError = await guarded.post('/definitions', {vhosts: [definition]}, {outcomeIfLost}).then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof HttpError) return error
        throw error
      },
    )
    // A failed verification does not mean that the creation failed.
    const isCreated = await exists(client, name).catch(() => !importError)
    if (isCreated && importError) throw importError
    // At `vhost_max`, the import of 3.13.7 responds with 204 and that of 4.2.5 with an Erlang term. A PUT gets the reason.
    return isCreated || client.put(vhostPath, body, {outcomeIfLost}).catch(explainVhostLimit)
  }).catch(ignoreError(AlreadyApplied))
}

function explainVhostLimit(error: unknown): never {
  if (HttpError.is(error, 400) && /vhost limit of \d+ is reached/.test(error.reason))
    throw ToolError.block(error.reason, 'usage')
  throw error
}

export interface VhostChange extends VhostMetadata {
  /** Whether messages are traced. The setting applies only to the serving node, until it stops. */
  tracing?: boolean
}

/**
 * Updates some properties of a virtual host: `GET`, then `PUT /api/vhosts/{name}`. The PUT would erase an omitted
 * description and tags and, on 4.3.6, reset the default queue type to classic, so all of them are sent back.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (65) if the API would trim or corrupt a tag, (69) if the RabbitMQ version cannot change the default
 *   queue type or the API does not return the metadata, (70) if the virtual host was deleted concurrently
 */
export async function update(client: HttpClient, name: string, change: VhostChange): Promise<void> {
  const vhostPath = path`/vhosts/${name}`
  await assertStorableTags(client, 'vhost', change.tags ?? [])
  await assertSupported(client, listVhostFeatures(change, 'update'))
  const status = await readModifyWrite(client, vhostPath, async () => {
    const current = await getMetadata(client, name)
    const body = {...current, ...change}
    // After any PUT without a type, 3.13.7 reports `undefined`. Sending `classic` would change the arguments of new queues.
    if (!body.default_queue_type && isDeepStrictEqual(body, current)) return undefined
    await assertStorableTags(client, 'vhost', body.tags)
    return body
  })
  if (status === 201) {
    throw new ToolError(
      `another client deleted virtual host '${name}' at the same time: it exists again, but it is empty.`,
      'software',
    )
  }
}

/**
 * Fetches the description, tags and default queue type of a virtual host, so that an update can include them:
 * `PUT /api/vhosts/{name}` would reset omitted ones. Before 3.8, virtual hosts have no metadata.
 */
async function getMetadata(client: HttpClient, name: string) {
  const {metadata, ...topLevelFields} = await get(client, name, ['metadata', 'description', 'tags'])
  const isIncomplete = topLevelFields.description === undefined || topLevelFields.tags === undefined
  if (!metadata && isIncomplete && (await nodeSupports(client, 'vhostMetadata')))
    throw new MissingFromApi(`the management API does not return the metadata of virtual host '${name}'`)
  const {description = '', tags = [], default_queue_type: type} = metadata ?? topLevelFields
  return {description, tags: session.parseTags(tags), ...(type && type !== 'undefined' && {default_queue_type: type})}
}

/**
 * Updates deletion protection (`POST` or `DELETE /api/vhosts/{name}/deletion/protection`) and then metadata
 * (`PUT /api/vhosts/{name}`).
 *
 * @throws ToolError (3) if the protection was changed but the metadata update then failed; otherwise the errors of
 *   `update` and `setDeletionProtection`
 */
export async function updateMetadata(
  client: HttpClient,
  name: string,
  change: VhostChange,
  isProtected?: boolean,
): Promise<void> {
  await assertSupported(client, listVhostFeatures(change, 'update'))
  if (isProtected !== undefined) await setDeletionProtection(client, name, isProtected)
  if (Object.keys(change).length === 0) return
  try {
    await update(client, name, change)
  } catch (cause) {
    if (isProtected === undefined || !(cause instanceof ToolError)) throw cause
    throw new ToolError(
      `virtual host '${name}' is ${isProtected ? 'protected' : 'no longer protected'} from deletion, but the rest was not changed: ${cause.message}`,
      'partial',
      {cause},
    )
  }
}

/**
 * Enables or disables deletion protection: `POST` or `DELETE /api/vhosts/{name}/deletion/protection` (since 4.0.6).
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (69) on earlier versions
 */
export async function setDeletionProtection(client: HttpClient, name: string, isProtected: boolean): Promise<void> {
  const protectionPath = path`/vhosts/${name}/deletion/protection`
  await assertSupported(client, ['deletionProtection'])
  const request = isProtected
    ? client.post(protectionPath, {}, {outcomeIfLost: 'undone'})
    : client.delete(protectionPath)
  await request.catch(translateStatus({404: () => explainNotFound(client, name)}))
}

/**
 * Starts a virtual host that has failed on a node: `POST /api/vhosts/{name}/start/{node}`.
 *
 * @returns false if it was already running
 * @throws VhostNotFound (65)
 * @throws HttpError with status 400 and the broker's reason, if the virtual host does not start
 */
export async function start(client: HttpClient, name: string, node: string): Promise<boolean> {
  const {cluster_state: states} = await get(client, name, ['cluster_state'])
  if (states?.[node] === 'running') return false
  await client.post(path`/vhosts/${name}/start/${node}`, {})
  return true
}

async function get(client: HttpClient, name: string, fields: string[]): Promise<Vhost> {
  return client
    .get<Vhost>(path`/vhosts/${name}`, {columns: fields.join(','), ...noStatistics})
    .catch(translateStatus({404: () => explainNotFound(client, name)}))
}

/**
 * Deletes a virtual host: `DELETE /api/vhosts/{name}`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (65) if it is protected from deletion (from 4.0.6 on)
 */
export async function remove(client: HttpClient, name: string): Promise<void> {
  const protectedError = ({reason}: HttpError) => ToolError.block(reason, 'dataError')
  await client
    .delete(path`/vhosts/${name}`)
    .catch(translateStatus({404: () => explainNotFound(client, name), 412: protectedError}))
}

/**
 * Lists the objects of one type, such as `queues`, in a virtual host: `GET /api/{resource}/{vhost}`. If the virtual
 * host's name is not a valid path segment, such as `..`, filters the objects from `GET /api/{resource}`. Returns an
 * empty array if the RabbitMQ version lacks this type of object.
 *
 * @param name the virtual host, or `undefined` for all that the user can access; each item then has a `vhost` field
 * @param fetchItems sends the GET for a path. Its further arguments, such as `vhost`, are fields that it must request
 *   too.
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listContents<T>(
  client: HttpClient,
  name: string | undefined,
  resource: string,
  fetchItems: (path: string, ...fields: string[]) => Promise<T[]>,
  vhostOf = (item: T) => (item as {vhost?: string}).vhost,
): Promise<T[]> {
  if (name === undefined) {
    const items = await emptyIfUnsupported(fetchItems(`/${resource}`, 'vhost'))
    return items.map((item) => ({...item, vhost: vhostOf(item)}))
  }
  try {
    return await fetchItems(path`/${resource}/${name}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, name)
    if (!(error instanceof InvalidName || error instanceof UnsupportedFeature)) throw error
    const allItems = error instanceof InvalidName ? await emptyIfUnsupported(fetchItems(`/${resource}`, 'vhost')) : []
    const items = allItems.filter((item) => vhostOf(item) === name)
    if (items.length === 0) await assertExists(client, name)
    return items
  }
}

/**
 * Lists the objects of one type, such as `queues`, in a virtual host: `GET /api/{resource}/{vhost}`. Returns an empty
 * array for a virtual host that is known not to exist, as rabbitmqctl does.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listContentsOrEmpty<T>(...args: Parameters<typeof listContents<T>>): Promise<T[]> {
  return (await listContents(...args).catch(ignoreError(VhostNotFound))) ?? []
}

/**
 * Appends a "Did you mean" suggestion to the error for an unknown virtual host, if `GET /api/vhosts` has a similar
 * name.
 */
export async function withNameSuggestion(client: HttpClient, name: string, error: ToolError): Promise<ToolError> {
  const similarName = findClosestMatch(name, await listNames(client).catch(() => []))
  if (similarName === undefined) return error
  const {message, exit, layout} = error
  return new ToolError(message, exit, {cause: error, layout, notes: [`Did you mean '${similarName}'?`]})
}

/**
 * Whether a virtual host is missing or hidden from the user, as shown by a 404 for its default exchange:
 * `GET /api/exchanges/{vhost}/amq.default`. `explainNotFound` distinguishes the two cases. The result is false if the broker
 * refuses access with 401 instead.
 */
export const isHiddenOrMissing = (client: HttpClient, name: string): Promise<boolean> =>
  client.get(path`/exchanges/${name}/amq.default`, {...noStatistics, columns: 'name'}).then(
    () => false,
    onStatus([401, 404], ({status}) => status === 404),
  )

/**
 * Checks that the user can see the contents of a virtual host, so that an empty list or a 404 proves that objects are
 * absent, not merely hidden: `GET /api/exchanges/{vhost}/amq.default`. Does not throw for a virtual host that is known
 * not to exist, or whose name is not a valid path segment.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function assertNotHidden(client: HttpClient, name: string): Promise<void> {
  try {
    await client.get(path`/exchanges/${name}/amq.default`, {...noStatistics, columns: 'name'})
  } catch (error) {
    if (error instanceof InvalidName) return
    if (!HttpError.is(error, 401, 404)) throw error
    const cause = await explainNotFound(client, name)
    if (!(cause instanceof VhostNotFound)) throw cause
  }
}

/** Creates the error (77) for a virtual host that exists, but in which the user has no permissions. */
export const noAccessError = (username: string, name: string) =>
  denyAccess(name, `user '${username}' has no access to virtual host '${name}'.`)

const denyAccess = (name: string, message: string) =>
  Object.assign(new ToolError(message, 'noPermission', {denial: 'permission'}), {deniesDefaultVhost: name === '/'})

/**
 * Determines whether a 404 means that a virtual host is missing, or that the user has no access to it (4.3.6). Only
 * administrators and monitoring users can tell the difference. Requests `GET /api/whoami` and, for a monitoring user,
 * `GET /api/vhosts`.
 *
 * @returns VhostNotFound (65), or ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function explainNotFound(client: HttpClient, name: string): Promise<ToolError> {
  const user = await session.whoami(client)
  if (session.isAdministrator(user)) return new VhostNotFound(name)
  if (session.canMonitor(user)) {
    if (!(await isListed(client, name))) return new VhostNotFound(name)
    return noAccessError(user.name, name)
  }
  return denyAccess(name, `virtual host '${name}' does not exist, or user '${user.name}' has no access to it.`)
}

/** Returns the path that lists a resource in one virtual host, or in all. */
export const toListPath = (resource: string, vhost?: string) =>
  vhost === undefined ? `/${resource}` : path`/${resource}/${vhost}`

export type VhostResource = 'queues' | 'exchanges' | 'bindings' | 'consumers' | 'policies' | 'operator-policies'

/**
 * Lists the objects of one type, such as `queues`, in one virtual host, or in all that the user can see:
 * `GET /api/{resource}[/{vhost}]`.
 */
export const listVisible = <T>(client: HttpClient, resource: VhostResource, vhost?: string, query = {}) =>
  client.list<T>(toListPath(resource, vhost), query)
