import {parseUri} from '../../lib/amqp_uri.js'
import {clock} from '../../lib/clock.js'
import {ignoreError, ToolError} from '../../lib/errors.js'
import {isObject} from '../../lib/json.js'
import {mapConcurrently} from '../../lib/parallel.js'
import type {HttpClient} from '../http/client.js'
import {listAllProtocols} from './connections/index.js'
import {listTracked} from './connections/tracked.js'
import * as parameters from './parameters.js'
import * as session from './session/index.js'

/**
 * Before a decision that relies on the absence of consumers, waits until the statistics have those that a virtual host
 * had when the command began. Does not wait if it certainly has no client.
 *
 * @param dueAt when the statistics will have them, as returned by `clock.now()`
 * @returns whether consumers may have been missing, and so must be read again
 * @throws ToolError (75) if the timeout would expire first
 */
export async function awaitAllConsumers(client: HttpClient, vhost: string, dueAt: number): Promise<boolean> {
  if ((await hasNoClients(client, vhost).catch(ignoreError(ToolError))) === true) return false
  const delayMs = Math.ceil(dueAt - clock.now())
  if (delayMs > 0) await client.pause('the statistics of new consumers', delayMs)
  return true
}

/** Only an administrator sees the shovels and federation upstreams of all virtual hosts, which may consume from any. */
async function hasNoClients(client: HttpClient, vhost: string): Promise<boolean> {
  if (!session.isAdministrator(await session.whoami(client))) return false
  // The statistics also have static shovels, and the connections of a user who has since lost its permissions.
  const connections = await Promise.all([listTracked(client, vhost), listAllProtocols(client, ['name'], vhost)])
  if (!connections.every((listed) => listed?.length === 0)) return false
  // The lists by user lack the connections of links, and a shovel with the protocol `local` has none (4.2.5).
  const links = await mapConcurrently(['shovel', 'federation-upstream'], (component) =>
    parameters.list(client, undefined, component),
  )
  const sourceUris = links.flat().flatMap(({value}) => (isObject(value) ? (value['src-uri'] ?? value.uri) : ''))
  return sourceUris.every((uri) => (parseUri(String(uri))?.vhost ?? vhost) !== vhost)
}
