import {isAmqp10Client, listAllProtocols} from '../../client/api/connections/index.js'
import {nodeSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, ignoreError} from '../../lib/errors.js'

/**
 * Warns, in sentences without a full stop, of what AMQP 0-9-1 shovels and gets do to AMQP 1.0 messages:
 * `GET /api[/vhosts/{vhost}]/connections`. The API does not report the protocol of a message, only those of the clients.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param newest the newest cluster that the clients will publish to
 */
export async function listAmqp10Notes(client: HttpClient, vhost?: string, newest = client): Promise<string[]> {
  if (!(await nodeSupports(newest, 'nativeAmqp10'))) return []
  const connections = await listAllProtocols(client, ['vhost', 'protocol'], vhost).catch(ignoreError(HttpError))
  return [...new Set(connections?.filter(isAmqp10Client).map(({vhost}) => vhost))].map(
    (name) =>
      `vhost '${name}' has AMQP 1.0 clients: the broker converts their messages to AMQP 0-9-1 for rmqctl, which drops subject, to and other properties, and changes the types of IDs`,
  )
}
