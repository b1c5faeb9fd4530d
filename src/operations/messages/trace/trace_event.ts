import type {ReceivedMessage} from '../../../client/api/messages/index.ts'
import {getProperties} from '../../../client/api/messages/losses.ts'
import type {Json, JsonObject} from '../../../lib/json.ts'
import {pluralize} from '../../../lib/text.ts'

/** A publish or a delivery, as `trace_tail` prints it. */
export interface TraceEvent {
  event: 'published' | 'delivered'
  exchange: string
  routing_key: string
  /** The queues that the message was routed to or delivered from; `undefined` with `--exchange`. */
  queues?: string[]
  user?: string
  connection?: string
  node?: string
  redelivered?: boolean
  properties: Json
  payload: string
  payload_encoding: 'string' | 'base64'
}

/**
 * Converts a message from `amq.rabbitmq.trace`, whose headers describe the traced message, to an event.
 *
 * @see https://www.rabbitmq.com/docs/firehose
 */
export function parseFirehoseMessage(message: ReceivedMessage): TraceEvent {
  const {routing_key: key, properties, payload, payload_encoding} = message
  const {headers = {}} = properties as {headers?: JsonObject}
  const isDelivery = key.startsWith('deliver.')
  const {exchange_name: exchange, routing_keys: keys, routed_queues: routedQueues, user, connection, node} = headers
  return {
    event: isDelivery ? 'delivered' : 'published',
    exchange: String(exchange ?? ''),
    routing_key: String((keys as Json[] | undefined)?.[0] ?? ''),
    queues: isDelivery ? [key.slice('deliver.'.length)] : ((routedQueues ?? []) as string[]),
    user: String(user ?? ''),
    connection: String(connection ?? ''),
    node: String(node ?? ''),
    ...(isDelivery && {redelivered: Number(headers.redelivered) === 1}),
    properties: headers.properties ?? {},
    payload,
    payload_encoding,
  }
}

/** Converts a message to an event for `trace_tail --exchange`, whose tap is bound to the traced exchange. */
export function parseExchangeMessage(message: ReceivedMessage): TraceEvent {
  const {exchange, routing_key, payload, payload_encoding} = message
  return {event: 'published', exchange, routing_key, properties: getProperties(message), payload, payload_encoding}
}

/** Formats an event as one line, such as `published  events  invoice.created  -> invoices, audit  {"id": 7}`. */
export function formatTraceEvent(traceEvent: TraceEvent): string {
  const {event, exchange, routing_key: key, queues, payload, payload_encoding: encoding} = traceEvent
  const names = queues?.join(', ')
  const route = names === undefined ? [] : [`${event === 'published' ? '->' : '<-'} ${names || 'no queue'}`]
  const payloadText =
    encoding === 'base64' ? pluralize(Buffer.from(payload, 'base64').length, 'byte') : escapeControlChars(payload)
  return [event, exchange || '(default)', ...[key, ...route].map(escapeControlChars), payloadText].join('  ')
}

const escapeControlChars = (text: string) => (/\p{Cc}/u.test(text) ? JSON.stringify(text) : text)
