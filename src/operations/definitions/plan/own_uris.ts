import {findListeners} from '../../../client/api/cluster.js'
import {toLocalUri} from '../../../client/api/shovels.js'
import type {HttpClient} from '../../../client/http/client.js'
import {isLoopback} from '../../../client/http/options.js'
import {listUris, parseUri} from '../../../lib/amqp_uri.js'
import type {JsonObject} from '../../../lib/json.js'
import {mapScalars} from '../kinds/values.js'

const defaultPorts = {amqp: 5672, amqps: 5671}

/**
 * Rewrites the URIs of shovels that lead to this cluster, as `amqp://localhost/orders` does, to URIs without a host. The host must
 * be a loopback address or that of a node, and the port that of a listener: `GET /api/overview`. A user who cannot see the
 * listeners gets the default ports of the serving node.
 */
export async function withOwnUrisAsLocal(client: HttpClient, shovels: JsonObject[]): Promise<JsonObject[]> {
  if (!shovels.some(({value}) => listUris(value).some(({uri}) => parseUri(uri)?.address))) return shovels
  const {node} = await client.getServingNode()
  const listeners = (await findListeners(client)) ?? Object.values(defaultPorts).map((port) => ({node, port}))
  const isOwn = (uri: string) => {
    const {hostname = '', port, protocol} = URL.parse(uri.toLowerCase()) ?? {}
    const number = Number(port || defaultPorts[protocol === 'amqps:' ? 'amqps' : 'amqp'])
    const isHost = (name: string) => isLoopback(hostname) || name.toLowerCase().endsWith(`@${hostname}`)
    return listeners.some((listener) => listener.port === number && isHost(listener.node))
  }
  return mapScalars(shovels, (value) => {
    const vhost = typeof value === 'string' ? parseUri(value)?.vhost : undefined
    return vhost !== undefined && isOwn(String(value)) ? toLocalUri(vhost) : value
  }) as JsonObject[]
}
