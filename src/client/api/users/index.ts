import {isDeepStrictEqual} from 'node:util'
import {
  HttpError,
  InvalidName,
  ignoreError,
  MissingFromApi,
  onStatus,
  ToolError,
  translateStatus,
} from '../../../lib/errors.ts'
import {rejectionError, UserExists, UserNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {runCheck} from '../../http/revalidation.ts'
import {omitInUse} from '../permissions/marker.ts'
import {listReplaced, type PlanUpdate, readModifyWrite} from '../read_modify_write.ts'
import {type CurrentUser, parseTags} from '../session/index.ts'
import {assertStorableTags} from '../tags.ts'
import {findRejectionMessage} from './credential_validator.ts'

/** A user without the password hash, which the API may omit. See `listWithHashes`. */
export type User = CurrentUser

/** A user with its password hash. The hash is in Base64, and empty if the user has no password. */
export type UserWithHash = Pick<User, 'name' | 'tags'> & {password_hash: string; hashing_algorithm?: string}

/**
 * A user as `GET /api/users` returns it. RabbitMQ 4.4 returns `has_password` instead of the password hash, which is then
 * available only from `GET /api/definitions` (rabbitmq-server#17316).
 */
type UserResponse = User & {password_hash?: unknown; hashing_algorithm?: unknown; has_password?: boolean}

/** A password in plain text, or its salted hash in Base64. An empty hash means no password. */
export type Password = {password: string} | {password_hash: string; hashing_algorithm?: string}

/** Lists the users, without the temporary ones of running commands: `GET /api/users`. */
export async function list(client: HttpClient, fields: string[]): Promise<User[]> {
  const columns = [...new Set([...fields, 'name'])].join(',')
  return omitInUse(client, await client.list<User>('/users', {columns}, {name: 'string'}))
}

/** Lists the user names that start with a prefix: `GET /api/users`, filtered by the broker if possible. */
export async function listNamesByPrefix(client: HttpClient, prefix: string): Promise<string[]> {
  const query = {columns: 'name', name: prefix, page: '1', page_size: '500'}
  const page = await client.getPage<User>('/users', query)
  const listed = page.page_count <= 1 ? page.items : await list(client, ['name'])
  return listed.map(({name}) => name).filter((name) => name.startsWith(prefix))
}

/**
 * Lists all users with their password hashes: `GET /api/users`, or `GET /api/definitions` if that omits a hash.
 *
 * @throws MissingFromApi (69) if the definitions omit a hash too
 */
export async function listWithHashes(client: HttpClient): Promise<UserWithHash[]> {
  const users = await list(client, ['name', 'password_hash', 'hashing_algorithm', 'has_password', 'tags'])
  const usersWithHashes = users.map((user) => withKnownHash(user, minHashBytes))
  return usersWithHashes.every((user) => user !== undefined)
    ? usersWithHashes
    : (await listExported(client)).map(requireKnownHash)
}

/** Like `listWithHashes`, for one user: `GET /api/users/{name}`. Throws UserNotFound (69). */
export async function getWithHash(client: HttpClient, name: string): Promise<UserWithHash> {
  return withKnownHash(await get(client, name), minHashBytes) ?? getExported(client, name)
}

async function getExported(client: HttpClient, name: string): Promise<UserWithHash> {
  const exported = (await listExported(client)).find((user) => user.name === name)
  if (!exported) throw new UserNotFound(name)
  return requireKnownHash(exported)
}

const listExported = async (client: HttpClient) =>
  (await client.get<{users: UserResponse[]}>('/definitions', {}, {users: 'list'})).users

/** Four bytes of salt and an MD5 digest. A shorter `password_hash` may be a placeholder such as `REDACTED`. */
const minHashBytes = 20

/** Returns `undefined` if the hash or its algorithm is absent, or if the hash looks like a placeholder (`****`). */
function withKnownHash(user: UserResponse, minBytes = 1): UserWithHash | undefined {
  const {name, tags, password_hash: hash, hashing_algorithm: algorithm, has_password: hasPassword} = user
  const base = {name, tags, ...(typeof algorithm === 'string' && {hashing_algorithm: algorithm})}
  if (hasPassword === false || (hash === '' && !hasPassword)) return {...base, password_hash: ''}
  const bytes = Buffer.from(typeof hash === 'string' ? hash : '', 'base64')
  const isKnown = bytes.length >= minBytes && bytes.toString('base64') === hash && typeof algorithm === 'string'
  return isKnown ? {...base, password_hash: hash} : undefined
}

function requireKnownHash(user: UserResponse): UserWithHash {
  const userWithHash = withKnownHash(user)
  if (userWithHash) return userWithHash
  throw new MissingFromApi(`the management API does not return the password hash of user '${user.name}'`)
}

/** Fetches a user: `GET /api/users/{name}`. Throws UserNotFound (69). */
export async function get(client: HttpClient, name: string): Promise<UserResponse> {
  return client.get<UserResponse>(path`/users/${name}`).catch(translateStatus({404: () => new UserNotFound(name)}))
}

/** Whether a user exists: `GET /api/users/{name}`, or `GET /api/users` if the name is not a valid path segment. */
export async function exists(client: HttpClient, name: string): Promise<boolean> {
  try {
    await get(client, name)
    return true
  } catch (error) {
    if (error instanceof UserNotFound) return false
    if (error instanceof InvalidName) return (await list(client, ['name'])).some((user) => user.name === name)
    throw error
  }
}

/**
 * Creates a user without tags: `GET`, then `PUT /api/users/{name}` with `If-None-Match: *`.
 *
 * @throws UserExists (70)
 */
export async function create(client: HttpClient, name: string, password: Password): Promise<void> {
  const userPath = path`/users/${name}`
  const guard = await runCheck(client, async () => {
    if (await exists(client, name)) throw new UserExists(name)
  })
  const outcomeIfLost = async () => {
    if (!(await exists(client, name))) return 'undone'
    return (await hasSamePassword(client, name, password)) ? 'done' : 'unknown'
  }
  try {
    await client
      .withGuard(guard)
      .put(userPath, {...password, tags: ''}, {headers: {'if-none-match': '*'}, outcomeIfLost})
  } catch (error) {
    // The broker tests the condition first, and responds with 400 if another request is creating the user by then.
    if (error instanceof HttpError && (error.status === 412 || error.brokerCause === 'userExists'))
      throw new UserExists(name)
    await explainRejectedPassword(client)(error)
  }
}

/**
 * Creates a user, or replaces its password and its comma-separated tags: `PUT /api/users/{name}`.
 *
 * @throws ToolError (65) if the API would trim or corrupt a tag
 */
export async function put(client: HttpClient, name: string, password: Password, tags: string): Promise<void> {
  await assertStorableTags(client, 'user', parseTags(tags))
  await client.put(path`/users/${name}`, {...password, tags}).catch(explainRejectedPassword(client))
}

const explainRejectedPassword =
  (client: HttpClient) =>
  async (error: unknown): Promise<never> => {
    if (!HttpError.is(error, 400) || error.reason !== 'credential_validation_failed') throw error
    // A request that only improves the text must not hide the rejection.
    const message = await findRejectionMessage(client).catch(() => undefined)
    throw rejectionError(message ?? "the broker's credential_validator rejects the password")
  }

const hasSamePassword = async (client: HttpClient, name: string, password: Password) =>
  'password' in password
    ? verifyPassword(client, name, password.password)
    : (await getWithHash(client, name)).password_hash === password.password_hash

/**
 * Changes the password of a user: `GET`, then `PUT /api/users/{name}`. The tags are sent back, since the PUT would replace
 * them.
 *
 * @throws UserNotFound (69)
 * @throws ToolError (65) if the API would trim or corrupt a tag
 */
export const setPassword = (client: HttpClient, name: string, password: Password): Promise<void> =>
  update(client, name, async (reader) => {
    const {tags, hash, algorithm} = await getTagsAndHash(reader, name)
    if (tags === undefined) throw new MissingFromApi(`the management API does not return the tags of user '${name}'`)
    await assertStorableTags(client, 'user', tags)
    // A password gets a new salt, and so always changes the hash. Without the hash, an undone change cannot be seen.
    const isReplaced = hash !== undefined && ('password' in password || password.password_hash !== hash)
    const isSame =
      hash === '' ? !isReplaced : isDeepStrictEqual(password, {password_hash: hash, hashing_algorithm: algorithm})
    return {body: isSame ? undefined : {...password, tags}, replaced: isReplaced ? {password_hash: hash} : {}}
  })

/** The hash is `undefined` if the API withholds it, which does not prevent a change of the password. */
async function getTagsAndHash(client: HttpClient, name: string) {
  const user = await get(client, name)
  const known = withKnownHash(user, minHashBytes)
  if (known || !user.has_password)
    return {tags: user.tags, hash: known?.password_hash, algorithm: known?.hashing_algorithm}
  const exported = await getExported(client, name).catch(ignoreError(ToolError))
  // The tags may have changed during the export, which takes seconds on a large cluster.
  return {tags: (await get(client, name)).tags, hash: exported?.password_hash, algorithm: exported?.hashing_algorithm}
}

/**
 * Replaces the tags of a user: `GET`, then `PUT /api/users/{name}`. The password hash is sent back, since the PUT would
 * otherwise clear the password.
 *
 * @throws UserNotFound (69)
 * @throws ToolError (65) if the API would trim or corrupt a tag
 * @throws MissingFromApi (69) if the API does not return the hash
 */
export async function setTags(client: HttpClient, name: string, tags: string[]): Promise<void> {
  await assertStorableTags(client, 'user', tags)
  await update(client, name, async (reader) => {
    const {name: _, tags: currentTags, ...hash} = await getWithHash(reader, name)
    if (isDeepStrictEqual(parseTags(currentTags), tags)) return {body: undefined, replaced: {}}
    // 3.8 responds with 500 to a list.
    const body = {...hash, tags: typeof currentTags === 'string' ? tags.join(',') : tags}
    return {body, replaced: listReplaced({tags: parseTags(currentTags)}, {tags})}
  })
}

async function update(client: HttpClient, name: string, plan: PlanUpdate): Promise<void> {
  // The client would otherwise load it between the read and the write, when other changes can be lost.
  await import('./lockout.ts')
  const credentials = await client.login.getCredentials()
  // The old password works again only if its change was undone. `Login` would test a refused one twice, three seconds apart.
  const observer =
    'username' in credentials && credentials.username === name ? client.withCredentials(credentials) : client
  await readModifyWrite(client, path`/users/${name}`, plan, observer)
    .catch(translateStatus({412: () => new UserNotFound(name)}))
    .catch(explainRejectedPassword(client))
}

/** Deletes a user: `DELETE /api/users/{name}`. Throws UserNotFound (69). */
export async function remove(client: HttpClient, name: string): Promise<void> {
  await client.delete(path`/users/${name}`).catch(translateStatus({404: () => new UserNotFound(name)}))
}

/**
 * Whether a password is correct, by authenticating with it: `GET /api/whoami`. The broker checks the password first, so
 * a rejection for a missing management tag or a loopback restriction means that it is correct.
 *
 * @throws MissingFromApi (69) under `management.disable_basic_auth`, which refuses every password unchecked
 */
export async function verifyPassword(client: HttpClient, username: string, password: string): Promise<boolean> {
  const isPasswordAccepted = ({reason}: HttpError) => {
    if (!/basic auth disabled/i.test(reason)) return /not management user|localhost/i.test(reason)
    const limitation = 'the management API cannot check a password, because management.disable_basic_auth is set'
    throw new MissingFromApi(limitation, "use the node's CLI tool with --via and --via-always")
  }
  const request = client.withCredentials({username, password}).get('/whoami')
  return request.then(() => true, onStatus([401], isPasswordAccepted))
}
