import type {ReceivedMessage} from '../../client/api/messages/index.js'
import {getProperties} from '../../client/api/messages/losses.js'
import * as overview from '../../client/api/overview.js'
import type {HttpClient} from '../../client/http/client.js'
import type {Row} from '../../lib/erlang/term.js'
import {maxOf} from '../../lib/numbers.js'
import {pluralize} from '../../lib/text.js'
import {supports} from '../../model/capabilities.js'
import type {Queue} from '../../model/queue.js'
import {fetchPossibleDeliveryLimits} from '../../operations/messages/move/delivery_limit.js'
import {fromJson} from '../../output/columns.js'
import {alignColumns} from '../../output/layout.js'
import {joinLines} from '../../output/terminal.js'

/** Converts a message to a table row, with the fields that the API returns. */
export function toMessageRow(message: ReceivedMessage): Row {
  const {exchange, routing_key, message_count, payload, payload_bytes, payload_encoding, ...otherFields} = message
  const fields = {exchange, routing_key, message_count, payload, payload_bytes, payload_encoding, ...otherFields}
  return Object.entries(fields).map(([name, value]) => [name, fromJson(value)])
}

/** Formats a message in human-readable form: its exchange and routing key, its properties, and its payload. */
export function formatMessage(message: ReceivedMessage): string {
  const {exchange, routing_key: key, redelivered} = message
  const {headers = {}, ...otherProperties} = getProperties(message)
  const lines = [
    ['exchange', exchange === '' ? '(default)' : exchange],
    ['routing key', key],
    ...(redelivered ? [['redelivered', 'yes']] : []),
    ...Object.entries(otherProperties).map(([name, value]) => [name, formatPropertyValue(value)]),
    ...Object.entries(headers).map(([name, value]) => [`header ${name}`, formatPropertyValue(value)]),
    [
      'payload',
      pluralize(message.payload_bytes, 'byte') + (message.payload_encoding === 'base64' ? ', in Base64' : ''),
    ],
  ]
  return `${joinLines(alignColumns(lines))}${message.payload}\n`
}

const formatPropertyValue = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))

/** Joins the raw payloads, each followed by the terminator. */
export const concatPayloads = (messages: readonly ReceivedMessage[], terminator: string): Buffer =>
  Buffer.concat(
    messages.flatMap(({payload, payload_encoding: encoding}) => [
      Buffer.from(payload, encoding === 'base64' ? 'base64' : 'utf8'),
      Buffer.from(terminator),
    ]),
  )

/** From RabbitMQ 4.3, about this many messages of a get are requeued without counting toward the limit (4.3.6). */
const uncountedMessages = 30

/**
 * Returns how many more times the most-delivered message can be requeued before the broker drops it, or `undefined` if
 * no delivery limit applies, or the get has not counted toward it.
 */
export async function countRemainingRequeues(
  client: HttpClient,
  queue: Queue,
  messages: readonly ReceivedMessage[],
): Promise<number | undefined> {
  if (queue.type !== 'quorum' || messages.length === 0) return undefined
  const {rabbitmq_version: version} = await overview.get(client)
  const counted = supports(version, 'uncountedRequeues') ? messages.slice(uncountedMessages) : messages
  if (counted.length === 0) return undefined
  const limit = Math.min(...new Set(await fetchPossibleDeliveryLimits(client, queue)))
  if (!Number.isFinite(limit)) return undefined
  const deliveryCounts = counted.map((message) => Number(getProperties(message).headers?.['x-delivery-count'] ?? 0))
  return limit - maxOf(deliveryCounts) - 1
}
