import * as permissions from '../../../client/api/permissions.js'
import * as session from '../../../client/api/session.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {shellWord} from '../../../lib/shell_quote.js'
import {binding, exchange, permission, queue} from '../kinds/index.js'
import type {Access} from '../kinds/kind.js'
import type {Change} from './plan.js'

/** The tags that let a user make changes, for each kind of access. */
const tagsFor: Readonly<Record<Access, readonly string[]>> = {
  administrator: ['administrator'],
  policymaker: ['administrator', 'policymaker'],
  management: ['administrator', 'policymaker', 'monitoring', 'management'],
}

/**
 * Checks before the first change what the user may do. Of others than administrators the API does not tell which names they
 * may configure.
 *
 * @throws ToolError (77) that says what is missing
 */
export async function expectAccess(client: HttpClient, changes: readonly Change[]): Promise<void> {
  const caller = await session.whoami(client)
  const own = session.parseTags(caller.tags)
  const refused = changes.find((change) => !tagsFor[accessFor(change)].some((tag) => own.includes(tag)))
  if (refused) {
    const {plural} = refused.kind
    const access = accessFor(refused)
    throw new ToolError(
      `user '${caller.name}' needs the tag ${access} to change ${plural}: nothing was changed.`,
      'noPermission',
    )
  }
  if (!session.isAdministrator(caller)) return
  const granted = changes.filter(
    ({kind, action, item}) => kind === permission && action !== 'delete' && item.user === caller.name,
  )
  const grants = [
    ...granted.map(({item}) => item as unknown as permissions.Grant),
    ...(changes.some(deletesLikeClient) ? await permissions.listForUser(client, caller.name) : []),
  ]
  const closed = changes.find((change) => deletesLikeClient(change) && !isPermitted(change, grants))
  if (!closed) return
  const [where, who] = [String(closed.item.vhost), caller.name].map(shellWord)
  throw new ToolError(
    `to delete queues, exchanges and bindings, even an administrator needs permissions in their virtual host: set_permissions -p ${where} ${who} '.*' '.*' '.*'. Nothing was changed.`,
    'noPermission',
  )
}

/** A replaced queue needs a shovel, and a replaced exchange the permissions of others. Only administrators can keep users out. */
function accessFor({kind, action, keepOut = []}: Change): Access {
  if (action !== 'replace') return kind.access
  return kind === exchange || keepOut.length > 0 ? 'administrator' : 'policymaker'
}

/** The API deletes these as a client would, so that even an administrator needs permission. */
const deletesLikeClient = ({kind, action}: Change) =>
  (action === 'delete' || action === 'replace') && [queue, exchange, binding].includes(kind)

function isPermitted({kind, item}: Change, grants: readonly permissions.Grant[]): boolean {
  const grant = grants.find(({vhost}) => vhost === item.vhost)
  if (!grant) return false
  if (kind !== binding) return matches(grant.configure, item.name)
  return matches(grant.write, item.destination) && matches(grant.read, item.source)
}

/** An empty pattern denies everything. Of patterns that only Erlang knows the broker has the last word. */
function matches(pattern: string, name: unknown): boolean {
  try {
    return pattern !== '' && new RegExp(pattern, 'u').test(String(name))
  } catch {
    return true
  }
}
