import * as overview from '../../client/api/overview.ts'
import {noRights} from '../../client/api/permissions/grant.ts'
import {hasAccess, listAccessibleVhosts} from '../../client/api/session/access.ts'
import * as session from '../../client/api/session/index.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import {VhostNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {isAddressable} from '../../client/http/path.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {type ExitName, ignoreError, isAccessDenied, ResponseOverdue, TooLarge, ToolError} from '../../lib/errors.ts'
import {mapInOrder} from '../../lib/parallel.ts'
import {formatList, selectPlural} from '../../lib/text.ts'
import type {Condition} from '../views/conditions.ts'

export interface VhostList<R> {
  /** For `undefined`, this lists the objects of all virtual hosts, each with a `vhost` field. */
  list(vhost: string | undefined): Promise<R[]>
  /** Whether the list grows with the number of queues or exchanges. If so, a large cluster is read one virtual host at a time. */
  growsWithTopology: boolean
  conditions: readonly Condition[]
  /** Receives the virtual hosts that `conditions` accept and the user can see but not access, as with the monitoring tag. */
  onOmitted(vhosts: string[]): void
}

/**
 * Fetches the objects of a list for --all-vhosts, each with a `vhost` field. It reads each virtual host separately if
 * the cluster is large, or if a response is too large or overdue.
 *
 * @returns one batch of all objects, or one for each virtual host, in byte order of their names
 * @throws ToolError (77) if the user can see virtual hosts, but can access none of them
 */
export async function* listInAllVhosts<R extends object>(
  client: HttpClient,
  {list, growsWithTopology, conditions, onOmitted}: VhostList<R>,
): AsyncGenerator<R[]> {
  const [names, user, isLarge] = await Promise.all([
    vhosts.listNames(client),
    session.whoami(client),
    growsWithTopology && overview.isLarge(client, 'queues', 'exchanges'),
  ])
  if (names.length === 0) return
  const mayHaveHidden = session.canMonitor(user) && !session.isAdministrator(user)
  const [all, accessible] = await Promise.all([
    isLarge ? undefined : list(undefined).catch(ignoreError(TooLarge)).catch(ignoreError(ResponseOverdue)),
    mayHaveHidden && !isLarge ? listAccessibleVhosts(client) : new Set(names),
  ])
  const reader = new VhostReader(client, list)
  let hidden: string[]
  if (all) {
    hidden = await reader.confirmHidden(names.filter((name) => !accessible.has(name)))
    const omitted = new Set<unknown>(hidden)
    yield all.filter((item) => !omitted.has((item as {vhost?: string}).vhost))
  } else {
    yield* mapInOrder(names.toSorted(compareBytes), (vhost) => reader.listIfAccessible(vhost))
    hidden = names.filter((name) => reader.refusals.has(name))
  }
  const [firstRefusal] = reader.refusals.values()
  if (hidden.length === names.length && firstRefusal) throw firstRefusal
  onOmitted(
    hidden.filter((name) => !conditions.some(({column, findViolation}) => column === 'vhost' && findViolation(name))),
  )
}

/** Call this after printing a list that omits the virtual hosts in `hidden`. @throws ToolError (3, or `exit`) if there are any */
export async function assertComplete(
  client: HttpClient,
  hidden: readonly string[],
  subject = 'list',
  exit: ExitName = 'partial',
): Promise<void> {
  const [first] = hidden
  if (first === undefined) return
  const {name} = await session.whoami(client)
  const quoted = hidden.map((vhost) => `'${vhost}'`)
  throw new ToolError(
    `the ${subject} omits ${selectPlural(hidden, 'vhost')} ${formatList(quoted, 10)}, in which user '${name}' has no permissions.`,
    exit,
    {notes: [await describeCure(client, first)]},
  )
}

/** Says how the user gets to see what the API hides in a virtual host. */
export async function describeCure(client: HttpClient, vhost: string): Promise<string> {
  const user = await session.whoami(client)
  if (await session.isExternal(client)) return session.describeGrant(client, vhost)
  if (session.isAdministrator(user)) return `${session.noTemporaryUserReason}.`
  return `An entry without rights is enough. To set one as an administrator, run: rmqctl ${session.formatGrantCommand(client, vhost, user, noRights)}`
}

/** Lists the items of one virtual host at a time, and records the virtual hosts to which the broker denies access. */
class VhostReader<R extends object> {
  /** The error of each denied request, by virtual host. */
  readonly refusals = new Map<string, ToolError>()
  readonly #client: HttpClient
  readonly #list: VhostList<R>['list']

  constructor(client: HttpClient, list: VhostList<R>['list']) {
    this.#client = client
    this.#list = list
  }

  async listIfAccessible(vhost: string): Promise<R[]> {
    try {
      return (await this.#list(vhost)).map((item) => Object.assign(item, {vhost}))
    } catch (error) {
      // The virtual host has been deleted since it was listed.
      if (error instanceof VhostNotFound) return []
      if (!isAccessDenied(error) || (await hasAccess(this.#client, vhost))) throw error
      this.refusals.set(vhost, error as ToolError)
      return []
    }
  }

  /**
   * Returns all of `withoutPermissions` or none. Only some RabbitMQ versions require permissions for listing, so it
   * tries one of these virtual hosts.
   */
  async confirmHidden(withoutPermissions: string[]): Promise<string[]> {
    const sample = withoutPermissions.find(isAddressable)
    if (sample === undefined) return withoutPermissions
    await this.listIfAccessible(sample)
    return this.refusals.has(sample) ? withoutPermissions : []
  }
}
