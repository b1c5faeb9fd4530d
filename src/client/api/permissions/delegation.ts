import {HttpError, ignoreError, isForbidden, ToolError} from '../../../lib/errors.ts'
import {cachePerClient} from '../../http/cache.ts'
import type {Access, AccessOptions, HttpClient} from '../../http/client.ts'
import {DryRunEnd} from '../../http/guards.ts'
import {MissingPermission} from '../../http/missing_permission.ts'
import {isAddressable} from '../../http/path.ts'
import * as session from '../session/index.ts'
import * as users from '../users/index.ts'
import {exists as vhostExists} from '../vhosts/access.ts'
import {find, type Permissions} from './grant.ts'
import {listTopicsForUser} from './index.ts'
import {removeLeftovers} from './leftovers.ts'
import {findLasting} from './marker.ts'
import {isRefusal, TemporaryUser} from './temporary_user.ts'

/** The parts of a command's `Context` that this module uses. */
export interface Host {
  /** Whether nothing may be written, even by a command that only reads. */
  isDryRun(): boolean
  shutdown: {addFinalHook(hook: () => Promise<void>): () => void; stopIfTerminating(): Promise<void>}
  io: {alert(...lines: string[]): void}
}

type Rights = AccessOptions['rights']

/** From 4.3 on, only an administrator is told that its entry has not reached a node yet. Others get 404. */
const roles: Record<Rights, {tags: string; permissions: Permissions}> = {
  all: {tags: 'administrator,impersonator', permissions: {configure: '.*', write: '.*', read: '.*'}},
  none: {tags: 'monitoring', permissions: {configure: '^$', write: '^$', read: '^$'}},
}

/** Time limits in seconds. They are separate from --timeout, since a user must be deleted after that has expired too. */
const timeouts = {grant: 120, removal: 10}

interface Delegate {
  user: TemporaryUser
  /** The client that has created the user, and will delete it. */
  client: HttpClient
  /** The virtual hosts in which the user stands in for the caller. */
  vhosts: Set<string>
}

/** The temporary users of one run on one cluster, at most one for each kind of rights, and where they act for the caller. */
export class Delegation {
  readonly #host: Host
  readonly #delegates = new Map<Rights, Delegate>()
  /** The entries that a person has set for the caller, by virtual host. */
  readonly #lasting = new Map<string, Permissions>()
  #cleanup: Promise<void> | undefined
  #removals: Promise<unknown> = Promise.resolve()
  #removeHook: (() => void) | undefined
  #isClosed = false

  constructor(host: Host) {
    this.#host = host
  }

  /** See `HttpClient.holdAccess`. */
  async hold(client: HttpClient, vhost: string, options: AccessOptions): Promise<Access> {
    const {rights, wasRefused = false, maxWaitMs} = options
    if (this.#standsIn('all', vhost) || this.#standsIn(rights, vhost)) return {isNew: false}
    if (wasRefused) this.#lasting.delete(vhost)
    if (this.#lasting.has(vhost)) return 'lasting'
    return this.#attempt(client, vhost, maxWaitMs, async (detached) => {
      const name = await findAdministrator(detached)
      if (name === undefined || !isAddressable(vhost)) return 'unavailable'
      const entry = await findLasting(detached, vhost, name)
      if (entry) this.#lasting.set(vhost, entry)
      if (entry) return 'lasting'
      if (!(await mayDelegate(detached, vhost, rights))) return 'unavailable'
      const delegate = await this.#grant(client, detached, vhost, rights, roles[rights].permissions)
      delegate?.vhosts.add(vhost)
      return delegate ? {isNew: true} : 'unavailable'
    })
  }

