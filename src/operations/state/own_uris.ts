import {findListeners} from '../../client/api/cluster.ts'
import {toLocalUri} from '../../client/api/shovels.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {isLoopback} from '../../client/http/options.ts'
import {listUris, parseUri} from '../../lib/amqp_uri.ts'
import {mapValues} from '../../lib/collections.ts'
import {isObject, type Json} from '../../lib/json.ts'

const defaultPorts = {amqp: 5672, amqps: 5671}

/**
 * Rewrites the URIs of shovels that lead to this cluster, as `amqp://localhost/orders` does, to URIs without a host. The host must
 * be a loopback address or that of a node, and the port that of a listener: `GET /api/overview`. A user who cannot see the
 * listeners gets the default ports of the serving node.
 */
export async function withOwnUrisAsLocal<T extends {value?: Json}>(client: HttpClient, shovels: T[]): Promise<T[]> {
  if (!shovels.some(({value}) => listUris(value).some(({uri}) => parseUri(uri)?.address))) return shovels
  const {node} = await client.getServingNode()
  const listeners = (await findListeners(client)) ?? Object.values(defaultPorts).map((port) => ({node, port}))
  const isOwn = (uri: string) => {
    const {hostname = '', port, protocol} = URL.parse(uri.toLowerCase()) ?? {}
    const number = Number(port || defaultPorts[protocol === 'amqps:' ? 'amqps' : 'amqp'])
    const isHost = (name: string) => isLoopback(hostname) || name.toLowerCase().endsWith(`@${hostname}`)
    return listeners.some((listener) => listener.port === number && isHost(listener.node))
  }
  const rewrite = (setting: Json): Json => {
    if (Array.isArray(setting)) return setting.map(rewrite)
    const vhost = typeof setting === 'string' ? parseUri(setting)?.vhost : undefined
    return vhost !== undefined && isOwn(String(setting)) ? toLocalUri(vhost) : setting
  }
  return shovels.map((shovel) =>
    isObject(shovel.value) ? {...shovel, value: mapValues(shovel.value, rewrite)} : shovel,
  )
}
