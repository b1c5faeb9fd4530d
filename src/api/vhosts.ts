import {HttpError, InvalidName, ToolError} from '../errors.js'
import {type Http, path} from '../http/client.js'
import {VhostNotFound} from './broker_errors.js'
import * as releases from './releases.js'
import * as session from './session.js'
import {noStatistics} from './statistics.js'
import {expectUnchanged} from './tags.js'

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

export interface VhostMetadata {
  description: string
  /** Comma-separated. */
  tags: string
  default_queue_type?: string
}

export const list = (http: Http, members: string[]) =>
  http.list<Vhost>('/vhosts', {columns: members.join(','), ...noStatistics}, {name: 'string'})

/** Lists the virtual hosts that are not running on a node. */
export async function listDownOn(http: Http, node: string): Promise<string[]> {
  const all = await list(http, ['name', 'cluster_state'])
  return all.filter(({cluster_state}) => cluster_state?.[node] !== 'running').map(({name}) => name)
}

/**
 * Whether a virtual host exists, as far as the user can see. Users with only the management tag may list virtual hosts,
 * but a request for a single one answers 401 (3.10.8 to 4.3.6).
 */
export async function exists(http: Http, name: string): Promise<boolean> {
  try {
    await http.get(path`/vhosts/${name}`, noStatistics)
    return true
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    // A virtual host whose name cannot be part of a path may still exist.
    if (!(error instanceof InvalidName) && !isForAdministrators(error)) throw error
    return isListed(http, name)
  }
}

const isForAdministrators = (error: unknown) => HttpError.is(error, 401) && error.reason.startsWith('Not administrator')

const isListed = async (http: Http, name: string) => (await list(http, ['name'])).some((vhost) => vhost.name === name)

/**
 * Creates a virtual host, unless it exists. The API gives the caller all permissions in it and the original gives none,
 * so they are removed again.
 */
export async function create(http: Http, name: string, metadata: VhostMetadata): Promise<void> {
  const vhost = path`/vhosts/${name}`
  if (await exists(http, name)) return
  const {default_queue_type: type, tags} = metadata
  await expectUnchanged(http, 'vhost', session.parseTags(tags))
  // 3.10.8 expects another name for this member and would ignore the usual one.
  const body = {...metadata, ...(type && {defaultqueuetype: type})}
  const status = await http.put(vhost, body, {ifLost: async () => ((await exists(http, name)) ? 'done' : 'undone')})
  if (status === 201) await removeOwnPermissions(http, name)
}

/**
 * Like `create`, but by an import, which the broker finishes even if this program is killed. It would stop a PUT in the middle: the
 * virtual host would not run, and lack its built-in exchanges for good (3.10.8 and 4.3.6).
 */
export async function createWhole(http: Http, name: string, metadata: Metadata): Promise<void> {
  // No request could reach a virtual host with a name such as `..`, so this throws.
  path`/${name}`
  if (await exists(http, name)) return
  await expectUnchanged(http, 'vhost', metadata.tags ?? [])
  await http.post('/definitions', {vhosts: [{name, metadata}]}, {ifLost: 'undone'})
  await removeOwnPermissions(http, name)
}

