import {describeMissingAccess} from '../../../client/api/session/access.ts'
import * as session from '../../../client/api/session/index.ts'
import * as vhosts from '../../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import {type AccessLevel, checkTag} from '../../preflight.ts'
import {kinds, vhost} from '../kinds/index.ts'
import type {Kind} from '../kinds/kind.ts'
import {ItemFilter} from './item_filter.ts'

/**
 * All types under `parameters`, including operator policies and limits, require `policymaker`. If a user could dump
 * only some of them, `apply --prune` with that dump would delete the others.
 */
function tagToRead(kind: Kind): AccessLevel {
  if (kind === vhost) return 'management'
  return kind.category === 'parameters' ? 'policymaker' : kind.access
}

/**
 * Lists the object types to read from a broker. An administrator reads all. Other users read those that the filter selects
 * or, without a filter, those that a policymaker can see.
 *
 * @param onlyVhost the virtual host to read, or `undefined` for all virtual hosts
 * @throws ToolError (77) if the user cannot list all objects of those types
 */
export async function listReadableKinds(client: HttpClient, onlyVhost?: string, filter = new ItemFilter()) {
  const user = await session.whoami(client)
  if (session.isAdministrator(user)) return kinds
  if (onlyVhost === undefined)
    throw new ToolError(
      `user '${user.name}' needs the administrator tag to read all virtual hosts of ${client.url}: select one with --vhost.`,
      'noPermission',
    )
  const selected = kinds.filter(filter.isEmpty ? (kind) => tagToRead(kind) !== 'administrator' : filter.matchesKind)
  for (const kind of selected) {
    const problem = await checkTag(client, {purpose: `read the ${kind.plural} of ${client.url}`, tag: tagToRead(kind)})
    if (problem) throw new ToolError(`${problem}.`, 'noPermission')
  }
  const missingAccess = await describeMissingAccess(client, onlyVhost)
  if (missingAccess) throw new ToolError(missingAccess, 'noPermission')
  return selected
}

/** Throws a ToolError (65) if the virtual host is missing on the source, which would look as if nothing differed. */
export async function assertSourceVhost(client: HttpClient, name: string | undefined): Promise<void> {
  if (name !== undefined && !(await vhosts.exists(client, name)))
    throw new ToolError(`virtual host '${name}' does not exist on the source cluster, ${client.url}.`, 'dataError')
}
