import * as connections from '../../client/api/connections.js'
import type {HttpClient} from '../../client/http/client.js'

/** The reason for closing a connection, as far as a header can carry it. Warns when the clients are told another text. */
export async function adaptReason(client: HttpClient, explanation: string): Promise<connections.CloseReason> {
  const reason = await connections.toCloseReason(client, explanation)
  if (reason.text !== explanation)
    client.warn(`the management API cannot carry this reason; clients are told ${JSON.stringify(reason.text)}.`)
  return reason
}
