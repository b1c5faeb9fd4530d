/** @see https://www.rabbitmq.com/docs/passwords */

import {createHash, pbkdf2Sync, randomBytes, timingSafeEqual} from 'node:crypto'
import type {JsonObject} from '../lib/json.ts'

/** A stored hash is the salt, followed by the digest. */
interface HashAlgorithm {
  saltBytes: number
  digestBytes: number
  digest: (salt: Buffer, password: string) => Buffer
}

const saltedDigest = (name: string, digestBytes: number): HashAlgorithm => ({
  saltBytes: 4,
  digestBytes,
  digest: (salt, password) => createHash(name).update(salt).update(password).digest(),
})

/** The algorithms by their value of `hashing_algorithm`. */
export const hashAlgorithms: ReadonlyMap<string, HashAlgorithm> = new Map([
  ['rabbit_password_hashing_sha256', saltedDigest('sha256', 32)],
  ['rabbit_password_hashing_sha512', saltedDigest('sha512', 64)],
  ['rabbit_password_hashing_md5', saltedDigest('md5', 16)],
  [
    'rabbit_password_hashing_pbkdf2_sha256',
    // The number of iterations is fixed in RabbitMQ, and not stored with the hash.
    {saltBytes: 16, digestBytes: 32, digest: (salt, password) => pbkdf2Sync(password, salt, 600_000, 32, 'sha256')},
  ],
])

/** Hashes a password with a new salt, and returns the result in Base64. */
export function hashPassword(password: string, {saltBytes, digest}: HashAlgorithm): string {
  const salt = randomBytes(saltBytes)
  return Buffer.concat([salt, digest(salt, password)]).toString('base64')
}

/** Finds the `hashing_algorithm` of a hash in Base64 by its length, which differs for each of RabbitMQ's own. */
export function findHashAlgorithm(hash: string): string | undefined {
  const {length} = Buffer.from(hash, 'base64')
  return hashAlgorithms.entries().find(([, {saltBytes, digestBytes}]) => saltBytes + digestBytes === length)?.[0]
}

/** Whether a password matches a user's stored hash. */
export function matchesStoredHash(password: string, user: JsonObject): boolean {
  const algorithm = hashAlgorithms.get(String(user.hashing_algorithm))
  if (!algorithm || !isWellFormedHash(user)) return false
  const stored = Buffer.from(String(user.password_hash), 'base64')
  const salt = stored.subarray(0, algorithm.saltBytes)
  return timingSafeEqual(algorithm.digest(salt, password), stored.subarray(salt.length))
}

/**
 * Whether a user's `password_hash` has the right length for its `hashing_algorithm`, so that some password can match
 * it. The broker stores a wrong length without complaint, and before 4.4 also an unknown algorithm.
 */
export function isWellFormedHash({password_hash, hashing_algorithm}: JsonObject): boolean {
  const name = String(hashing_algorithm ?? 'rabbit_password_hashing_sha256')
  const hash = String(password_hash ?? '')
  // A plugin can add an algorithm.
  if (!hashAlgorithms.has(name)) return name.startsWith('rabbit') && Buffer.from(hash, 'base64').length > 4
  return findHashAlgorithm(hash) === name
}
