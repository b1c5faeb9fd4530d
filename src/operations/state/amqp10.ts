import {isAmqp10Client, listAllProtocols} from '../../client/api/connections/index.js'
import {hasStatistics} from '../../client/api/statistics.js'
import {nodeSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, ignoreError} from '../../lib/errors.js'

const consequence =
  'the broker converts their messages to AMQP 0-9-1 for rmqctl, which drops subject, to and other properties, and changes the types of IDs'

/**
 * Returns a warning, without a full stop, for each virtual host with AMQP 1.0 clients:
 * `GET /api[/vhosts/{vhost}]/connections`. Their messages lose properties when rmqctl moves or gets them over AMQP
 * 0-9-1. If the API does not show the clients' protocols, returns a single warning that says so.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param newest the cluster with the highest version that the clients will publish to, such as the new cluster of a
 *   migration. There are no warnings unless it supports AMQP 1.0 natively.
 */
export async function listAmqp10Notes(client: HttpClient, vhost?: string, newest = client): Promise<string[]> {
  if (!(await nodeSupports(newest, 'nativeAmqp10'))) return []
  const connections = await listAllProtocols(client, ['vhost', 'protocol'], vhost).catch(ignoreError(HttpError))
  const isUnknown =
    !connections || (connections.some(({protocol}) => protocol === undefined) && !(await hasStatistics(client)))
  if (isUnknown)
    return [
      `the API does not show whether ${vhost === undefined ? 'the cluster' : `vhost '${vhost}'`} has AMQP 1.0 clients: if so, ${consequence}`,
    ]
  const vhostNames = new Set(connections.filter(isAmqp10Client).map((connection) => connection.vhost))
  return [...vhostNames].map((name) => `vhost '${name}' has AMQP 1.0 clients: ${consequence}`)
}

/** Warns if a virtual host may have AMQP 1.0 clients, whose messages lose properties when rmqctl moves or gets them. */
export async function warnOfAmqp10Clients(client: HttpClient, vhost: string): Promise<void> {
  for (const note of await listAmqp10Notes(client, vhost)) client.warn(`${note}.`)
}
