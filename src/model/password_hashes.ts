import {createHash, timingSafeEqual} from 'node:crypto'
import type {JsonObject} from '../lib/json.js'

/** The values of `hashing_algorithm`, with their names in Node.js. */
export const hashAlgorithms: Readonly<Record<string, string>> = {
  rabbit_password_hashing_sha256: 'sha256',
  rabbit_password_hashing_sha512: 'sha512',
  rabbit_password_hashing_md5: 'md5',
}

/**
 * Whether a password matches a user's stored hash, whose first four bytes are the salt.
 *
 * @see https://www.rabbitmq.com/docs/passwords
 */
export function matchesStoredHash(password: string, {password_hash, hashing_algorithm}: JsonObject): boolean {
  const storedHash = Buffer.from(String(password_hash ?? ''), 'base64')
  const algorithm = hashAlgorithms[String(hashing_algorithm)]
  if (!algorithm || storedHash.length <= 4) return false
  const hash = createHash(algorithm).update(storedHash.subarray(0, 4)).update(password).digest()
  return hash.length === storedHash.length - 4 && timingSafeEqual(hash, storedHash.subarray(4))
}

/**
 * Whether a user's `password_hash` has the right length for its `hashing_algorithm`, so that some password can match
 * it. The broker stores a wrong length or an unknown algorithm without complaint.
 */
export function isWellFormedHash({password_hash, hashing_algorithm}: JsonObject): boolean {
  const name = String(hashing_algorithm ?? 'rabbit_password_hashing_sha256')
  const {length} = Buffer.from(String(password_hash ?? ''), 'base64')
  // A plugin can add an algorithm.
  if (!Object.hasOwn(hashAlgorithms, name)) return name.startsWith('rabbit') && length > 4
  return length === 4 + createHash(hashAlgorithms[name] as string).digest().length
}
