import {createHash, timingSafeEqual} from 'node:crypto'

import * as limits from '../../../client/api/limits.js'
import * as session from '../../../client/api/session.js'
import * as users from '../../../client/api/users.js'
import type {HttpClient} from '../../../client/http/client.js'
import {canonical, type Json, type JsonObject} from '../../../lib/json.js'
import type {Kind} from './kind.js'
import {defined, toMap} from './values.js'

const hashes: Readonly<Record<string, string>> = {
  rabbit_password_hashing_sha256: 'sha256',
  rabbit_password_hashing_sha512: 'sha512',
  rabbit_password_hashing_md5: 'md5',
}

/** Members that a file leaves out, such as the password, stay as they are. */
export const user: Kind = {
  name: 'user',
  plural: 'users',
  category: 'users',
  identity: ['name'],
  access: 'administrator',
  schema: {
    type: 'object',
    required: ['name'],
    additionalProperties: false,
    properties: {
      name: {type: 'string', minLength: 1},
      password: {
        type: 'string',
        minLength: 1,
        description: 'Better a reference to a variable or a file than the password itself',
      },
      password_hash: {
        type: 'string',
        format: 'rabbitmq-password-hash',
        description: 'As hash_password prints it; an empty one means no password',
      },
      hashing_algorithm: {enum: Object.keys(hashes)},
      tags: {description: 'Such as administrator, monitoring, policymaker, management', $ref: '#/definitions/tags'},
      limits: {description: 'max-connections and max-channels', $ref: '#/definitions/limits'},
    },
  },
  alternatives: ['password', 'password_hash'],
  contradiction: ({password, password_hash: hash}) =>
    password !== undefined && hash !== undefined ? 'it has both a password and a password_hash' : undefined,
  normalise: ({name, password, password_hash, hashing_algorithm, tags, limits}) =>
    defined({
      name,
      password,
      password_hash,
      hashing_algorithm:
        password_hash === undefined ? undefined : (hashing_algorithm ?? 'rabbit_password_hashing_sha256'),
      tags: tags === undefined ? undefined : session.parseTags(tags as string).toSorted(),
      limits: limits === undefined ? undefined : toMap(limits),
    }),
  align({password, ...rest}, live) {
    if (password === undefined) return rest
    return isPassword(String(password), live) ? rest : {...rest, password}
  },
  async list(client) {
    const [all, limited] = await Promise.all([users.listWithHashes(client), limits.listForUsers(client)])
    const known = new Map(limited.map(({user, limits}) => [user, limits]))
    return all.map((each) => user.normalise({...each, limits: known.get(each.name) ?? {}}))
  },
  isSpared: ({tags}) => Array.isArray(tags) && tags.includes('protected'),
  async create(client, item) {
    const name = String(item.name)
    await users.put(client, name, passwordOf({password_hash: '', ...item}), ((item.tags ?? []) as string[]).join(','))
    await putLimits(client, name, toMap(item.limits), {})
  },
  update,
  remove: (client, {name}) => users.remove(client, String(name)),
}

/** Whether a stored hash is that of a password: its first four bytes are the salt. */
function isPassword(password: string, {password_hash, hashing_algorithm}: JsonObject): boolean {
  const stored = Buffer.from(String(password_hash ?? ''), 'base64')
  const algorithm = hashes[String(hashing_algorithm)]
  if (!algorithm || stored.length <= 4) return false
  const hash = createHash(algorithm).update(stored.subarray(0, 4)).update(password).digest()
  return hash.length === stored.length - 4 && timingSafeEqual(hash, stored.subarray(4))
}

const passwordOf = ({password, password_hash, hashing_algorithm}: JsonObject) =>
  (password === undefined ? defined({password_hash, hashing_algorithm}) : {password}) as users.Password

/** Writes only what differs. The limits go first: with a new password or new tags, the caller may lose its access. */
async function update(client: HttpClient, item: JsonObject, live: JsonObject): Promise<void> {
  const name = String(item.name)
  const differs = (field: string) => item[field] !== undefined && canonical(item[field]) !== canonical(live[field])
  const hasNewPassword =
    item.password === undefined
      ? differs('password_hash') || differs('hashing_algorithm')
      : !isPassword(String(item.password), live)
  const tags = item.tags as string[]
  if (differs('limits')) await putLimits(client, name, toMap(item.limits), toMap(live.limits))
  if (hasNewPassword && differs('tags')) await users.put(client, name, passwordOf(item), tags.join(','))
  else if (hasNewPassword) await users.setPassword(client, name, passwordOf(item))
  else if (differs('tags')) await users.setTags(client, name, tags)
}

async function putLimits(client: HttpClient, name: string, wanted: JsonObject, live: JsonObject): Promise<void> {
  const differs = (limit: string) => canonical(wanted[limit]) !== canonical(live[limit])
  for (const limit of Object.keys(live)) if (!(limit in wanted)) await limits.clearUser(client, name, limit)
  const changed = Object.entries(wanted).filter(([limit]) => differs(limit))
  if (changed.length > 0) await limits.setUser(client, name, Object.fromEntries<Json>(changed))
}
