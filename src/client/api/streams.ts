import {HttpError, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import type {ResponseShape} from '../http/validate.js'
import {PluginDisabled, StreamUnavailable} from './broker_errors.js'
import {type Connection, markDuplicateNames} from './connections.js'
import * as queues from './queues.js'
import {parseMaxAgeMs} from './stream_arguments.js'
import * as versions from './versions.js'

/** The fields that stream consumers and publishers share. */
export interface StreamClient {
  queue: {name: string; vhost: string}
  connection_details: {name: string; node: string}
}

export interface StreamConsumer extends StreamClient {
  subscription_id: number
  consumed: number
  offset: number
  offset_lag: number
  credits: number
  /** Only from 3.11 on. */
  active?: boolean
  activity_status?: string
  properties: JsonObject
}

export interface StreamPublisher extends StreamClient {
  publisher_id: number
  reference: string
  published: number
  confirmed: number
  errored: number
}

/** The stored offsets of consumers and the last publishing IDs of publishers, keyed by reference. */
export interface StreamTracking {
  offsets?: Record<string, number>
  writers?: Record<string, number>
}

/**
 * Lists the stream protocol connections: `GET /api/stream/connections`.
 *
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export const listConnections = async (client: HttpClient, fields: string[]) =>
  markDuplicateNames(
    await list<Connection & Partial<StreamClient>>(client, '/stream/connections', fields),
    ({name}) => name,
  )

/**
 * Lists the stream consumers of a virtual host: `GET /api/stream/consumers`. Returns an empty array for an unknown
 * virtual host.
 *
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export const listConsumers = (client: HttpClient, vhost: string, fields: string[]) =>
  listInVhost<StreamConsumer>(client, '/stream/consumers', vhost, fields)

/**
 * Lists the stream publishers of a virtual host: `GET /api/stream/publishers`. Returns an empty array for an unknown
 * virtual host.
 *
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export const listPublishers = (client: HttpClient, vhost: string, fields: string[]) =>
  listInVhost<StreamPublisher>(client, '/stream/publishers', vhost, fields)

/**
 * Counts stream subscriptions, keyed by connection name: `GET /api/stream/consumers`.
 *
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export async function countSubscriptions(client: HttpClient): Promise<Map<string, number>> {
  const consumers = await list<StreamConsumer>(client, '/stream/consumers', ['connection_details.name'])
  const counts = new Map<string, number>()
  for (const {
    connection_details: {name},
  } of consumers)
    counts.set(name, (counts.get(name) ?? 0) + 1)
  return counts
}

async function listInVhost<T extends StreamClient>(
  client: HttpClient,
  path: string,
  vhost: string,
  fields: string[],
): Promise<T[]> {
  const items = await list<T>(client, path, [...fields, 'queue.vhost'])
  return items.filter(({queue}) => queue.vhost === vhost)
}

async function list<T extends Partial<StreamClient>>(client: HttpClient, path: string, fields: string[]): Promise<T[]> {
  try {
    const columns = [...new Set(fields)].join()
    const shape: ResponseShape<Partial<StreamClient>> = {queue: 'object', connection_details: 'object'}
    return await client.list<T>(path, {columns}, shape as ResponseShape<T>)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    throw new PluginDisabled('stream clients', 'rabbitmq_stream_management')
  }
}

/**
 * Fetches the tracking information of a stream: `GET /api/stream/{vhost}/{name}/tracking` (since 3.13).
 *
 * @throws StreamUnavailable (69)
 * @throws ToolError (69) before 3.13
 */
export async function getTracking(client: HttpClient, vhost: string, name: string, type: 'all' | 'offset' | 'writer') {
  try {
    return await client.get<StreamTracking>(
      path`/stream/${vhost}/${name}/tracking`,
      {type},
      {offsets: 'object?', writers: 'object?'},
    )
  } catch (error) {
    if (!HttpError.is(error, 400, 404, 503)) throw error
    if (!(await versions.isBrokerAtLeast(client, '3.13')))
      throw await versions.missingFeatureError(client, 'a list of the offsets that streams track', '3.13')
    if (error.status === 400) throw error
    throw new StreamUnavailable(name, await isStream(client, vhost, name))
  }
}

async function isStream(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  try {
    return (await client.get<{type: string}>(path`/queues/${vhost}/${name}`, {columns: 'type'})).type === 'stream'
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    throw error
  }
}

/**
 * Fetches the maximum age of a stream's segments: `GET /api/queues/{vhost}/{name}`. A policy takes precedence over the
 * queue argument. `ageMs` is `undefined` if neither sets a valid age.
 *
 * @throws QueueNotFound (64)
 * @throws ToolError (69) if the queue is not a stream
 */
export async function getRetention(client: HttpClient, vhost: string, name: string): Promise<StreamRetention> {
  const fields = ['type', 'arguments', 'policy', 'effective_policy_definition']
  const {
    type,
    arguments: args,
    policy,
    effective_policy_definition: settings,
  } = await queues.get(client, vhost, name, fields)
  if (type !== 'stream')
    throw new ToolError(`queue '${name}' is not a stream: only streams have a retention.`, 'unavailable')
  const age = settings?.['max-age'] ?? args['x-max-age']
  return {policy: policy || undefined, ageMs: typeof age === 'string' ? parseMaxAgeMs(age) : undefined}
}

interface StreamRetention {
  ageMs: bigint | undefined
  /** The effective policy, whether or not it sets the retention. */
  policy: string | undefined
}
