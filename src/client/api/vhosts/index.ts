import {isDeepStrictEqual} from 'node:util'
import {clock} from '../../../lib/clock.ts'
import {HttpError, ignoreError, ignoreStatus, MissingFromApi, ToolError, translateStatus} from '../../../lib/errors.ts'
import {listVhostFeatures} from '../../../model/required_features.ts'
import type {HttpClient} from '../../http/client.ts'
import {AlreadyApplied} from '../../http/guards.ts'
import {path} from '../../http/path.ts'
import {repeatAfterDelay} from '../../http/revalidation.ts'
import type {ChangeOutcome} from '../../http/unknown_outcomes.ts'
import {createVhosts} from '../permissions/creators.ts'
import {listReplaced, readModifyWrite} from '../read_modify_write.ts'
import * as session from '../session/index.ts'
import {noStatistics} from '../statistics.ts'
import {assertStorableTags} from '../tags.ts'
import {assertSupported, nodeSupports} from '../versions.ts'
import {exists, explainNotFound} from './access.ts'
import type {Vhost, VhostMetadata} from './listing.ts'

export {assertExists, exists, explainNotFound} from './access.ts'
export {list, listDownOn, listNames, type Vhost} from './listing.ts'

/**
 * Creates a virtual host, unless it exists: `POST /api/definitions`, which the broker completes even if the client is
 * killed. An interrupted `PUT /api/vhosts/{name}` would leave a virtual host that is not running and never gets its
 * built-in exchanges (3.10.8 to 4.3.6). The PUT is used only if the import does not create the virtual host, or on
 * versions such as 3.8.19, whose import would lose the description.
 *
 * @param keepsGrant whether the creator keeps the permissions that the API grants; default: `keep_creator_permissions`
 * @throws ToolError (65) if the API would trim or corrupt a tag or the broker rejects the virtual host, (64) if the
 *   limit `vhost_max` has been reached
 * @throws UnsupportedFeature (69) for metadata that the RabbitMQ version would ignore
 * @throws PermissionCleanupError (3) if the full permissions that the API grants the creator could not be reset
 */
export async function create(
  client: HttpClient,
  name: string,
  metadata: VhostMetadata,
  keepsGrant?: boolean,
): Promise<void> {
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
  // An import cannot be conditional, and would overwrite the metadata of a virtual host that another client has created.
  const assertAbsent = async () => {
    if (await exists(client, name)) throw new AlreadyApplied()
  }
  const guarded = client.withGuard(repeatAfterDelay(client, assertAbsent, checkedAt))
  const send = async (outcomeIfLost: () => Promise<ChangeOutcome>) => {
    const put = (sender: HttpClient) =>
      sender.put(vhostPath, body, {headers: {'if-none-match': '*'}, outcomeIfLost}).catch(ignoreStatus(412))
    if (!isImportable) return put(guarded)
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
    return isCreated || put(client).catch(explainVhostLimit)
  }
  await createVhosts(client, [name], send, keepsGrant).catch(ignoreError(AlreadyApplied))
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
 *   queue type or the API does not return the metadata
 */
export async function update(client: HttpClient, name: string, change: VhostChange): Promise<void> {
  const vhostPath = path`/vhosts/${name}`
  await assertStorableTags(client, 'vhost', change.tags ?? [])
  await assertSupported(client, listVhostFeatures(change, 'update'))
  await readModifyWrite(client, vhostPath, async () => {
    const current = await getMetadata(client, name)
    const body = {...current, ...change}
    // After any PUT without a type, 3.13.7 reports `undefined`. Sending `classic` would change the arguments of new queues.
    const replaced = listReplaced({default_queue_type: 'undefined', ...current}, {...change})
    // A type that is asked for is sent, because 4.2.5 reports the default of the node as if it were stored.
    if (!change.default_queue_type && isDeepStrictEqual(body, current)) return {body: undefined, replaced}
    await assertStorableTags(client, 'vhost', body.tags)
    return {body, replaced}
  }).catch(translateStatus({412: () => explainNotFound(client, name)}))
}

/** Before 3.8, virtual hosts have no metadata. */
async function getMetadata(client: HttpClient, name: string) {
  const {metadata, ...topLevelFields} = await get(client, name, ['metadata', 'description', 'tags'])
  const isIncomplete = topLevelFields.description === undefined || topLevelFields.tags === undefined
  if (!metadata && isIncomplete && (await nodeSupports(client, 'vhostMetadata')))
    throw new MissingFromApi(`the management API does not return the metadata of virtual host '${name}'`)
  const {description = '', tags = [], default_queue_type: type} = metadata ?? topLevelFields
  return {description, tags: session.parseTags(tags), ...(type && type !== 'undefined' && {default_queue_type: type})}
}

/**
 * Calls `setDeletionProtection` and then `update` (`PUT /api/vhosts/{name}`), and throws their errors.
 *
 * @throws ToolError (3) if the protection was changed but the metadata update then failed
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
