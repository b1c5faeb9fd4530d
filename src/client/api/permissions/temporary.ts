import {HttpError, ToolError} from '../../../lib/errors.ts'
import {isObject, tryParse} from '../../../lib/json.ts'
import type {Access, AccessOptions, AccessProvider, HttpClient, SendAs} from '../../http/client.ts'
import type {HttpRequest} from '../../http/endpoint.ts'
import {DryRunEnd} from '../../http/guards.ts'
import {MissingPermission} from '../../http/missing_permission.ts'
import {listNeeds} from '../../http/needs.ts'
import * as session from '../session/index.ts'
import type {Delegation, Host} from './delegation.ts'

/** How often a request starts anew, as after the deletion of its temporary user. */
const maxAttempts = 5

interface Attempt<T> {
  client: HttpClient
  request: HttpRequest
  send: SendAs<T>
  /** The virtual hosts in which the sender needs an entry. */
  vhosts: readonly string[]
  rights: AccessOptions['rights']
  number: number
}

/**
 * rabbitmqctl needs no permissions. So where the broker refuses an internal administrator who has no entry in a virtual host,
 * a temporary user takes over. A refused request has no effect, and is repeated.
 */
export class TemporaryAccess implements AccessProvider {
  readonly #host: Host
  /** Loaded on demand, so that a caller with permissions does not pay for it. */
  #delegation: Delegation | undefined
  /** The virtual hosts in which the broker has accepted a request of the caller that needs an entry. */
  readonly #accepted = new Set<string>()
  #isClosed = false

  constructor(host: Host) {
    this.#host = host
  }

  async send<T>(client: HttpClient, request: HttpRequest, send: SendAs<T>, viewed?: readonly string[]): Promise<T> {
    // Afterwards the caller may be limited, or unable to delete a user.
    if (await mayChangeOwnAccount(client, request)) await this.#release()
    const vhosts = viewed ?? listNeeds(request).map(({vhost}) => vhost)
    return this.#attempt({client, request, send, vhosts, rights: viewed ? 'none' : 'all', number: 1})
  }

  async hold(client: HttpClient, vhost: string, options: AccessOptions): Promise<Access> {
    const {Delegation} = await import('./delegation.ts')
    if (this.#isClosed) return 'unavailable'
    this.#delegation ??= new Delegation(this.#host)
    return this.#delegation.hold(client, vhost, options)
  }

  async findLogin(client: HttpClient, vhosts: readonly string[]): Promise<string | undefined> {
    for (const vhost of new Set(vhosts).difference(this.#accepted)) await this.hold(client, vhost, {rights: 'all'})
    return (await this.#delegation?.findUser(client, vhosts, 'all'))?.credentials.username
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#release()
  }

  async #attempt<T>(attempt: Attempt<T>): Promise<T> {
    const {client, request, send, vhosts, rights, number} = attempt
    await this.#host.shutdown.stopIfTerminating()
    const user = await this.#delegation?.findUser(client, vhosts, rights)
    if (!user) return this.#attemptAsCaller(attempt)
    await assertOwnUserId(client, request)
    try {
      return await user.send(client, send)
    } catch (error) {
      if (number >= maxAttempts || !(await this.#delegation?.forgetIfDeleted(client, user, vhosts, error))) throw error
      // The API may hide things from the caller instead of refusing.
      if (rights === 'all') await this.#cure(client, vhosts)
      return this.#attempt({...attempt, number: number + 1})
    }
  }

  async #attemptAsCaller<T>(attempt: Attempt<T>): Promise<T> {
    const {client, request, send, vhosts, number} = attempt
    try {
      const response = await send()
      for (const vhost of vhosts) this.#accepted.add(vhost)
      return response
    } catch (error) {
      // The write with which a dry run ends shows whether the real run could begin.
      for (const needs of error instanceof DryRunEnd ? listNeeds(request) : [])
        await (await import('./prediction.ts')).assertPermitted(client, needs)
      const refused = number < maxAttempts ? listRefused(request, error) : []
      const accesses = await this.#cure(client, refused)
      // The caller's entry may be newer than the refusal.
      const mayHaveNewEntry = number === 1 && accesses.includes('lasting') && !HttpError.is(error, 500)
      if (!mayHaveNewEntry && !accesses.some((access) => typeof access === 'object')) throw error
      return this.#attempt({...attempt, vhosts: [...vhosts, ...refused], number: number + 1})
    }
  }

  /** Returns nothing unless the command can act in all the virtual hosts. */
  async #cure(client: HttpClient, refused: readonly string[]): Promise<Access[]> {
    const accesses: Access[] = []
    for (const vhost of refused) {
      this.#accepted.delete(vhost)
      const access = await this.hold(client, vhost, {rights: 'all', wasRefused: true})
      if (access === 'dryRun') client.warn(`a dry run creates no temporary user for vhost '${vhost}'.`)
      if (access === 'dryRun' || access === 'unavailable') return []
      accesses.push(access)
    }
    return accesses
  }

  async #release(): Promise<void> {
    this.#accepted.clear()
    await this.#delegation?.release(this.#isClosed)
  }
}

async function mayChangeOwnAccount(client: HttpClient, {method, path, body}: HttpRequest): Promise<boolean> {
  if (method === 'GET' || !/^\/api\/(users|(topic-)?permissions|definitions|all-configuration)\b/.test(path))
    return false
  const login = await client.login.getCredentials()
  if ('token' in login) return false
  // An import of queues may have one with the caller's name.
  const isInBody =
    /"(users|(topic_)?permissions)"/.test(`${body}`) && `${body}`.includes(JSON.stringify(login.username))
  return isInBody || path.split('/').includes(encodeURIComponent(login.username))
}

/** Returns the virtual hosts in which the broker may have refused a request for a missing entry. */
function listRefused(request: HttpRequest, error: unknown): string[] {
  const missing = MissingPermission.findInCauses(error)
  if (missing) return missing.otherCause === 'reserved-name' ? [] : [missing.vhost]
  // The refusal of a shovel becomes a 500 if it has a name with non-ASCII characters (3.13.7 to 4.3.6).
  const mayHaveCrashed = HttpError.is(error, 500) && request.path.startsWith('/api/parameters/')
  return mayHaveCrashed ? listNeeds(request).map(({vhost}) => vhost) : []
}

/** The temporary user needs the tag `impersonator` for the caller's own `user_id`, which must not let it forge another. */
async function assertOwnUserId(client: HttpClient, {path, body = ''}: HttpRequest): Promise<void> {
  const message = /^\/api\/exchanges\/[^/]+\/[^/]+\/publish\b/.test(path) && tryParse(body)
  const userId = isObject(message) && isObject(message.properties) ? message.properties.user_id : undefined
  const {name, tags} = await session.whoami(client)
  if (userId === undefined || userId === name || session.parseTags(tags).includes('impersonator')) return
  throw new ToolError(
    `the user_id of the message is '${userId}', but the user is '${name}': remove it, or give the user the impersonator tag.`,
    'noPermission',
  )
}
