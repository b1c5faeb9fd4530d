import {describeMissingAccess} from '../../client/api/session/access.ts'
import * as session from '../../client/api/session/index.ts'
import {withNameSuggestion} from '../../client/api/vhosts/access.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {mapInOrder} from '../../lib/parallel.ts'
import type {ConnectedCommand} from '../connection/connected_command.ts'

const maxVhostsToSearch = 20

interface EmptyList {
  /** The virtual host that was listed; `undefined` if the list spans all. */
  vhost: string | undefined
  /** The value of --vhost on the command line; `undefined` without that flag, even if RMQCTL_VHOST or the profile has one. */
  explicitVhost: string | undefined
  /** Whether the API returns the whole list or refuses it, as for the queues of one virtual host. */
  isComplete: boolean
  /** Fetches the same list with the same filters in another virtual host, to decide whether to suggest --all-vhosts. */
  listIn(vhost: string): Promise<unknown[]>
}

/** Returns whether it has warned. It is silent in compatibility mode, because rabbitmqctl does not report this. */
export async function warnOfMissingVhost({client, io}: ConnectedCommand, vhost: string | undefined): Promise<boolean> {
  if (vhost === undefined || io.options.isCompatibilityMode) return false
  // The list has succeeded, so a failed lookup must not change the exit code.
  if ((await vhosts.exists(client, vhost).catch(ignoreError(ToolError))) !== false) return false
  io.warn(...(await withNameSuggestion(client, vhost, await vhosts.explainNotFound(client, vhost))).lines)
  return true
}

/**
 * Tells the user why a list may be empty, for example because the API omits objects that the user has no access to.
 *
 * @returns whether the caller should print the empty list; on a terminal, the warning of a missing virtual host replaces it
 */
export async function explainEmptyList(command: ConnectedCommand, list: EmptyList): Promise<boolean> {
  const {client, io, printer} = command
  const {listOptions} = printer
  const isInteractive = printer.formatterName === 'aligned'
  if (await warnOfMissingVhost(command, list.explicitVhost)) return !isInteractive
  listOptions.hint = isInteractive && listOptions.emptyText !== undefined ? await findHint(client, list) : undefined
  if (listOptions.hint !== undefined || list.isComplete) return true
  const user = await session.whoami(client)
  if (!session.canMonitor(user))
    io.warn(`Note: the list is limited to objects visible to user '${user.name}': check as a monitoring user.`)
  return true
}

async function findHint(client: HttpClient, {vhost, explicitVhost, listIn}: EmptyList): Promise<string | undefined> {
  const missingAccess = await describeMissingAccess(client, vhost)
  if (missingAccess !== undefined || vhost === undefined || explicitVhost !== undefined) return missingAccess
  const others = (await vhosts.listNames(client)).filter((name) => name !== vhost)
  for await (const items of mapInOrder(others.slice(0, maxVhostsToSearch), (name) => listIn(name).catch(() => [])))
    if (items.length > 0) return 'To include other virtual hosts, add --all-vhosts.'
  return undefined
}
