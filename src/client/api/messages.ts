import {HttpError, TooLarge, ToolError, UnknownOutcome} from '../../lib/errors.js'
import type {Json, JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {expectList, expectObject} from '../http/validate.js'
import {ExchangeNotFound} from './broker_errors.js'
import * as queues from './queues.js'
import * as session from './session.js'
import {assertAvailable} from './unavailable_queues.js'
import * as vhosts from './vhosts.js'

/** The properties of a message by their AMQP names, with its headers among them. */
export type Properties = JsonObject & {headers?: JsonObject}

export interface Message {
  /** The exchange that it was published to; the default one has no name. */
  exchange: string
  routing_key: string
  /** An empty list where a message has none. */
  properties: Properties | []
  /** Text in UTF-8, or bytes in Base64. */
  payload: string
  payload_encoding: 'string' | 'base64'
}

/** A message as a queue gives it. */
export interface Received extends Message {
  /** Of the whole payload, also where it was truncated. */
  payload_bytes: number
  redelivered: boolean
  /** How many messages were behind it. */
  message_count: number
  /** The queue that it comes from. */
  queue: string
}

/**
 * Publishes a message and waits for the broker's confirmation. A publish is never repeated.
 *
 * @returns whether a queue took it
 * @throws ToolError (65) when there is no such exchange or virtual host, (69) when a queue refuses it, (75) when it may have
 * been published, (77) without permission
 */
export async function publish(client: HttpClient, vhost: string, {exchange, ...message}: Message): Promise<boolean> {
  try {
    const {value, source} = await client.submit(path`/exchanges/${vhost}/${exchange || 'amq.default'}/publish`, message)
    return value === undefined || expectObject<{routed: boolean}>(value, {routed: 'boolean'}, source).routed
  } catch (error) {
    throw await explainRefusal(client, vhost, exchange, error)
  }
}

async function explainRefusal(client: HttpClient, vhost: string, exchange: string, error: unknown): Promise<unknown> {
  const reason = error instanceof HttpError ? error.reason : ''
  const isBad = HttpError.is(error, 400)
  if (error instanceof UnknownOutcome || (isBad && /confirm|time[d_ -]*out/i.test(reason)))
    return new ToolError('the broker did not confirm the message: it may have been published.', 'temporary', {
      cause: error,
    })
  // 3.10.8 answers 401 if the virtual host does not exist, and 400 with AMQP's own 404 if the exchange does not.
  if (HttpError.is(error, 401, 404) && !(await vhosts.exists(client, vhost)))
    return vhosts.explainNotFound(client, vhost)
  if (HttpError.is(error, 404) || (isBad && /^404 /.test(reason)))
    return new ToolError(`there is no exchange '${exchange}' in vhost '${vhost}'.`, 'dataError', {
      cause: new ExchangeNotFound(exchange),
    })
  if (!isBad) return session.withPermissionHint(client, vhost, error)
  return new ToolError(
    `the broker refused the message: ${reason}`,
    /^403 /.test(reason) ? 'noPermission' : 'unavailable',
  )
}

/** What becomes of messages that were read: they go back to their place, they are gone, or they are dead letters. */
export type Fate = 'keep' | 'remove' | 'reject'

/** Rejected messages are never put back: each time would count as a failed delivery. */
const ackModes = {keep: 'ack_requeue_true', remove: 'ack_requeue_false', reject: 'reject_requeue_false'} as const

/**
 * Reads messages from the head of a queue.
 *
 * @param truncate how many bytes of each payload are wanted, by default all
 * @throws ToolError (65) when there is no such queue, (69) for a stream; QueueUnavailable
 */
export async function get(
  client: HttpClient,
  {vhost, name}: {vhost: string; name: string},
  {count, fate, truncate}: {count: number; fate: Fate; truncate?: number | undefined},
): Promise<Received[]> {
  session.expectOneLine(name)
  const body = {count, ackmode: ackModes[fate], encoding: 'auto', ...(truncate !== undefined && {truncate})}
  const from = path`/queues/${vhost}/${name}/get`
  try {
    const {value, source} = await (fate === 'keep' ? client.ask(from, body) : client.submit(from, body))
    if (value === undefined) return []
    const found = expectList<Omit<Received, 'queue'>>(value, {payload: 'string', payload_encoding: 'string'}, source)
    return found.map((message) => ({...message, queue: name}))
  } catch (error) {
    if (HttpError.is(error, 404)) {
      await assertAvailable(client, vhost, [name])
      throw queues.missing(vhost, name)
    }
    if (error instanceof TooLarge)
      throw new TooLarge(`${count} messages of '${name}' are too large for one answer: get fewer with --count.`)
    throw HttpError.is(error, 400)
      ? new ToolError(`'${name}' gives no messages this way: ${error.reason}`, 'unavailable', {cause: error})
      : error
  }
}

/** Headers in which the broker counts deliveries. */
const counts = new Set(['x-delivery-count', 'x-acquired-count'])

/** The headers that a message had when it was published. */
export const withoutCounts = (headers: JsonObject = {}): JsonObject =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !counts.has(name)))

/** The types that AMQP has for the properties of a message, besides its headers. */
const propertyTypes: Readonly<Record<string, 'text' | 'number'>> = {
  content_type: 'text',
  content_encoding: 'text',
  delivery_mode: 'number',
  priority: 'number',
  correlation_id: 'text',
  reply_to: 'text',
  expiration: 'text',
  message_id: 'text',
  timestamp: 'number',
  type: 'text',
  user_id: 'text',
  app_id: 'text',
  cluster_id: 'text',
}

export const propertyNames = Object.keys(propertyTypes)

/**
 * A property with the type that AMQP wants: `expiration` is a text, whatever it looks like.
 * @throws ToolError (64) for a property that there is not, which the broker would drop without a word
 */
export function propertyOf(name: string, text: string): Json {
  const type = propertyTypes[name]
  if (!type)
    throw new ToolError(`there is no property '${name}': use one of ${propertyNames.join(', ')}, or --header.`, 'usage')
  if (type === 'text') return text
  if (!/^\d+$/.test(text)) throw new ToolError(`the property ${name} is a whole number, and not '${text}'.`, 'usage')
  return Number(text)
}
