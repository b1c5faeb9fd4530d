import {createHash, randomBytes} from 'node:crypto'
import {clock} from '../../../lib/clock.ts'
import {HttpError, ignoreStatus, isForbidden, onStatus, UnknownOutcome} from '../../../lib/errors.ts'
import type {PasswordCredentials} from '../../http/auth.ts'
import type {HttpClient, SendAs} from '../../http/client.ts'
import {MissingPermission} from '../../http/missing_permission.ts'
import {path} from '../../http/path.ts'
import type {Permissions} from './grant.ts'
import {maxLagMs, pollThroughLag} from './lag.ts'
import {toTemporaryName} from './marker.ts'

/** Whether the broker has refused a login, or a request for a missing permission. */
export const isRefusal = (error: unknown): boolean =>
  isForbidden(error) || MissingPermission.findInCauses(error) !== undefined

/**
 * A user that exists for one run, and whose password exists only in memory. Its account is never changed, because from 4.3.9
 * on, that would close its connections. Every method takes a client of the caller.
 */
export class TemporaryUser {
  readonly credentials: PasswordCredentials
  mayExist = false
  readonly #tags: string
  readonly #grants = new Map<string, Promise<boolean>>()
  #creation: Promise<void> | undefined
  #login: Promise<boolean> | undefined
  /** Set if the creation has timed out, and so may still arrive. */
  #lostWrite: UnknownOutcome | undefined
  #changedAt = Number.NEGATIVE_INFINITY

  constructor(caller: string, tags: string, brokerTime: number) {
    const username = toTemporaryName(caller, randomBytes(4).toString('hex'), brokerTime)
    this.credentials = {username, password: randomBytes(24).toString('base64url')}
    this.#tags = tags
  }

  /** Whether the user or its latest entry may not have reached every node. */
  get #isNew(): boolean {
    return clock.now() - this.#changedAt < maxLagMs
  }

  /** Sends a request as this user. */
  async send<T>(client: HttpClient, send: SendAs<T>): Promise<T> {
    const attempt = async () => (await Promise.allSettled([send(this.credentials)]))[0]
    const result = await pollThroughLag(
      client,
      attempt,
      (result) => result.status === 'fulfilled' || !isRefusal(result.reason) || !this.#isNew,
    )
    if (result.status === 'rejected') throw result.reason
    return result.value
  }

  /** Call it if someone has deleted the entry, for example with its virtual host. */
  forgetGrant = (vhost: string): boolean => this.#grants.delete(vhost)

  /**
   * Creates the user, and gives it an entry, each only once: `PUT /api/users/{name}` and `PUT /api/permissions/{vhost}/{name}`.
   *
   * @returns false if the user cannot log in, or the virtual host does not exist
   */
  grant(client: HttpClient, vhost: string, permissions: Permissions): Promise<boolean> {
    const put = () =>
      client.put(path`/permissions/${vhost}/${this.credentials.username}`, permissions).catch(ignoreStatus(400, 404))
    const grant = async () => {
      this.#creation ??= this.#create(client)
      await this.#creation
      this.#login ??= pollThroughLag(client, () => this.#canLogIn(client), Boolean)
      const results = await Promise.all([this.#login, pollThroughLag(client, put, Boolean)])
      this.#changedAt = clock.now()
      return results.every(Boolean)
    }
    return this.#grants.getOrInsertComputed(vhost, () =>
      grant().catch((error) => {
        // A long command, such as `top`, tries again after an outage.
        this.#grants.delete(vhost)
        this.#login = undefined
        throw error
      }),
    )
  }

  /** Deletes the user with its entries: `DELETE /api/users/{name}`. @throws ToolError if it may be left */
  async remove(client: HttpClient): Promise<void> {
    await this.#creation?.catch(() => {})
    if (!this.mayExist) return
    const remove = () => client.delete(this.#path).catch(ignoreStatus(404))
    const status = await pollThroughLag(client, remove, (status) => status !== undefined || !this.#isNew)
    if (status === undefined && this.#lostWrite) throw this.#lostWrite
  }

  get #path(): string {
    return path`/users/${this.credentials.username}`
  }

  async #create(client: HttpClient): Promise<void> {
    // Unlike a password, a hash passes any credential validator. With its algorithm, it works whatever the default is.
    const salt = randomBytes(4)
    const hash = Buffer.concat([salt, createHash('sha256').update(salt).update(this.credentials.password).digest()])
    const body = {password_hash: hash.toString('base64'), hashing_algorithm: 'rabbit_password_hashing_sha256'}
    try {
      await client.put(this.#path, {...body, tags: this.#tags})
      this.mayExist = true
      this.#changedAt = clock.now()
    } catch (error) {
      if (error instanceof UnknownOutcome && !error.isSettled) this.#lostWrite = error
      this.mayExist ||= error instanceof UnknownOutcome || HttpError.is(error, 500, 503)
      if (!isForbidden(error)) this.#creation = undefined
      throw error
    }
  }

  /** The internal backend may not authenticate, and a gateway may check or replace the credentials. */
  async #canLogIn(client: HttpClient): Promise<boolean> {
    const whoami = client.withCredentials(this.credentials).get<{name: string}>('/whoami')
    return whoami.then(
      ({name}) => name === this.credentials.username,
      onStatus([401, 403], () => false),
    )
  }
}
