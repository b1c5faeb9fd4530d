import {isUtf8} from 'node:buffer'
import {HttpError, TooLarge, ToolError, UnknownOutcome} from '../../../lib/errors.ts'
import {type Json, type JsonObject, omitFields, parseNumber} from '../../../lib/json.ts'
import {pluralize} from '../../../lib/text.ts'
import {describeOutage} from '../../../model/queue_counts.ts'
import {ExchangeNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {validateList, validateObject} from '../../http/validate.ts'
import {assertWritable} from '../../table_values.ts'
import {fetchRouting} from '../bindings/topology.ts'
import * as nodes from '../nodes/index.ts'
import * as queues from '../queues/index.ts'
import {assertAvailable, listUnavailable} from '../queues/unavailable.ts'
import * as session from '../session/index.ts'
import {assertSupported} from '../versions.ts'
import * as vhosts from '../vhosts/index.ts'
import {fetchWithinLimit} from './fetch_limits.ts'

/** The properties of a message by their AMQP names, including its headers. */
export type MessageProperties = JsonObject & {headers?: JsonObject}

export type Message = {
  /** The exchange that the message was published to; empty for the default exchange. */
  exchange: string
  routing_key: string
  /** The properties of the message, or an empty array if it has none. */
  properties: MessageProperties | []
  /** The body of the message: text in UTF-8, or bytes in Base64. */
  payload: string
  payload_encoding: 'string' | 'base64'
}

/** Encodes a payload as text if it is UTF-8, and otherwise in Base64. */
export const encodePayload = (bytes: Buffer): Pick<Message, 'payload' | 'payload_encoding'> =>
  // As JSON, text can grow sixfold, and a string holds at most 536 million characters.
  bytes.length < 80e6 && isUtf8(bytes)
    ? {payload: bytes.toString(), payload_encoding: 'string'}
    : {payload: bytes.toString('base64'), payload_encoding: 'base64'}

export type ReceivedMessage = Message & {
  /** The size of the whole payload, even if `payload` is truncated. */
  payload_bytes: number
  redelivered: boolean
  /** The number of messages that remained in the queue. */
  message_count: number
  queue: string
}

/** A message of a stream. The shovel that copies it replaces its exchange, which is therefore unknown. */
export type StreamMessage = Omit<ReceivedMessage, 'exchange'> & {offset: number; exchange: null}

export type ShownMessage = ReceivedMessage | StreamMessage

/**
 * Publishes a message and waits for the broker's confirmation: `POST /api/exchanges/{vhost}/{name}/publish`.
 * The request is not retried if its response is lost.
 *
 * @returns whether the message was routed to a queue
 * @throws ToolError (65) if the exchange or virtual host does not exist, (69) if a queue rejects the message, (75) if
 *   it was not confirmed and may have been published, (77) if the user lacks permissions
 */
export async function publish(client: HttpClient, vhost: string, {exchange, ...message}: Message): Promise<boolean> {
  assertWritable((message.properties as MessageProperties).headers, 'header')
  try {
    const requestPath = path`/exchanges/${vhost}/${exchange || 'amq.default'}/publish`
    const {value, source} = await client.postAndRead(requestPath, message)
    return value === undefined || validateObject<{routed: boolean}>(value, {routed: 'boolean'}, source).routed
  } catch (error) {
    throw await toPublishError(client, vhost, {exchange, routingKey: message.routing_key}, error)
  }
}

/**
 * Whether the user may write to the default exchange: `POST /api/exchanges/{vhost}/amq.default/publish`. Only administrators
 * can read permissions, so this sends an invalid message, which the broker rejects and logs after it has checked them.
 */
export async function mayPublish(client: HttpClient, vhost: string): Promise<boolean> {
  const properties = {expiration: 'rmqctl checks the write permission'}
  const message = {routing_key: '', properties, payload: '', payload_encoding: 'string'}
  try {
    await client.postReadOnly(path`/exchanges/${vhost}/amq.default/publish`, message)
    return true
  } catch (error) {
    // A refusal that names a virtual host or a user with non-ASCII characters becomes a 500 (seen on 4.2.5).
    if (!HttpError.is(error, 400, 401, 403, 500)) throw error
    return HttpError.is(error, 400) && !/^403 /.test(error.reason)
  }
}

async function toPublishError(
  client: HttpClient,
  vhost: string,
  {exchange, routingKey}: {exchange: string; routingKey: string},
  error: unknown,
): Promise<unknown> {
  const reason = error instanceof HttpError ? error.reason : ''
  const isBadRequest = HttpError.is(error, 400)
  if (error instanceof UnknownOutcome || (isBadRequest && /confirm|time[d_ -]*out/i.test(reason)))
    return new ToolError('the broker did not confirm the message: it may have been published.', 'temporary', {
      cause: error,
    })
  // 3.10.8 responds with 401 if the virtual host does not exist, and with 400 and AMQP reply code 404 if the exchange
  // does not.
  if (HttpError.is(error, 401, 404) && !(await vhosts.exists(client, vhost)))
    return vhosts.explainNotFound(client, vhost)
  if (HttpError.is(error, 404) || (isBadRequest && /^404 /.test(reason)))
    return new ToolError(`there is no exchange '${exchange}' in vhost '${vhost}'.`, 'dataError', {
      cause: new ExchangeNotFound(exchange),
    })
  if (!isBadRequest) return error
  // A queue that is down rejects messages, and the broker does not say which queue it was.
  const downQueue = (await findDownReceiver(client, vhost, {exchange, routing_key: routingKey}))?.queue
  return new ToolError(
    `the broker rejected the message: ${reason.replace(/^rejected /, '')}${downQueue ? ` (${describeOutage(downQueue)})` : ''}`,
    /^403 /.test(reason) ? 'noPermission' : 'unavailable',
    {cause: error.cause},
  )
}

/**
 * Finds an unavailable queue to which a message may be routed, if `GET /api/nodes` shows that a node is down.
 * `isCertain` is false if routing to the queue depends on headers or on a plugin's exchange type.
 */
export async function findDownReceiver(
  client: HttpClient,
  vhost: string,
  {exchange, routing_key: routingKey}: Pick<Message, 'exchange' | 'routing_key'>,
) {
  const isNodeDown = (await nodes.listStates(client))?.some(({running}) => !running)
  const unavailable = isNodeDown ? await listUnavailable(client, vhost) : []
  if (unavailable.length === 0) return undefined
  const source = exchange === 'amq.default' ? '' : exchange
  const routing = await fetchRouting(client, vhost, source)
  const receivers = routing.findReachableQueues(source, {routingKey})
  const queue = unavailable.find(({name}) => receivers.has(name))
  return queue && {queue, isCertain: routing.findCertainQueues(source, {routingKey}).has(queue.name)}
}

/** `keep` requeues fetched messages, `remove` acknowledges them, and `reject` dead-letters or drops them. */
export type AckMode = 'keep' | 'remove' | 'reject'

/** `reject_requeue_true` is never used, because the broker would count each of its requeues as a failed delivery. */
const apiAckModes = {keep: 'ack_requeue_true', remove: 'ack_requeue_false', reject: 'reject_requeue_false'} as const

/** Describes the messages of a fetch whose reply is unknown. */
export const describeAtMost = (count: number): string =>
  Number.isFinite(count) ? `up to ${pluralize(count, 'message')}` : 'all messages'

/**
 * Thrown when a request to fetch messages has failed with an empty 500. The likely cause is a message property that is not
 * UTF-8, which the broker cannot encode as JSON (seen on 4.2.5). By then it has already requeued, removed or dead-lettered
 * the messages. The cause is not certain, because other crashes also produce an empty 500.
 */
export class UnreadableMessages extends HttpError {
  /** Converts a 500 without a reason, and returns any other error unchanged. */
  static from(error: unknown, queue: string, count: number, ackMode: AckMode): unknown {
    if (!HttpError.is(error, 500) || error.reason !== '') return error
    const outcomes = {keep: 'requeued', remove: 'removed', reject: 'dead-lettered or dropped'}
    return new UnreadableMessages(
      500,
      '',
      `the broker responded with 500, and has probably ${outcomes[ackMode]} ${describeAtMost(count)} of '${queue}' that it did not return. It does so if a property such as correlation_id is not UTF-8: read such messages with an AMQP client.`,
    )
  }
}

/**
 * Fetches messages from the head of a queue: `POST /api/queues/{vhost}/{name}/get`. A short reply need not be the end of the
 * queue: see `countCutOff`.
 *
 * @param truncate the maximum number of bytes of each payload; unlimited by default
 * @throws ToolError (65) if the queue does not exist, (69) for a stream
 * @throws QueueUnavailable, UnreadableMessages (69)
 * @throws TooLarge (69) if the response is too large to read
 */
export async function get(
  client: HttpClient,
  {vhost, name}: {vhost: string; name: string},
  {count, ackMode, truncate}: {count: number; ackMode: AckMode; truncate?: number | undefined},
): Promise<ReceivedMessage[]> {
  session.assertNoNewline(name)
  if (ackMode === 'reject') await assertSupported(client, ['messageRejection'])
  // 3.6 reads `requeue`, and later versions `ackmode`.
  const disposition = {ackmode: apiAckModes[ackMode], requeue: ackMode === 'keep'}
  const body = {...disposition, encoding: 'auto', ...(truncate !== undefined && {truncate})}
  const requestPath = path`/queues/${vhost}/${name}/get`
  const fetch = (size: number) =>
    ackMode === 'keep'
      ? client.postReadOnly(requestPath, {count: size, ...body})
      : client.postAndRead(requestPath, {count: size, ...body})
  try {
    const {value, source} = await fetchWithinLimit(client, count, fetch)
    if (value === undefined) return []
    const messages = validateList<ReceivedMessage>(value, {payload: 'string', payload_encoding: 'string'}, source)
    return messages.map((message) => ({...message, queue: name}))
  } catch (error) {
    if (HttpError.is(error, 404)) {
      await assertAvailable(client, vhost, [name])
      throw queues.notFoundError(vhost, name)
    }
    if (error instanceof TooLarge)
      throw new TooLarge(`one response cannot hold the requested messages of '${name}': use a lower --count.`)
    throw HttpError.is(error, 400)
      ? new ToolError(`'${name}' does not allow basic.get: ${error.reason}`, 'unavailable', {cause: error})
      : UnreadableMessages.from(error, name, count, ackMode)
  }
}

/** Returns headers without the delivery counters that the broker adds. */
export const omitDeliveryCounts = (headers: JsonObject = {}): JsonObject =>
  omitFields(headers, ['x-delivery-count', 'x-acquired-count'])

/** The AMQP types of the message properties other than `headers`: text, or the bits of an unsigned integer. */
export const propertyTypes: Readonly<Record<string, 'text' | 8 | 64>> = {
  content_type: 'text',
  content_encoding: 'text',
  delivery_mode: 8,
  priority: 8,
  correlation_id: 'text',
  reply_to: 'text',
  expiration: 'text',
  message_id: 'text',
  timestamp: 64,
  type: 'text',
  user_id: 'text',
  app_id: 'text',
  cluster_id: 'text',
}

export const propertyNames = Object.keys(propertyTypes)

/**
 * Converts the value of a message property from the command line to its AMQP type.
 *
 * @throws ToolError (64) for an invalid number, or an unknown property, which the broker would silently drop
 */
export function parseProperty(name: string, text: string): Json {
  const type = Object.hasOwn(propertyTypes, name) && propertyTypes[name]
  if (!type)
    throw new ToolError(`unknown property '${name}': use one of ${propertyNames.join(', ')}, or --header.`, 'usage')
  if (type === 'text') return text
  const max = 2n ** BigInt(type) - 1n
  if (!/^\d+$/.test(text) || BigInt(text) > max)
    throw new ToolError(`the property ${name} must be an integer from 0 to ${max}, got '${text}'.`, 'usage')
  return parseNumber(text)
}
