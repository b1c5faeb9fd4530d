import * as vhosts from '../../client/api/vhosts.js'
import {isNotFound, VhostNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {BrokerError, NoSuchObject} from '../../lib/errors.js'

/**
 * Checks, for --if-exists, that an error means that the object to delete does not exist. A 404 that no API function has
 * recognized is no proof, nor is one from a virtual host that is hidden from the user.
 *
 * @param vhost the virtual host of the object, if it has one
 * @returns a clause that says what does not exist
 * @throws the error, if it means something else; ToolError (77) if the user may lack access to the virtual host
 */
export async function confirmAbsence(client: HttpClient, error: unknown, vhost: string | undefined): Promise<string> {
  const isAbsent = error instanceof NoSuchObject || (error instanceof BrokerError && isNotFound(error))
  if (!isAbsent) throw error
  if (vhost === undefined || !(await vhosts.isHiddenOrMissing(client, vhost))) return 'it does not exist'
  const cause = await vhosts.explainNotFound(client, vhost)
  if (!(cause instanceof VhostNotFound)) throw cause
  return `virtual host '${vhost}' does not exist`
}
