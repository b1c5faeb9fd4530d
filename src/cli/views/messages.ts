import type {ReceivedMessage} from '../../client/api/messages.js'
import type {Queue} from '../../client/api/queue.js'
import * as releases from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import type {Row} from '../../lib/erlang/term.js'
import type {JsonObject} from '../../lib/json.js'
import {maxOf} from '../../lib/numbers.js'
import {fromJson} from '../../output/columns.js'

/** A message as a table has it, with the members that the API gives. */
export const rowOf = ({
  exchange,
  routing_key,
  message_count,
  payload,
  payload_bytes,
  payload_encoding,
  ...more
}: ReceivedMessage): Row =>
  Object.entries({exchange, routing_key, message_count, payload, payload_bytes, payload_encoding, ...more}).map(
    ([name, value]) => [name, fromJson(value)],
  )

/** A message for people: where it was published, its properties, and its payload. */
export function messageText({
  exchange,
  routing_key: key,
  redelivered,
  properties,
  ...message
}: ReceivedMessage): string {
  const {headers = {}, ...others} = (Array.isArray(properties) ? {} : properties) as JsonObject & {headers?: JsonObject}
  const lines = [
    ['exchange', exchange === '' ? '(default)' : exchange],
    ['routing key', key],
    ...(redelivered ? [['redelivered', 'yes']] : []),
    ...Object.entries(others).map(([name, value]) => [name, textOf(value)]),
    ...Object.entries(headers).map(([name, value]) => [`header ${name}`, textOf(value)]),
    ['payload', `${message.payload_bytes} bytes${message.payload_encoding === 'base64' ? ', in Base64' : ''}`],
  ]
  const width = Math.max(...lines.map(([name = '']) => name.length))
  return `${lines.map(([name = '', value]) => `${name.padEnd(width)}  ${value}`).join('\n')}\n${message.payload}\n`
}

const textOf = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))

/** The payloads as they were published, with a line feed between two. */
export const payloadBytes = (messages: readonly ReceivedMessage[]): Buffer =>
  Buffer.concat(
    messages.flatMap(({payload, payload_encoding: encoding}, at) => [
      Buffer.from(at === 0 ? '' : '\n'),
      Buffer.from(payload, encoding === 'base64' ? 'base64' : 'utf8'),
    ]),
  )

/** The limit that quorum queues have from 4.0 on unless they say otherwise. */
const usualLimit = 20

/**
 * How often the message with the most deliveries can still be put back before the broker drops it. On 4.3 a look does not
 * count.
 */
export async function looksLeft(
  client: HttpClient,
  queue: Queue,
  messages: readonly ReceivedMessage[],
): Promise<number | undefined> {
  if (queue.type !== 'quorum' || messages.length === 0 || (await releases.isBrokerAtLeast(client, '4.3')))
    return undefined
  const limits = [queue.arguments['x-delivery-limit'], queue.effective_policy_definition?.['delivery-limit']]
  const own = limits.filter((limit) => typeof limit === 'number')
  const limit = own.length > 0 ? Math.min(...own) : (await releases.isBrokerAtLeast(client, '4.0')) ? usualLimit : -1
  if (limit < 0) return undefined
  const counts = messages.map(({properties}) =>
    Number((properties as {headers?: JsonObject}).headers?.['x-delivery-count'] ?? 0),
  )
  return limit - maxOf(counts) - 1
}
