import {createHash} from 'node:crypto'
import * as policies from '../client/api/policies/index.ts'
import * as session from '../client/api/session/index.ts'
import * as users from '../client/api/users/index.ts'
import {ignoreNotFound} from '../client/broker_errors.ts'
import type {HttpClient} from '../client/http/client.ts'
import {isForbidden} from '../lib/errors.ts'
import {isObject, type Json, toCanonicalJson} from '../lib/json.ts'

// A journal is a global parameter, which every policymaker of every virtual host can write. So a run also stores the
// journal's checksum, in an object that only a user with the rights for the journal's changes can write.

/** Returns 128 bits of the SHA-256 of a value, in hexadecimal. Field order and `undefined` fields do not matter. */
export const computeChecksum = (value: object): string =>
  createHash('sha256')
    .update(toCanonicalJson(withoutUndefined(value)))
    .digest('hex')
    .slice(0, 32)

function withoutUndefined(value: unknown): Json {
  if (Array.isArray(value)) return value.map(withoutUndefined)
  if (!isObject(value)) return value as Json
  const fields = Object.entries(value).filter(([, field]) => field !== undefined)
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutUndefined(field)]))
}

/** A temporary user or policy, named after a journal, that holds its checksums. */
export interface ChecksumStore {
  /** Returns the stored checksums, or none if the store is missing or not visible to the current user. */
  read(): Promise<string[]>
  write(checksums: readonly string[]): Promise<void>
}

/**
 * Creates a store in the tags of a user without a password or permissions (`/api/users/{name}`), which only
 * administrators can change.
 */
export const createUserStore = (client: HttpClient, name: string): ChecksumStore & {remove(): Promise<void>} => ({
  read: async () => session.parseTags((await findIfVisible(users.get(client, name)))?.tags ?? []),
  write: (checksums) => users.put(client, name, {password_hash: ''}, checksums.join()),
  remove: () => ignoreNotFound(users.remove(client, name)),
})

/**
 * Creates a store in the pattern of a policy that matches no queue (`/api/policies/{vhost}`), which the policymakers of
 * `vhost` can change. Use it for operations that change no other virtual host and need no administrator.
 */
export const createPolicyStore = (client: HttpClient, vhost: string, name: string): ChecksumStore => ({
  async read() {
    const vhostPolicies = await findIfVisible(policies.listInVhost(client, 'policies', vhost))
    return vhostPolicies?.find((policy) => policy.name === name)?.pattern.match(/[0-9a-f]{32}/g) ?? []
  },
  write: (checksums) =>
    policies.set(client, 'policies', vhost, name, {
      pattern: `^rmqctl-checksum-${checksums.join('-')}$`,
      'apply-to': 'queues',
      priority: 0,
      // The broker rejects an empty definition. This key has no effect on a queue.
      definition: {'alternate-exchange': name},
    }),
})

const findIfVisible = <T>(request: Promise<T>): Promise<T | undefined> =>
  ignoreNotFound(request).catch((error) => (isForbidden(error) ? undefined : Promise.reject(error)))

/**
 * Updates a journal and its checksum in an order that leaves a matching checksum on the broker even if a request fails.
 * It removes old checksums, because a policymaker could otherwise restore an old version of the journal.
 */
export class ChecksumWriter {
  /** The checksums of every version that the broker may hold: several during a write, and after a failed one. */
  #candidates: string[]
  #lastStored: string | undefined

  /** @param initial the checksum of the existing journal, if an interrupted run is being resumed */
  constructor(initial?: string) {
    this.#candidates = initial === undefined ? [] : [initial]
  }

  /** Saves a new version of the journal. Calls must not overlap. */
  async write(store: ChecksumStore, checksum: string, writeJournal: () => Promise<unknown>): Promise<void> {
    await this.#store(store, [...new Set([...this.#candidates, checksum])])
    await writeJournal()
    await this.#store(store, [checksum])
  }

  async #store(store: ChecksumStore, checksums: string[]): Promise<void> {
    this.#candidates = checksums
    if (checksums.join() === this.#lastStored) return
    // A request that fails may still take effect.
    this.#lastStored = undefined
    await store.write(checksums)
    this.#lastStored = checksums.join()
  }
}
