import * as limits from '../../../client/api/limits.ts'
import * as session from '../../../client/api/session/index.ts'
import * as users from '../../../client/api/users/index.ts'
import {UserNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {findUserNameError} from '../../../client/http/fixed_routes.ts'
import {HttpError, ignoreError} from '../../../lib/errors.ts'
import {isSameJson, type Json, type JsonObject, omitFields, omitUndefined} from '../../../lib/json.ts'
import {toClause} from '../../../lib/text.ts'
import {supports} from '../../../model/capabilities.ts'
import {findHashAlgorithm, hashAlgorithms, matchesStoredHash} from '../../../model/password_hashes.ts'
import {itemSchema, type Kind} from './kind.ts'
import {describeUnknownLimit} from './known_settings.ts'
import {toMap} from './values.ts'

/** The fields of a user that a file omits, such as the password, are left unchanged. */
export const user: Kind = {
  name: 'user',
  plural: 'users',
  category: 'users',
  identity: ['name'],
  access: 'administrator',
  detail: ({password, password_hash: hash}) => (password || hash ? '' : 'no password'),
  schema: itemSchema(['name'], {
    name: {type: 'string', minLength: 1},
    password: {
      type: 'string',
      minLength: 1,
      description: 'Prefer a reference to an environment variable or a file over a literal password',
    },
    password_hash: {
      type: 'string',
      format: 'rabbitmq-password-hash',
      description: 'Output of hash_password; an empty string means no password',
    },
    hashing_algorithm: {enum: [...hashAlgorithms.keys()]},
    tags: {description: 'Such as administrator, monitoring, policymaker, management', $ref: '#/definitions/tags'},
    limits: {description: 'max-connections and max-channels', $ref: '#/definitions/limits'},
  }),
  mutuallyExclusiveFields: ['password', 'password_hash'],
  findFieldConflict: ({password, password_hash: hash}) =>
    password !== undefined && hash !== undefined ? 'it has both a password and a password_hash' : undefined,
  normalize: ({name, password, password_hash, hashing_algorithm, tags, limits}) =>
    omitUndefined({
      name,
      password,
      password_hash,
      hashing_algorithm:
        password_hash === undefined
          ? undefined
          : (hashing_algorithm ?? findHashAlgorithm(String(password_hash)) ?? 'rabbit_password_hashing_sha256'),
      tags: tags === undefined ? undefined : session.parseTags(tags as string).toSorted(),
      limits: limits === undefined ? undefined : toMap(limits),
    }),
  align({password, ...desired}, live) {
    // Without a password, the algorithm means nothing.
    if (desired.password_hash === '' && live.password_hash === '') return omitFields(desired, ['hashing_algorithm'])
    if (password === undefined) return desired
    return matchesStoredHash(String(password), live) ? desired : {...desired, password}
  },
  async list(client) {
    const [liveUsers, userLimits] = await Promise.all([users.listWithHashes(client), limits.listForUsers(client)])
    const limitsByUser = new Map(userLimits.map(({user, limits}) => [user, limits]))
    return liveUsers.map((liveUser) => user.normalize({...liveUser, limits: limitsByUser.get(liveUser.name) ?? {}}))
  },
  async find(client, item) {
    const name = String(item.name)
    const [liveUser, userLimits] = await Promise.all([
      users.getWithHash(client, name).catch(ignoreError(UserNotFound)),
      limits.getForUser(client, name).catch(ignoreError(UserNotFound)),
    ])
    return liveUser && user.normalize({...liveUser, limits: userLimits ?? {}})
  },
  findBlocker(item, live, version) {
    const {name, password, password_hash: hash} = item
    const error = findUserNameError(String(name))
    if (error) return toClause(error.message)
    if (!live && password === undefined && hash === undefined)
      return "a new user needs a password. Add password: '${env:NAME}' to the file or an --override file, or password_hash: '' for a user without one"
    const changesLogin = live && (hasNewPassword(item, live) || differs(item, live, 'tags'))
    const protection = changesLogin ? describeProtection(live, version) : undefined
    return protection ?? describeUnknownLimit(item.limits, ['max-connections', 'max-channels'])
  },
  findRemovalBlocker: describeProtection,
  isExemptFromPrune: isProtected,
  async create(client, item) {
    const name = String(item.name)
    const tags = (item.tags ?? []) as string[]
    const put = () => users.put(client, name, toPasswordFields(item), tags.join(','))
    // The broker rejects a user that another request is creating at the same moment. A second PUT updates it.
    await put().catch((error) =>
      HttpError.is(error, 400) && error.brokerCause === 'userExists' ? put() : Promise.reject(error),
    )
    await putLimits(client, name, toMap(item.limits), {})
  },
  update,
  remove: (client, {name}) => users.remove(client, String(name)),
}

const toPasswordFields = ({password, password_hash, hashing_algorithm}: JsonObject) =>
  (password === undefined ? omitUndefined({password_hash, hashing_algorithm}) : {password}) as users.Password

function isProtected({tags}: JsonObject): boolean {
  return Array.isArray(tags) && tags.includes('protected')
}

function describeProtection(live: JsonObject, version: string): string | undefined {
  if (!isProtected(live) || !supports(version, 'protectedUsers')) return undefined
  return 'the API cannot change or delete a user with the tag protected: use rabbitmqctl on a node'
}

const differs = (item: JsonObject, live: JsonObject, field: string) =>
  item[field] !== undefined && !isSameJson(item[field], live[field])

const hasNewPassword = (item: JsonObject, live: JsonObject) =>
  item.password === undefined
    ? differs(item, live, 'password_hash') || differs(item, live, 'hashing_algorithm')
    : !matchesStoredHash(String(item.password), live)

/** Limits are written first, because a new password or new tags may lock the caller out. */
async function update(client: HttpClient, item: JsonObject, live: JsonObject): Promise<void> {
  const name = String(item.name)
  const [isNewPassword, areNewTags] = [hasNewPassword(item, live), differs(item, live, 'tags')]
  const tags = item.tags as string[]
  if (differs(item, live, 'limits')) await putLimits(client, name, toMap(item.limits), toMap(live.limits))
  if (isNewPassword && areNewTags) await users.put(client, name, toPasswordFields(item), tags.join(','))
  else if (isNewPassword) await users.setPassword(client, name, toPasswordFields(item))
  else if (areNewTags) await users.setTags(client, name, tags)
}

async function putLimits(client: HttpClient, name: string, desired: JsonObject, live: JsonObject): Promise<void> {
  for (const limit of Object.keys(live)) if (!(limit in desired)) await limits.clearForUser(client, name, limit)
  const changedLimits = Object.entries(desired).filter(([limit]) => differs(desired, live, limit))
  if (changedLimits.length > 0) await limits.setForUser(client, name, Object.fromEntries<Json>(changedLimits))
}
