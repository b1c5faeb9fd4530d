import {clock} from '../../../lib/clock.js'
import {HttpError, ignoreError, isForbidden, ToolError} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import type {Access, AccessOptions, AccessProvider, HttpClient} from '../../http/client.js'
import type {HttpRequest} from '../../http/endpoint.js'
import {DryRunEnd} from '../../http/guards.js'
import {findVhost, MissingPermission} from '../../http/missing_permission.js'
import {listNeeds, type VhostNeeds} from '../../http/needs.js'
import {isAddressable} from '../../http/path.js'
import * as session from '../session/index.js'
import {TemporaryEntry} from './temporary_entry.js'

/** The parts of a command's `Context` that this module uses. */
interface Host {
  /** Whether nothing may be written, even by a command that only reads. */
  isDryRun(): boolean
  /** See `Settings`. */
  mayResume: boolean
  shutdown: {addFinalHook(hook: () => Promise<void>): () => void; stopIfTerminating(): Promise<void>}
  io: {alert(...lines: string[]): void}
}

/** Time limits in seconds. They are separate from --timeout, since an entry must be removed after that has expired too. */
const timeouts = {grant: 120, removal: 10, leftoverCheck: 2}

/** How often a request is repeated with the same entry, which may not have reached every node yet. */
const maxRepetitions = 2

/**
 * rabbitmqctl needs no permissions, so an internal administrator without an entry in a virtual host gets a temporary one
 * there when the broker refuses a request. A refused request has no effect, and is repeated.
 */
export class TemporaryPermissions implements AccessProvider {
  readonly #host: Host
  /** The virtual hosts in which to remove an entry at the end, each with the last client that has used it. */
  readonly #used = new Map<string, HttpClient>()
  readonly #entries = new Map<string, TemporaryEntry>()
  /** The virtual hosts in which the user has a lasting entry, or cannot get a temporary one. */
  readonly #settled = new Set<string>()
  #removeHook: (() => void) | undefined
  #releases: Promise<unknown> = Promise.resolve()
  #isClosed = false

  constructor(host: Host) {
    this.#host = host
  }

  async send<T>(client: HttpClient, request: HttpRequest, send: () => Promise<T>): Promise<T> {
    // Afterwards the credentials may no longer work, and a renewal could overwrite what the command has set.
    if (await mayChangeOwnAccount(client, request)) await this.#release()
    const crashing = await listNeedsIfRefusalCrashes(client, request)
    let ids = await this.#cure(
      client,
      crashing.filter(({vhost}) => !this.#settled.has(vhost)),
    )
    for (let repetitions = 0; ;) {
      await this.#host.shutdown.stopIfTerminating()
      try {
        const response = await send()
        this.#recordUse(client, request)
        return response
      } catch (error) {
        const triedIds = ids
        ids = await this.#cure(client, listRefused(request, error, crashing))
        if (ids === '') throw error
        if (ids !== triedIds) continue
        // A 500 counts as a refusal only if the entry has been removed meanwhile.
        if (HttpError.is(error, 500) || ++repetitions > maxRepetitions) throw error
        await clock.sleep(100)
      }
    }
  }