  /**
   * Returns the user that sends a request that involves these virtual hosts, or `undefined` if the caller does.
   *
   * @throws ToolError (77) for the rights `none` if there is no such user, since the API would hide things from the caller
   */
  async findUser(client: HttpClient, vhosts: readonly string[], rights: Rights): Promise<TemporaryUser | undefined> {
    const others = vhosts.filter((vhost) => !this.#standsIn('all', vhost))
    if (vhosts.length > 0 && others.length === 0) return this.#delegates.get('all')?.user
    if (rights === 'all' && others.length === vhosts.length) return undefined
    for (const vhost of rights === 'all' ? others : vhosts) {
      if (await this.#join(client, vhost, rights)) continue
      if (rights === 'all') return undefined
      throw new ToolError(`no temporary user can read vhost '${vhost}'.`, 'noPermission')
    }
    return this.#delegates.get(rights)?.user
  }

  /** After a request of a temporary user has failed: whether someone has deleted that user, or one of the entries. */
  async forgetIfDeleted(client: HttpClient, user: TemporaryUser, vhosts: readonly string[], error: unknown) {
    if (!isRefusal(error)) return false
    const {username} = user.credentials
    const [exists, entries] = await Promise.all([
      users.exists(client, username),
      Promise.all(vhosts.map((vhost) => find(client, vhost, username))),
    ])
    const revoked = vhosts.filter((_, index) => entries[index] === undefined)
    for (const [rights, delegate] of [...this.#delegates].filter(([, each]) => each.user === user)) {
      if (!exists) this.#delegates.delete(rights)
      for (const vhost of revoked) delegate.vhosts.delete(vhost)
    }
    for (const vhost of revoked) user.forgetGrant(vhost)
    const missing = MissingPermission.findInCauses(error)
    if (missing) missing.hadFullAccess = revoked.length === 0
    return revoked.length > 0
  }

  /** Deletes the users. @param isFinal whether no other may be created afterwards */
  async release(isFinal: boolean): Promise<void> {
    this.#isClosed = isFinal
    this.#lasting.clear()
    await Promise.all([this.#removeUsers(), this.#cleanup])
    await this.#host.shutdown.stopIfTerminating()
    if (isFinal) this.#removeHook?.()
  }

  #standsIn = (rights: Rights, vhost: string): boolean => this.#delegates.get(rights)?.vhosts.has(vhost) === true

  /** Gives a user an entry in one of several virtual hosts. Where the caller has one too, its limits apply. */
  async #join(client: HttpClient, vhost: string, rights: Rights): Promise<boolean> {
    if (typeof (await this.hold(client, vhost, {rights})) === 'string' && !this.#lasting.has(vhost)) return false
    const {configure, write, read} = (rights === 'all' && this.#lasting.get(vhost)) || roles[rights].permissions
    const result = await this.#attempt(client, vhost, undefined, (detached) =>
      this.#grant(client, detached, vhost, rights, {configure, write, read}),
    )
    return typeof result === 'object'
  }

  async #grant(client: HttpClient, detached: HttpClient, vhost: string, rights: Rights, permissions: Permissions) {
    const {name} = await session.whoami(detached)
    await this.#host.shutdown.stopIfTerminating()
    if (this.#isClosed) return undefined
    this.#removeHook ??= this.#host.shutdown.addFinalHook(() => this.#removeUsers())
    const delegate = this.#delegates.getOrInsertComputed(rights, () => ({
      user: new TemporaryUser(name, roles[rights].tags, client.brokerTime),
      client,
      vhosts: new Set(),
    }))
    // A batch may have begun with a dry run, whose client cannot write.
    if (!delegate.user.mayExist) delegate.client = client
    if (!(await delegate.user.grant(detached, vhost, permissions))) return undefined
    this.#cleanup ??= removeLeftovers(this.#detach(client, timeouts.removal)).catch(ignoreError(ToolError))
    return delegate
  }

  /** Runs `work` with a client whose writes do not count as the command's. */
  async #attempt<T>(
    client: HttpClient,
    vhost: string,
    maxWaitMs: number | undefined,
    work: (detached: HttpClient) => Promise<T>,
  ): Promise<T | 'dryRun' | 'unavailable'> {
    const timeout = Math.min(client.remainingMs, maxWaitMs ?? timeouts.grant * 1000) / 1000
    try {
      return await work(this.#detach(client, timeout))
    } catch (error) {
      if (error instanceof DryRunEnd) return 'dryRun'
      if (error instanceof HttpError || isForbidden(error)) return 'unavailable'
      if (!(error instanceof ToolError)) throw error
      throw new ToolError(`a temporary user for vhost '${vhost}' could not be set up: ${error.summary}.`, error.exit)
    }
  }

  #detach(client: HttpClient, timeout: number): HttpClient {
    return client.detach(timeout).withGuard(() => {
      if (this.#host.isDryRun()) throw new DryRunEnd()
    })
  }

  /** Also waits for earlier calls. */
  async #removeUsers(): Promise<void> {
    const remove = ({user, client}: Delegate) =>
      user.remove(this.#detach(client, timeouts.removal)).catch((error) => {
        if (!(error instanceof ToolError)) throw error
        this.#host.io.alert(
          `Warning: a temporary user may be left: ${error.summary}.`,
          `To delete it, run: rmqctl ${client.formatCommand(['delete_user', user.credentials.username])}`,
        )
      })
    this.#removals = Promise.all([this.#removals, ...this.#delegates.values().map(remove)])
    this.#delegates.clear()
    await this.#removals
  }
}

/** Returns the caller's name if it is an administrator whose permissions may be in the internal database. */
async function findAdministrator(client: HttpClient): Promise<string | undefined> {
  if (await session.isExternal(client)) return undefined
  const user = await session.whoami(client)
  return session.isAdministrator(user) && isAddressable(user.name) ? user.name : undefined
}

/** On 3.x, only a request for the user tells whether another backend has authenticated it. */
const isInternal = cachePerClient(async (client) => {
  const user = await session.whoami(client)
  return user.is_internal_user ?? users.exists(client, user.name)
})

/** The caller's topic permissions would not limit a temporary user, so there is none where it has any. */
async function mayDelegate(client: HttpClient, vhost: string, rights: Rights): Promise<boolean> {
  if (client.account.forbidsTemporaryUsers || !(await isInternal(client))) return false
  if (rights === 'none') return true
  const {name} = await session.whoami(client)
  const [exists, topicGrants] = await Promise.all([vhostExists(client, vhost), listTopicsForUser(client, name)])
  return exists && topicGrants.every((grant) => grant.vhost !== vhost)
}
