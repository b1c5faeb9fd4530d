import {type Denial, ignoreError, ToolError} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'
import type {MissingPermission} from '../../http/missing_permission.ts'
import type {Need} from '../../http/needs.ts'
import {find as findGrant, isFullAccess} from '../permissions/grant.ts'
import {exists as vhostExists} from '../vhosts/access.ts'
import {canMonitor, describeGrant, parseTags, whoami} from './index.ts'

/**
 * Tells whether an error is a refused `login` or a missing `permission`, if necessary with `GET /api/whoami` (cached).
 *
 * @returns `undefined` for a missing tag, for a refusal by rmqctl, a gateway or a tunnel, and for any other error
 */
export async function findDenial(
  client: HttpClient,
  error: unknown,
): Promise<Exclude<Denial, 'tagOrPermission'> | undefined> {
  if (!(error instanceof ToolError)) return undefined
  if (error.denial !== 'tagOrPermission') return error.denial
  const user = await whoami(client).catch(ignoreError(ToolError))
  const hasTag = parseTags(user?.tags ?? []).some((tag) => tag === 'policymaker' || tag === 'administrator')
  return hasTag ? 'permission' : undefined
}

/**
 * Lists what cures a refusal, one line each: `GET /api/whoami`, and `GET /api/vhosts/{vhost}` or
 * `GET /api/permissions/{vhost}/{user}` if it may have another cause than a missing permission.
 *
 * @param commandNeeds what the command needs besides the refused request, including its temporary objects
 */
export async function listRemedies(client: HttpClient, missing: MissingPermission, commandNeeds: readonly Need[] = []) {
  const {vhost, otherCause, needs, hadFullAccess} = missing
  if (otherCause === 'reserved-name') return ["Names that start with 'amq.' are reserved. Choose another name."]
  const user = await whoami(client)
  // The API hides virtual hosts from a user without the monitoring tag.
  if (otherCause === 'missing-vhost' && canMonitor(user) && !(await vhostExists(client, vhost)))
    return [`Virtual host '${vhost}' does not exist.`]
  const grant = otherCause && (await findGrant(client, vhost, user.name).catch(ignoreError(ToolError)))
  const limitAdvice = 'check max-connections with list_vhost_limits and list_user_limits, or send fewer at once.'
  const mayBeLimited = (grant || hadFullAccess) && otherCause === 'connection-limit'
  if (hadFullAccess || (grant && isFullAccess(grant)))
    return mayBeLimited ? [`The user has permissions, but each such request opens a connection: ${limitAdvice}`] : []
  const ownNeeds = needs.filter(({pattern}) => commandNeeds.length === 0 || !/^rmqctl|\.rmqctl$/.test(pattern))
  const advice = await describeGrant(client, vhost, [...commandNeeds, ...ownNeeds])
  return mayBeLimited ? [advice, `If the user's permissions already match the name, ${limitAdvice}`] : [advice]
}
