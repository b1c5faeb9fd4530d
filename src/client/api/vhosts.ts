import {HttpError, InvalidName, MissingFromApi, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {VhostNotFound} from './broker_errors.js'
import {readModifyWrite} from './read_modify_write.js'
import * as session from './session.js'
import {noStatistics} from './statistics.js'
import {expectUnchanged} from './tags.js'
import * as releases from './versions.js'

export interface Vhost {
  name: string
  description?: string
  /** A list, or an empty text if the virtual host was created without tags. */
  tags?: string[] | string
  /** 3.10 returns the text `undefined` if there is none. */
  default_queue_type?: string
  protected_from_deletion?: boolean
  tracing: boolean
  cluster_state?: Record<string, string>
  metadata?: Metadata
}

/** Contains only what was ever set. Other members depend on the release. */
interface Metadata {
  description?: string
  tags?: string[]
  /** 4.0 returns the text `undefined` if there is none. */
  default_queue_type?: string
}

export const list = (client: HttpClient, members: string[]) =>
  client.list<Vhost>('/vhosts', {columns: members.join(','), ...noStatistics}, {name: 'string'})

/** Lists the virtual hosts that are not running on a node. */
export async function listDownOn(client: HttpClient, node: string): Promise<string[]> {
  const all = await list(client, ['name', 'cluster_state'])
  return all.filter(({cluster_state}) => cluster_state?.[node] !== 'running').map(({name}) => name)
}

/**
 * Whether a virtual host exists, as far as the user can see. Users with only the management tag may list virtual hosts,
 * but a request for a single one answers 401 (3.10.8 to 4.3.6).
 */
export async function exists(client: HttpClient, name: string): Promise<boolean> {
  try {
    await client.get(path`/vhosts/${name}`, noStatistics)
    return true
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    // A virtual host whose name cannot be part of a path may still exist.
    if (!(error instanceof InvalidName) && !isForAdministrators(error)) throw error
    return isListed(client, name)
  }
}

const isForAdministrators = (error: unknown) => HttpError.is(error, 401) && error.reason.startsWith('Not administrator')

const isListed = async (client: HttpClient, name: string) =>
  (await list(client, ['name'])).some((vhost) => vhost.name === name)

/**
 * Creates a virtual host, unless it exists. It uses `POST /api/definitions`, which the broker finishes even if the client
 * is killed. A PUT would stop halfway: the virtual host would not run, and never get its built-in exchanges (3.10.8 to
 * 4.3.6).
 *
 * @throws ToolError (65) if the API would alter a tag or the broker refuses; CreatorPermissionsLeft (3)
 */
export async function create(client: HttpClient, name: string, metadata: Metadata): Promise<void> {
  const vhost = path`/vhosts/${name}`
  if (await exists(client, name)) return
  const {description = '', tags = [], default_queue_type: type} = metadata
  await expectUnchanged(client, 'vhost', tags)
  // 4.2.5 stores tags inside `metadata` unparsed, and all versions read the queue type only from there.
  const definition = {name, description, tags, metadata: {default_queue_type: type}}
  // Most commands load this module, and few need the parser for Erlang terms.
  const {withoutCreatorPermissions} = await import('./creator_permissions.js')
  await withoutCreatorPermissions(client, [name], async (ifLost) => {
    const refusal = await client.post('/definitions', {vhosts: [definition]}, {ifLost}).then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof HttpError) return error
        throw error
      },
    )
    // A failed check is no reason to report the creation as failed.
    const isCreated = client.isRehearsal || (await exists(client, name).catch(() => !refusal))
    if (isCreated && refusal) throw refusal
    // At `vhost_max`, the import of 3.13.7 responds with 204 and that of 4.2.5 with an Erlang term. A PUT gets the reason.
    if (!isCreated)
      await client.put(vhost, {description, tags, default_queue_type: type, defaultqueuetype: type}, {ifLost})
  })
}

export interface VhostChange extends Metadata {
  /** Applies only to the node that answers, until it stops. */
  tracing?: boolean
}

/**
 * Changes part of a virtual host. The API's PUT would erase a missing description and missing tags and, on 4.3.6, reset
 * the default queue type to classic, so all of them are sent back.
 *
 * @throws VhostNotFound; ToolError (65) if the API would alter a tag, (69) if the release cannot change the default
 * queue type or the API does not return the metadata
 */
export async function update(client: HttpClient, name: string, change: VhostChange): Promise<void> {
  const vhost = path`/vhosts/${name}`
  await expectUnchanged(client, 'vhost', change.tags ?? [])
  if (change.default_queue_type !== undefined && !(await releases.isSince(client, '3.11.17'))) {
    throw await releases.missingFeature(client, 'a default queue type that can be changed', '3.11.17')
  }
  const status = await readModifyWrite(client, vhost, async () => {
    const whole = {...(await getMetadata(client, name)), ...change}
    await expectUnchanged(client, 'vhost', whole.tags)
    return whole
  })
  if (status === 201) {
    throw new ToolError(
      `somebody else deleted virtual host '${name}' at the same time: it exists again, but it is empty.`,
      'software',
    )
  }
}

