import * as permissions from '../../../client/api/permissions.js'
import * as session from '../../../client/api/session.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {shellQuote} from '../../../lib/shell_quote.js'
import {binding, exchange, permission, queue} from '../kinds/index.js'
import type {AccessLevel} from '../kinds/kind.js'
import type {Change} from './plan.js'

/** The user tags that grant each access level. */
const tagsByAccessLevel: Readonly<Record<AccessLevel, readonly string[]>> = {
  administrator: ['administrator'],
  policymaker: ['administrator', 'policymaker'],
  management: ['administrator', 'policymaker', 'monitoring', 'management'],
}

/**
 * Checks, before the first change, that the current user may apply all changes. Resource permissions are checked only
 * for administrators, because the API does not reveal them to other users.
 *
 * @throws ToolError (77) that names the missing tag or permission
 * @see https://www.rabbitmq.com/docs/management#permissions
 */
export async function assertAccess(client: HttpClient, changes: readonly Change[]): Promise<void> {
  const caller = await session.whoami(client)
  const callerTags = session.parseTags(caller.tags)
  for (const change of changes) {
    const access = requiredAccessLevel(change)
    if (tagsByAccessLevel[access].some((tag) => callerTags.includes(tag))) continue
    const problem = `user '${caller.name}' needs the tag ${access} to change ${change.kind.plural}`
    throw new ToolError(`${problem}: nothing was changed.`, 'noPermission')
  }
  if (!session.isAdministrator(caller)) return
  const plannedGrants = changes.filter(
    ({kind, action, item}) => kind === permission && action !== 'delete' && item.user === caller.name,
  )
  const grants = [
    ...plannedGrants.map(({item}) => item as unknown as permissions.Grant),
    ...(changes.some(requiresVhostPermission) ? await permissions.listForUser(client, caller.name) : []),
  ]
  const deniedChange = changes.find((change) => requiresVhostPermission(change) && !isPermitted(change, grants))
  if (!deniedChange) return
  const [quotedVhost, quotedUser] = [String(deniedChange.item.vhost), caller.name].map(shellQuote)
  throw new ToolError(
    `to delete queues, exchanges and bindings, even an administrator needs permissions in their virtual host: set_permissions -p ${quotedVhost} ${quotedUser} '.*' '.*' '.*'. Nothing was changed.`,
    'noPermission',
  )
}

/**
 * Replacing a queue requires a shovel, and replacing an exchange changes other users' permissions. Only administrators
 * can block users.
 */
function requiredAccessLevel({kind, action, blockedUsers = []}: Change): AccessLevel {
  if (action !== 'replace') return kind.access
  return kind === exchange || blockedUsers.length > 0 ? 'administrator' : 'policymaker'
}

/** The API deletes queues, exchanges and bindings as a client would, so even an administrator needs permissions. */
const requiresVhostPermission = ({kind, action}: Change) =>
  (action === 'delete' || action === 'replace') && [queue, exchange, binding].includes(kind)

function isPermitted({kind, item}: Change, grants: readonly permissions.Grant[]): boolean {
  const grant = grants.find(({vhost}) => vhost === item.vhost)
  if (!grant) return false
  if (kind !== binding) return matchesPermission(grant.configure, item.name)
  return matchesPermission(grant.write, item.destination) && matchesPermission(grant.read, item.source)
}

/** An empty pattern denies everything. A pattern that only Erlang can compile is left for the broker to check. */
function matchesPermission(pattern: string, name: unknown): boolean {
  try {
    return pattern !== '' && new RegExp(pattern, 'u').test(String(name))
  } catch {
    return true
  }
}
