import {NothingChanged} from '../../../lib/errors.ts'
import {isObject, type JsonObject} from '../../../lib/json.ts'
import {isWellFormedHash, matchesStoredHash} from '../../../model/password_hashes.ts'
import type {HttpClient} from '../../http/client.ts'
import type {ChangeRequest} from '../../http/options.ts'
import {omitTemporary} from '../permissions/marker.ts'
import type {CurrentUser} from '../session/index.ts'

/** The fields that change, such as `tags` and `password`, by user name. `undefined` means that the user is deleted. */
type UserChanges = ReadonlyMap<string, JsonObject | undefined>

/**
 * Checks whether changes would lock out the user that rmqctl logs in as: `GET /api/whoami` and `GET /api/users`, and
 * from 4.4 on `GET /api/definitions` if another administrator has to take over.
 *
 * @returns a warning, if rmqctl's credentials will no longer be those of an administrator
 * @throws NothingChanged (2) if no internal administrator could log in afterwards, unless `allow_lockout` is set
 */
export async function checkLockout(client: HttpClient, changes: UserChanges): Promise<string | undefined> {
  const login = await client.login.getCredentials()
  // A token has its own tags.
  if ('token' in login || !changes.has(login.username)) return undefined
  if ((await client.get<CurrentUser>('/whoami')).is_internal_user === false) return undefined
  const columns = 'name,tags,password_hash,hashing_algorithm,has_password'
  const listed = await client.list<JsonObject>('/users', {columns}, {name: 'string'})
  const before = listed.find(({name}) => name === login.username)
  if (!before || !hasAdministratorTag(before)) return undefined
  const after = predictUsers(listed, changes).get(login.username) ?? {}
  const subject = `rmqctl logs in as user '${login.username}'`
  // If the caller has no password now, another backend authenticates it, such as LDAP.
  if (hasAdministratorTag(after) && !hasPassword(before)) return undefined
  if (canAdminister(after))
    return accepts(after, login.password) ? undefined : `${subject}: give later commands the new password.`
  if (client.account.allowsLockout || (await keepsAdministrator(client, listed, changes)))
    return `${subject}, which has lost its administrator access: give later commands other credentials.`
  throw new NothingChanged(
    `${subject}, and no administrator could log in afterwards: first create another with add_user and set_user_tags, or set allow_lockout (RMQCTL_ALLOW_LOCKOUT=1).`,
  )
}

/** `has_password` is also true for an empty password and for a malformed hash, so the hashes have to confirm it. */
async function keepsAdministrator(client: HttpClient, listed: readonly JsonObject[], changes: UserChanges) {
  const findAdministrator = (users: readonly JsonObject[]) =>
    predictUsers(omitTemporary(users), changes).values().find(canAdminister)
  const candidate = findAdministrator(listed)
  if (!candidate || 'password_hash' in candidate) return candidate !== undefined
  const exported = await client.get<{users: JsonObject[]}>('/definitions', {}, {users: 'list'})
  return findAdministrator(exported.users) !== undefined
}

/** A deleted user has no fields. */
function predictUsers(listed: readonly JsonObject[], changes: UserChanges) {
  const users = new Map(listed.map((user) => [user.name, user]))
  for (const [name, fields] of changes) users.set(name, fields ? {...users.get(name), ...fields} : {})
  return users
}

/**
 * Checks whether a request would lock out the user that rmqctl logs in as; see `checkLockout`. The request must be a write
 * to `/api/users/{name}`, `/api/users/bulk-delete`, `/api/definitions` or `/api/all-configuration`.
 */
export async function checkRequest(client: HttpClient, {method, path, body}: ChangeRequest) {
  const fields = isObject(body) ? body : {}
  if (path === '/users/bulk-delete')
    return checkLockout(client, new Map([fields.users].flat().map((name) => [String(name), undefined])))
  if (!path.startsWith('/users/')) {
    const items = [fields.users].flat().filter(isObject)
    return checkLockout(client, new Map(items.map((item) => [String(item.name), withDefaults(item)])))
  }
  const name = decodeURIComponent(path.slice('/users/'.length))
  return checkLockout(client, new Map([[name, method === 'DELETE' ? undefined : withDefaults(fields)]]))
}

/** The broker clears a password that a request omits (`put_user` in rabbit_auth_backend_internal.erl). */
const withDefaults = (user: JsonObject): JsonObject => ({
  ...user,
  password_hash: user.password_hash ?? '',
  tags: user.tags ?? (String(user.administrator) === 'true' ? 'administrator' : ''),
})

/** Tags are a list or a comma-separated string. In a list, `administrator,x` is one tag. */
const hasAdministratorTag = ({tags}: JsonObject) =>
  Array.isArray(tags) ? tags.includes('administrator') : /(^|,) *administrator *(,|$)/.test(String(tags))

const canAdminister = (user: JsonObject) => hasAdministratorTag(user) && hasPassword(user)

/** The broker refuses a login with an empty password. RabbitMQ 4.4 returns `has_password` instead of the hash. */
const hasPassword = (user: JsonObject) =>
  Boolean(user.password ?? (user.password_hash === undefined ? user.has_password : isWellFormedHash(user))) &&
  !accepts(user, '')

const accepts = (user: JsonObject, password: string) =>
  user.password === undefined ? matchesStoredHash(password, user) : user.password === password
