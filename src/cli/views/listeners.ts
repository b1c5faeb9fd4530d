import type {Listener} from '../../client/api/cluster.ts'
import {atom, type Row, type Term, termMap} from '../../lib/erlang/term.ts'
import {capitalize} from '../../lib/text.ts'

const purposes: Readonly<Record<string, string>> = {
  amqp: 'AMQP 0-9-1 and AMQP 1.0',
  'amqp/ssl': 'AMQP 0-9-1 and AMQP 1.0 over TLS',
  mqtt: 'MQTT',
  'mqtt/ssl': 'MQTT over TLS',
  stomp: 'STOMP',
  'stomp/ssl': 'STOMP over TLS',
  clustering: 'inter-node and CLI tool communication',
  'clustering/ssl': 'inter-node and CLI tool communication over TLS',
  http: 'HTTP API',
  https: 'HTTP API over TLS (HTTPS)',
  'http/web-amqp': 'AMQP over WebSocket',
  'https/web-amqp': 'AMQP over WebSocket and TLS (HTTPS)',
  'http/web-mqtt': 'MQTT over WebSocket',
  'https/web-mqtt': 'MQTT over WebSocket and TLS (HTTPS)',
  'http/web-stomp': 'STOMP over WebSocket',
  'https/web-stomp': 'STOMP over WebSocket and TLS (HTTPS)',
  'http/prometheus': 'Prometheus exporter API over HTTP',
  'https/prometheus': 'Prometheus exporter API over TLS (HTTPS)',
}

export const describePurpose = ({protocol}: Listener) => purposes[protocol] ?? protocol

/** Puts an IPv6 address in brackets. */
export const formatInterface = ({ip_address: address}: Listener) => (address.includes(':') ? `[${address}]` : address)

export const formatListener = (listener: Listener) =>
  `interface: ${formatInterface(listener)}, port: ${listener.port}, protocol: ${listener.protocol}, purpose: ${describePurpose(listener)}`

/** Sorts listeners in the order in which a node starts them: plugins, then clustering, then AMQP. */
export const sortListeners = (listeners: readonly Listener[]): Listener[] => {
  const rank = ({protocol}: Listener) => (/^amqp/.test(protocol) ? 2 : /^clustering/.test(protocol) ? 1 : 0)
  return listeners.toSorted((a, b) => rank(a) - rank(b))
}

/** Formats a listener as a capitalised line, for a list of the listeners of one node. */
export const formatListenerLine = (listener: Listener) => capitalize(formatListener(listener))

/** Converts a listener for JSON and YAML. */
export const toListenerMap = (listener: Listener): Term => {
  const {node, port, protocol} = listener
  return termMap({interface: formatInterface(listener), node, port, protocol, purpose: describePurpose(listener)})
}

export const toListenerRow = (listener: Listener): Row => [
  ['node', atom(listener.node)],
  ['protocol', atom(listener.protocol)],
  ['interface', formatInterface(listener)],
  ['port', listener.port],
  ['purpose', describePurpose(listener)],
]

export const formatPorts = (ports: readonly number[]) => ports.toSorted((a, b) => a - b).join(', ')
