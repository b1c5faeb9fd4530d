import * as overview from '../../client/api/overview.js'
import {hasAccess, listAccessibleVhosts} from '../../client/api/session/access.js'
import * as session from '../../client/api/session/index.js'
import * as vhosts from '../../client/api/vhosts.js'
import {VhostNotFound} from '../../client/broker_errors.js'
import {isAddressable} from '../../client/http/path.js'
import {compareBytes} from '../../lib/byte_order.js'
import {ignoreError, isAccessDenied, ResponseOverdue, TooLarge, type ToolError} from '../../lib/errors.js'
import {mapInOrder} from '../../lib/parallel.js'
import {formatList} from '../../lib/text.js'
import type {ConnectedCommand} from '../connection/connected_command.js'

interface VhostList<R> {
  /** Lists the items of a virtual host, or those of all with their `vhost`. */
  list(vhost: string | undefined): Promise<R[]>
  /** Whether the list is long if there are many queues or exchanges. */
  growsWithTopology: boolean
}

/**
 * Lists the items of all virtual hosts, each with a `vhost` field. It uses cluster-wide requests, unless they would be or
 * turn out to be too large. A monitoring user also sees the names of virtual hosts that it cannot access. They are skipped
 * with a note.
 *
 * @returns the items in batches: all at once, or those of each virtual host in the order of their names
 * @throws ToolError (77) if the user can access none
 */
export async function* listInAllVhosts<R extends object>(
  {client, io}: ConnectedCommand,
  {list, growsWithTopology}: VhostList<R>,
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
  const refusals = new Map<string, ToolError>()
  const listIfAccessible = async (vhost: string) => {
    try {
      return (await list(vhost)).map((item) => Object.assign(item, {vhost}))
    } catch (error) {
      // The virtual host has been deleted since it was listed.
      if (error instanceof VhostNotFound) return []
      if (!isAccessDenied(error) || (await hasAccess(client, vhost))) throw error
      refusals.set(vhost, error as ToolError)
      return []
    }
  }
  let hidden = names.filter((name) => !accessible.has(name))
  if (all) {
    // Whether a list needs permissions depends on the RabbitMQ version, so one virtual host stands for all.
    const sample = hidden.find(isAddressable)
    if (sample !== undefined) await listIfAccessible(sample)
    if (sample !== undefined && refusals.size === 0) hidden = []
    const omitted = new Set<unknown>(hidden)
    yield all.filter((item) => !omitted.has((item as {vhost?: string}).vhost))
  } else {
    yield* mapInOrder(names.toSorted(compareBytes), listIfAccessible)
    hidden = names.filter((name) => refusals.has(name))
  }
  if (hidden.length === names.length && refusals.size > 0) throw [...refusals.values()][0]
  if (hidden.length === 0) return
  const quoted = hidden.map((name) => `'${name}'`)
  io.warn(
    `Note: the list omits the virtual hosts in which user '${user.name}' has no permissions: ${formatList(quoted, 10)}.`,
  )
}
