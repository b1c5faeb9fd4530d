import {isHiddenOrMissing} from '../../client/api/vhosts/access.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import {isNotFound, VhostNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {BrokerError, NoSuchObject} from '../../lib/errors.ts'

/**
 * Checks, for --if-exists, that a deletion has failed because the object does not exist. A plain HTTP 404 does not
 * prove that, and the broker also reports objects as missing in a virtual host that the user cannot access.
 *
 * @returns a clause that says what does not exist
 * @throws `error` itself if it has another cause; ToolError (77) if the user may lack access to the virtual host
 */
export async function confirmAbsence(client: HttpClient, error: unknown, vhost: string | undefined): Promise<string> {
  const isAbsent = error instanceof NoSuchObject || (error instanceof BrokerError && isNotFound(error))
  if (!isAbsent) throw error
  if (vhost === undefined || !(await isHiddenOrMissing(client, vhost))) return 'it does not exist'
  const cause = await vhosts.explainNotFound(client, vhost)
  if (!(cause instanceof VhostNotFound)) throw cause
  return `virtual host '${vhost}' does not exist`
}