/** Reads what a PUT has to send back. Before 3.8, virtual hosts have no metadata. */
async function getMetadata(client: HttpClient, name: string) {
  const {metadata, ...beside} = await get(client, name, ['metadata', 'description', 'tags'])
  if (
    !metadata &&
    (beside.description === undefined || beside.tags === undefined) &&
    (await releases.isSince(client, '3.8'))
  )
    throw new MissingFromApi(`the management API does not return the metadata of virtual host '${name}'`)
  const {description = '', tags = [], default_queue_type: type}: Omit<Vhost, 'name' | 'tracing'> = metadata ?? beside
  return {description, tags: session.parseTags(tags), ...(type && type !== 'undefined' && {default_queue_type: type})}
}

/**
 * Changes metadata and deletion protection. The protection has an endpoint of its own and goes first, because some
 * releases do not have it.
 *
 * @throws as `update` and `protect` do; ToolError (3) if only the protection was changed
 */
export async function updateMetadata(
  client: HttpClient,
  name: string,
  change: VhostChange,
  isProtected?: boolean,
): Promise<void> {
  if (isProtected !== undefined) await protect(client, name, isProtected)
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

/** @throws VhostNotFound; ToolError (69) if the release does not support it */
export async function protect(client: HttpClient, name: string, isProtected: boolean): Promise<void> {
  const protection = path`/vhosts/${name}/deletion/protection`
  try {
    await (isProtected ? client.post(protection, {}, {ifLost: 'undone'}) : client.delete(protection))
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, name)
    if (HttpError.is(error, 405))
      throw await releases.missingFeature(client, 'deletion protection of virtual hosts', '4.0.6')
    throw error
  }
}

/**
 * Starts a virtual host that failed on a node.
 *
 * @returns false if it was already running
 * @throws VhostNotFound; HttpError (400) whose reason says why it does not start
 */
export async function start(client: HttpClient, name: string, node: string): Promise<boolean> {
  const {cluster_state: states} = await get(client, name, ['cluster_state'])
  if (states?.[node] === 'running') return false
  await client.post(path`/vhosts/${name}/start/${node}`, {})
  return true
}

async function get(client: HttpClient, name: string, members: string[]): Promise<Vhost> {
  try {
    return await client.get<Vhost>(path`/vhosts/${name}`, {columns: members.join(','), ...noStatistics})
  } catch (error) {
    throw HttpError.is(error, 404) ? await explainNotFound(client, name) : error
  }
}

/** @throws VhostNotFound; ToolError if it is protected from deletion (from 4.0.6 on) */
export async function remove(client: HttpClient, name: string): Promise<void> {
  try {
    await client.delete(path`/vhosts/${name}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, name)
    if (HttpError.is(error, 412)) throw new ToolError(error.reason, 'dataError', {layout: 'block'})
    throw error
  }
}

/**
 * Returns the items of a virtual host. If its name cannot be part of a path, selects them from the items of all virtual
 * hosts.
 *
 * @param fetch requests the items at a path, with additional members
 * @throws VhostNotFound; ToolError (77) if the virtual host may exist but is hidden from the user
 */
export async function listContents<T>(
  client: HttpClient,
  name: string,
  resource: string,
  fetch: (path: string, ...members: string[]) => Promise<T[]>,
  vhostOf = (item: T) => (item as {vhost?: string}).vhost,
): Promise<T[]> {
  try {
    return await fetch(path`/${resource}/${name}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, name)
    if (!(error instanceof InvalidName)) throw error
    const own = (await fetch(`/${resource}`, 'vhost')).filter((item) => vhostOf(item) === name)
    if (own.length === 0 && !(await exists(client, name))) throw await explainNotFound(client, name)
    return own
  }
}

/** Like `listContents`, but returns no items for an unknown virtual host, as the original does. */
export async function listContentsIfAny<T>(...args: Parameters<typeof listContents<T>>): Promise<T[]> {
  try {
    return await listContents(...args)
  } catch (error) {
    if (error instanceof VhostNotFound) return []
    throw error
  }
}

/** Adds a similar name, if there is one, to an error that says that a virtual host does not exist. */
export async function withSimilarName(client: HttpClient, name: string, error: ToolError): Promise<ToolError> {
  const {suggestion} = await import('../../lib/suggestion.js')
  const all = await list(client, ['name']).catch(() => [])
  const near = suggestion(
    name,
    all.map((vhost) => vhost.name),
  )
  if (near === undefined) return error
  const {message, exit, layout} = error
  return new ToolError(`${message}\nDid you mean '${near}'?`, exit, {cause: error, layout})
}

/**
 * Finds out what a 404 means. The API also answers 404 if the user has no access (4.3.6), so only some users can be
 * told for certain that a virtual host does not exist.
 */
export async function explainNotFound(client: HttpClient, name: string): Promise<ToolError> {
  const user = await session.whoami(client)
  if (session.isAdministrator(user)) return new VhostNotFound(name)
  if (session.seesAll(user)) {
    if (!(await isListed(client, name))) return new VhostNotFound(name)
    return new ToolError(`user '${user.name}' has no access to virtual host '${name}'.`, 'noPermission')
  }
  return new ToolError(
    `virtual host '${name}' does not exist, or user '${user.name}' has no access to it.`,
    'noPermission',
  )
}
