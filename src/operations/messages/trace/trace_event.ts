import type {Received} from '../../../client/api/messages.js'
import type {Json, JsonObject} from '../../../lib/json.js'

/** A message on its way, as `trace_tail` prints it. */
export interface Passing {
  event: 'published' | 'delivered'
  exchange: string
  routing_key: string
  /** The queues that it was routed to, or the one that it came from; unknown to `--exchange`. */
  queues?: string[]
  user?: string
  connection?: string
  node?: string
  redelivered?: boolean
  properties: Json
  payload: string
  payload_encoding: 'string' | 'base64'
}

/** Reads a copy that the exchange `amq.rabbitmq.trace` has made. The original is described in its headers. */
export function passingOf({routing_key: key, properties, payload, payload_encoding}: Received): Passing {
  const {headers = {}} = properties as {headers?: JsonObject}
  const isDelivery = key.startsWith('deliver.')
  const {exchange_name: exchange, routing_keys: keys, routed_queues: routed, user, connection, node} = headers
  return {
    event: isDelivery ? 'delivered' : 'published',
    exchange: String(exchange ?? ''),
    routing_key: String((keys as Json[] | undefined)?.[0] ?? ''),
    queues: isDelivery ? [key.slice('deliver.'.length)] : ((routed ?? []) as string[]),
    user: String(user ?? ''),
    connection: String(connection ?? ''),
    node: String(node ?? ''),
    ...(isDelivery && {redelivered: Number(headers.redelivered) === 1}),
    properties: headers.properties ?? {},
    payload,
    payload_encoding,
  }
}

/** Reads a message of a queue that is bound to the exchange itself. */
export const passingExchange = ({exchange, routing_key, properties, payload, payload_encoding}: Received): Passing => ({
  event: 'published',
  exchange,
  routing_key,
  properties: Array.isArray(properties) ? {} : properties,
  payload,
  payload_encoding,
})

/** Such as `published  events  invoice.created  -> invoices, audit  {"id": 7}`. */
export function lineOf({
  event,
  exchange,
  routing_key: key,
  queues,
  payload,
  payload_encoding: encoding,
}: Passing): string {
  const names = queues?.join(', ')
  const route = names === undefined ? [] : [`${event === 'published' ? '->' : '<-'} ${names || 'no queue'}`]
  const text = encoding === 'base64' ? `${Buffer.from(payload, 'base64').length} bytes` : onOneLine(payload)
  return [event, exchange || '(default)', onOneLine(key), ...route.map(onOneLine), text].join('  ')
}

/** A text with control characters is shown as JSON shows it. */
const onOneLine = (text: string) => (/\p{Cc}/u.test(text) ? JSON.stringify(text) : text)