/** Removes the permissions that the user was given for creating the virtual host. */
export async function removeOwnPermissions(http: Http, vhost: string): Promise<void> {
  try {
    const {name: caller} = await session.whoami(http)
    await http.delete(path`/permissions/${vhost}/${caller}`)
  } catch (cause) {
    if (HttpError.is(cause, 404)) return
    const {message, exit} = cause as ToolError
    throw new ToolError(
      `virtual host '${vhost}' was created, but the permissions that its creator was given could not be removed: ${message}`,
      exit ?? 'software',
      {cause},
    )
  }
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
 * queue type
 */
export async function update(http: Http, name: string, change: VhostChange): Promise<void> {
  const vhost = path`/vhosts/${name}`
  const {metadata, description, tags} = await get(http, name, ['metadata', 'description', 'tags'])
  const {
    description: was,
    tags: had = [],
    default_queue_type: type,
  } = metadata ?? {description, tags: session.parseTags(tags ?? [])}
  const whole = {
    description: was ?? '',
    tags: had,
    ...(type && type !== 'undefined' && {default_queue_type: type}),
    ...change,
  }
  await expectUnchanged(http, 'vhost', whole.tags)
  if (change.default_queue_type !== undefined && !(await releases.isSince(http, '3.11.17'))) {
    throw await releases.missingFeature(http, 'a default queue type that can be changed', '3.11.17')
  }
  if ((await http.put(vhost, whole)) === 201) {
    throw new ToolError(
      `somebody else deleted virtual host '${name}' at the same time: it exists again, but it is empty.`,
      'software',
    )
  }
}

/**
 * Changes metadata and deletion protection. The protection has an endpoint of its own and goes first, because some
 * releases do not have it.
 *
 * @throws as `update` and `protect` do; ToolError (3) if only the protection was changed
 */
export async function updateMetadata(
  http: Http,
  name: string,
  change: VhostChange,
  isProtected?: boolean,
): Promise<void> {
  if (isProtected !== undefined) await protect(http, name, isProtected)
  if (Object.keys(change).length === 0) return
  try {
    await update(http, name, change)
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
export async function protect(http: Http, name: string, isProtected: boolean): Promise<void> {
  const protection = path`/vhosts/${name}/deletion/protection`
  try {
    await (isProtected ? http.post(protection, {}, {ifLost: 'undone'}) : http.delete(protection))
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(http, name)
    if (HttpError.is(error, 405))
      throw await releases.missingFeature(http, 'deletion protection of virtual hosts', '4.0.6')
    throw error
  }
}

/**
 * Starts a virtual host that failed on a node.
 *
 * @returns false if it was already running
 * @throws VhostNotFound; HttpError (400) whose reason says why it does not start
 */
export async function start(http: Http, name: string, node: string): Promise<boolean> {
  const {cluster_state: states} = await get(http, name, ['cluster_state'])
  if (states?.[node] === 'running') return false
  await http.post(path`/vhosts/${name}/start/${node}`, {})
  return true
}

async function get(http: Http, name: string, members: string[]): Promise<Vhost> {
  try {
    return await http.get<Vhost>(path`/vhosts/${name}`, {columns: members.join(','), ...noStatistics})
  } catch (error) {
    throw HttpError.is(error, 404) ? await explainNotFound(http, name) : error
  }
}

/** @throws VhostNotFound; ToolError if it is protected from deletion (from 4.0.6 on) */
export async function remove(http: Http, name: string): Promise<void> {
  try {
    await http.delete(path`/vhosts/${name}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(http, name)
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
  http: Http,
  name: string,
  resource: string,
  fetch: (path: string, ...members: string[]) => Promise<T[]>,
  vhostOf = (item: T) => (item as {vhost?: string}).vhost,
): Promise<T[]> {
  try {
    return await fetch(path`/${resource}/${name}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(http, name)
    if (!(error instanceof InvalidName)) throw error
    const own = (await fetch(`/${resource}`, 'vhost')).filter((item) => vhostOf(item) === name)
    if (own.length === 0 && !(await exists(http, name))) throw await explainNotFound(http, name)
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
export async function withSimilarName(http: Http, name: string, error: ToolError): Promise<ToolError> {
  const {suggestion} = await import('../command_line/suggestion.js')
  const all = await list(http, ['name']).catch(() => [])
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
export async function explainNotFound(http: Http, name: string): Promise<ToolError> {
  const user = await session.whoami(http)
  if (session.isAdministrator(user)) return new VhostNotFound(name)
  if (session.seesAll(user)) {
    if (!(await isListed(http, name))) return new VhostNotFound(name)
    return new ToolError(`user '${user.name}' has no access to virtual host '${name}'.`, 'noPermission')
  }
  return new ToolError(
    `virtual host '${name}' does not exist, or user '${user.name}' has no access to it.`,
    'noPermission',
  )
}