  async hold(client: HttpClient, vhost: string, options: AccessOptions): Promise<Access> {
    const {rights, mustOwn = false, maxWaitMs = timeouts.grant * 1000} = options
    try {
      const user = await findEligibleUser(client)
      await this.#host.shutdown.stopIfTerminating()
      if (user === undefined || !isAddressable(vhost) || this.#isClosed) return 'unavailable'
      this.#used.set(vhost, client)
      this.#removeHook ??= this.#host.shutdown.addFinalHook(() => this.#release(this.#entries))
      const entry = this.#entries.getOrInsertComputed(vhost, () => new TemporaryEntry(vhost, user))
      const id = await entry.hold(this.#detach(client, Math.min(client.remainingMs, maxWaitMs) / 1000), rights, mustOwn)
      return id === undefined ? 'lasting' : {id}
    } catch (error) {
      if (error instanceof DryRunEnd) return 'dryRun'
      // The virtual host or the internal user does not exist (400), or a gateway refuses the request.
      if (error instanceof HttpError || isForbidden(error)) return 'unavailable'
      if (!(error instanceof ToolError)) throw error
      throw new ToolError(`temporary permissions in vhost '${vhost}' could not be set: ${error.summary}.`, error.exit)
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#release()
    await this.#host.shutdown.stopIfTerminating()
    this.#removeHook?.()
  }

  #recordUse(client: HttpClient, request: HttpRequest): void {
    const vhost = this.#host.mayResume ? findVhost(request.path) : listNeeds(request)[0]?.vhost
    if (vhost !== undefined) this.#used.set(vhost, client)
  }

  /** Returns the IDs of the temporary entries with which a refused request may succeed, or '' if there are none. */
  async #cure(client: HttpClient, refused: readonly VhostNeeds[]): Promise<string> {
    let ids = ''
    for (const {vhost, needs} of refused) {
      const access = await this.hold(client, vhost, {rights: needs.length > 0 ? 'all' : 'none'})
      if (access === 'dryRun') client.warn(`a dry run sets no temporary permissions in vhost '${vhost}'.`)
      if (typeof access === 'object') ids += access.id
      else this.#settled.add(vhost)
    }
    return ids
  }

  #detach(client: HttpClient, timeout: number): HttpClient {
    return client.detach(timeout).withGuard(() => {
      if (this.#host.isDryRun()) throw new DryRunEnd()
    })
  }

  /** Also waits for earlier calls. @param selected a signal leaves no time to look for leftovers in the others */
  async #release(selected: ReadonlyMap<string, unknown> = this.#used): Promise<void> {
    const used = [...this.#used]
      .filter(([vhost]) => selected.has(vhost))
      .map(([vhost, client]) => ({vhost, client, entry: this.#entries.get(vhost)}))
    this.#used.clear()
    this.#entries.clear()
    const release = async ({vhost, client, entry}: (typeof used)[number]) => {
      const detached = this.#detach(client, entry ? timeouts.removal : timeouts.leftoverCheck)
      try {
        // A request may have succeeded only because a killed run has left its entry.
        const name = entry?.user ?? (await findEligibleUser(detached))
        if (name !== undefined) await (entry ?? new TemporaryEntry(vhost, name)).release(detached)
      } catch (error) {
        if (error instanceof ToolError && entry?.wasWritten) this.#warnOfLeftover(client, entry, error)
        else if (!(error instanceof DryRunEnd)) ignoreError(ToolError)(error)
      }
    }
    this.#releases = Promise.all([this.#releases, mapConcurrently(used, release)])
    await this.#releases
  }

  #warnOfLeftover(client: HttpClient, {vhost, user}: TemporaryEntry, error: ToolError): void {
    this.#host.io.alert(
      `Warning: temporary permissions may be left: ${error.summary}.`,
      `To remove them, run: rmqctl ${client.formatCommand(['clear_permissions', '-p', vhost, user])}`,
    )
  }
}

/** Returns the user's name if it is an administrator whose permissions may be in the internal database. */
async function findEligibleUser(client: HttpClient): Promise<string | undefined> {
  if ('token' in (await client.login.getCredentials())) return undefined
  const user = await session.whoami(client)
  return session.isAdministrator(user) && user.is_internal_user !== false && isAddressable(user.name)
    ? user.name
    : undefined
}

async function mayChangeOwnAccount(client: HttpClient, {method, path, body}: HttpRequest): Promise<boolean> {
  if (method === 'GET' || !/^\/api\/(users|permissions|definitions|all-configuration)\b/.test(path)) return false
  const login = await client.login.getCredentials()
  if ('token' in login) return false
  return path.endsWith(`/${encodeURIComponent(login.username)}`) || `${body}`.includes(JSON.stringify(login.username))
}

/** A refusal of these requests becomes a 500 if it has a name with non-ASCII characters (3.13.7 to 4.3.6). */
async function listNeedsIfRefusalCrashes(client: HttpClient, request: HttpRequest): Promise<VhostNeeds[]> {
  if (request.method === 'GET' || !/\/(get|publish)$|^\/api\/parameters\//.test(request.path)) return []
  const {username = ''} = (await client.login.getCredentials()) as {username?: string}
  return listNeeds(request).filter(({vhost}) => /%[c-f]/i.test(request.path + encodeURIComponent(vhost + username)))
}

function listRefused({body = ''}: HttpRequest, error: unknown, crashing: VhostNeeds[]): VhostNeeds[] {
  const missing = MissingPermission.findInCauses(error)
  if (missing) return missing.otherCause === 'reserved-name' ? [] : [missing]
  // If the 500 has another cause, such a fetch has removed its messages.
  return HttpError.is(error, 500) && !/"ackmode": ?"\w+_false"/.test(body) ? crashing : []
}
