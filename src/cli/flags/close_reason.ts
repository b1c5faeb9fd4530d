import * as connections from '../../client/api/connections/index.ts'
import type {HttpClient} from '../../client/http/client.ts'

/** Converts the reason for closing a connection to text that an HTTP header can carry, and warns if it differs. */
export async function prepareCloseReason(client: HttpClient, explanation: string): Promise<connections.CloseReason> {
  const reason = await connections.toCloseReason(client, explanation)
  if (reason.text !== explanation)
    client.warn(`the management API cannot send this reason verbatim; clients receive ${JSON.stringify(reason.text)}.`)
  return reason
}
