import {compileBytePatterns} from '../../../model/byte_pattern.ts'
import type {HttpClient} from '../../http/client.ts'
import {MissingPermission} from '../../http/missing_permission.ts'
import type {VhostNeeds} from '../../http/needs.ts'
import * as session from '../session/index.ts'
import {findOwn} from './index.ts'

/**
 * Predicts a refusal from the caller's entry, which only an internal administrator can read:
 * `GET /api/permissions/{vhost}/{user}`. Needs without a `name` are skipped.
 *
 * @throws MissingPermission (77)
 */
export async function assertPermitted(client: HttpClient, {vhost, needs}: VhostNeeds): Promise<void> {
  const caller = await session.whoami(client)
  const grants = session.isAdministrator(caller) ? await findOwn(client, [vhost]) : undefined
  if (!grants || (grants.length === 0 && (await client.holdAccess(vhost, {rights: 'all'})) !== 'unavailable')) return
  // An empty pattern permits nothing.
  const denied = needs.find(
    ({access, name}) => name && compileBytePatterns([grants[0]?.[access] || '^$'])(name)(0) === false,
  )
  if (!denied) return
  const message = `user '${caller.name}' has no permission to ${denied.access} '${denied.name}' in vhost '${vhost}'.`
  throw new MissingPermission(client.url, vhost, message, undefined, needs)
}
