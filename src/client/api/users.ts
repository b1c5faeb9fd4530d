import {HttpError, InvalidName, MissingFromApi, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {UserExists, UserNotFound} from './broker_errors.js'
import {readModifyWrite} from './read_modify_write.js'
import {parseTags} from './session.js'
import {expectUnchanged} from './tags.js'

/** It has no password hash, because the API may omit that: use `listWithHashes`. */
export interface User {
  name: string
  /** A list since 3.9, comma-separated text before. */
  tags: string[] | string
}

/** The hash is in Base64, and empty if the user has no password. */
export type UserWithHash = User & {password_hash: string; hashing_algorithm?: string}

/** RabbitMQ 4.4 returns `has_password` instead of the hash, which only its exports have (rabbitmq-server#17316). */
type UserResponse = User & {password_hash?: unknown; hashing_algorithm?: unknown; has_password?: boolean}

/** A password in plain text, or its salted hash in Base64. An empty hash means no password. */
export type Password = {password: string} | {password_hash: string; hashing_algorithm?: string}

export const list = (client: HttpClient, members: string[]) =>
  client.list<User>('/users', {columns: members.join(',')}, {name: 'string'})

/**
 * Lists all users with their password hashes: `GET /api/users`, and `GET /api/definitions` if that omits a hash.
 * @throws MissingFromApi (69) if the export omits it too
 */
export async function listWithHashes(client: HttpClient): Promise<UserWithHash[]> {
  const all = await list(client, ['name', 'password_hash', 'hashing_algorithm', 'has_password', 'tags'])
  const known = all.map((user) => withKnownHash(user, minHashBytes))
  return known.every((user) => user !== undefined) ? known : (await listExported(client)).map(assertKnownHash)
}

/** Like `listWithHashes`, for one user. @throws UserNotFound */
async function getWithHash(client: HttpClient, name: string): Promise<UserWithHash> {
  const known = withKnownHash(await get(client, name), minHashBytes)
  if (known) return known
  const exported = (await listExported(client)).find((user) => user.name === name)
  if (!exported) throw new UserNotFound(name)
  return assertKnownHash(exported)
}

const listExported = async (client: HttpClient) =>
  (await client.get<{users: UserResponse[]}>('/definitions', {}, {users: 'list'})).users

/** Four bytes of salt and an MD5 digest. A shorter hash may be a placeholder such as `REDACTED`, so the export decides. */
const minHashBytes = 20

/** Returns `undefined` if the hash or its algorithm is absent, or if the hash is a placeholder such as `****`. */
function withKnownHash(user: UserResponse, minBytes = 1): UserWithHash | undefined {
  const {name, tags, password_hash: hash, hashing_algorithm: algorithm, has_password: hasPassword} = user
  const rest = {name, tags, ...(typeof algorithm === 'string' && {hashing_algorithm: algorithm})}
  if (hasPassword === false || (hash === '' && !hasPassword)) return {...rest, password_hash: ''}
  const bytes = Buffer.from(typeof hash === 'string' ? hash : '', 'base64')
  const isKnown = bytes.length >= minBytes && bytes.toString('base64') === hash && typeof algorithm === 'string'
  return isKnown ? {...rest, password_hash: hash} : undefined
}

function assertKnownHash(user: UserResponse): UserWithHash {
  const known = withKnownHash(user)
  if (known) return known
  throw new MissingFromApi(`the management API does not return the password hash of user '${user.name}'`)
}

/** @throws UserNotFound */
export async function get(client: HttpClient, name: string): Promise<User> {
  try {
    return await client.get<User>(path`/users/${name}`)
  } catch (error) {
    throw HttpError.is(error, 404) ? new UserNotFound(name) : error
  }
}

/** Works for all names, even those that cannot be part of a path. */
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

/** The API's PUT would overwrite an existing user, so we look first. @throws UserExists */
export async function create(client: HttpClient, name: string, password: Password): Promise<void> {
  const user = path`/users/${name}`
  if (await exists(client, name)) throw new UserExists(name)
  const status = await client.put(
    user,
    {...password, tags: ''},
    {
      ifLost: async () => {
        if (!(await exists(client, name))) return 'undone'
        return (await has(client, name, password)) ? 'done' : 'unknown'
      },
    },
  )
  if (status !== 201) {
    throw new ToolError(
      `somebody else created user '${name}' at the same time: the user now has the password given here and no tags.`,
      'software',
    )
  }
}

/** Creates a user or replaces its password and tags; without a password it can no longer log in. */
export async function put(client: HttpClient, name: string, login: Password, tags: string): Promise<void> {
  await expectUnchanged(client, 'user', parseTags(tags))
  await client.put(path`/users/${name}`, {...login, tags})
}

const has = async (client: HttpClient, name: string, password: Password) =>
  'password' in password
    ? authenticates(client, name, password.password)
    : (await getWithHash(client, name)).password_hash === password.password_hash

/**
 * Changes the password and keeps the tags, which `PUT /api/users/{name}` would replace.
 * @throws UserNotFound; ToolError (65) if the API would alter a tag
 */
export const setPassword = (client: HttpClient, name: string, password: Password): Promise<void> =>
  update(client, name, async () => {
    const {tags} = await get(client, name)
    if (tags === undefined) throw new MissingFromApi(`the management API does not return the tags of user '${name}'`)
    await expectUnchanged(client, 'user', tags)
    return {...password, tags}
  })

/**
 * Changes the tags and keeps the password, which `PUT /api/users/{name}` would clear without its hash.
 * @throws UserNotFound; ToolError (65) if the API would alter a tag; MissingFromApi (69) if it does not return the hash
 */
export async function setTags(client: HttpClient, name: string, tags: string[]): Promise<void> {
  await expectUnchanged(client, 'user', tags)
  await update(client, name, async () => {
    const {name: _, tags: former, ...hash} = await getWithHash(client, name)
    // 3.8 responds with 500 to a list.
    return {...hash, tags: typeof former === 'string' ? tags.join(',') : tags}
  })
}

async function update(client: HttpClient, name: string, buildBody: () => Promise<JsonObject>): Promise<void> {
  if ((await readModifyWrite(client, path`/users/${name}`, buildBody)) !== 201) return
  throw new ToolError(
    `somebody else deleted user '${name}' at the same time: the user exists again, but has no permissions.`,
    'software',
  )
}

/** @throws UserNotFound */
export async function remove(client: HttpClient, name: string): Promise<void> {
  try {
    await client.delete(path`/users/${name}`)
  } catch (error) {
    throw HttpError.is(error, 404) ? new UserNotFound(name) : error
  }
}

/**
 * Checks a password by logging in with it. The broker checks the password first, so a refusal for another reason means
 * that the password is right.
 */
export async function authenticates(client: HttpClient, username: string, password: string): Promise<boolean> {
  try {
    await client.as({username, password}).get('/whoami')
    return true
  } catch (error) {
    if (HttpError.is(error, 401)) return /not management user|localhost/i.test(error.reason)
    throw error
  }
}
