import {HttpError, ignoreError} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {findListeners} from '../cluster.ts'
import {type TrackedConnection, withAddresses} from './tracked.ts'

/** The protocols by which connections can be listed, spelt as in a connection's `protocol` field but without the version. */
export type ProtocolName = 'AMQP' | 'MQTT' | 'Web MQTT' | 'STOMP'

const listenerProtocols = new Map<string, ProtocolName>([
  ['amqp', 'AMQP'],
  ['amqp/ssl', 'AMQP'],
  ['mqtt', 'MQTT'],
  ['mqtt/ssl', 'MQTT'],
  ['http/web-mqtt', 'Web MQTT'],
  ['https/web-mqtt', 'Web MQTT'],
  ['stomp', 'STOMP'],
  ['stomp/ssl', 'STOMP'],
])

/** IANA has assigned these ports to AMQP. They are assumed if the user may not see the broker's listeners. */
const standardAmqpPorts = [5671, 5672]

/** Removes the version from the `protocol` of a connection, such as `Web MQTT 3.1.1`. */
export const toProtocolName = (protocol: string): string => protocol.replace(/ \S*$/, '')

const toListenerKey = ({node, port}: Pick<TrackedConnection, 'node' | 'port'>) => `${node} ${port}`

/**
 * Infers the protocols of connections without statistics from their node and port, if necessary with
 * `GET /api/overview`.
 *
 * @returns a function that gives a protocol such as `MQTT`, or `undefined` if the port is unknown or ambiguous
 */
export async function inferProtocols(
  client: HttpClient,
  connections: readonly (TrackedConnection & {protocol?: string})[],
): Promise<(connection: TrackedConnection) => string | undefined> {
  const protocols = new Map<string, string | undefined>()
  // Two interfaces may use one port for different protocols.
  const record = (key: string, name: string) =>
    protocols.set(key, protocols.has(key) && protocols.get(key) !== name ? undefined : name)
  for (const each of connections)
    if (each.protocol !== undefined) record(toListenerKey(withAddresses(each)), toProtocolName(each.protocol))
  const unknown = connections.filter((each) => each.protocol === undefined && !protocols.has(toListenerKey(each)))
  if (unknown.length > 0) {
    const listeners =
      (await findListeners(client).catch(ignoreError(HttpError))) ??
      unknown.flatMap(({node}) => standardAmqpPorts.map((port) => ({node, port, protocol: 'amqp'})))
    for (const each of listeners) record(toListenerKey(each), listenerProtocols.get(each.protocol) ?? each.protocol)
  }
  return (connection) => protocols.get(toListenerKey(connection))
}
