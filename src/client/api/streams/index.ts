import {countBy} from '../../../lib/collections.ts'
import {HttpError, ignoreError, StatisticsDisabled, ToolError, translateStatus} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {resolveEffectivePolicy} from '../../../model/effective_policy.ts'
import {ignoreNotFound, PluginDisabled, StreamUnavailable} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import type {ResponseShape} from '../../http/validate.ts'
import {type Connection, markDuplicateNames} from '../connections/index.ts'
import {assertFieldsReported} from '../connections/statistics.ts'
import {listInVhostOrAll} from '../lookup.ts'
import {fetchPolicyRules} from '../policies/rules.ts'
import * as queues from '../queues/index.ts'
import {assertSupported} from '../versions.ts'
import {toListPath} from '../vhosts/contents.ts'
import {parseMaxAgeMs} from './arguments.ts'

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
  /** Whether the consumer receives messages. Only from 3.11 on. */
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
 * Lists the stream protocol connections: `GET /api/stream/connections[/{vhost}]`.
 *
 * @param vhost the virtual host to list. If it is unknown or the user has no access to it, the cluster-wide list is
 *   returned, so the caller must filter the result.
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export const listConnections = async (client: HttpClient, fields: string[], vhost?: string) =>
  markDuplicateNames(
    await list<Connection & Partial<StreamClient>>(client, 'connections', fields, vhost),
    ({name}) => name,
  )

/**
 * Lists stream consumers, or none for an unknown virtual host: `GET /api/stream/consumers[/{vhost}]`.
 *
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export const listConsumers = (client: HttpClient, vhost: string | undefined, fields: string[]) =>
  listInVhost<StreamConsumer>(client, 'consumers', vhost, fields)

/**
 * Lists stream publishers, or none for an unknown virtual host: `GET /api/stream/publishers[/{vhost}]`.
 *
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export const listPublishers = (client: HttpClient, vhost: string | undefined, fields: string[]) =>
  listInVhost<StreamPublisher>(client, 'publishers', vhost, fields)

/**
 * Counts stream subscriptions, keyed by connection name: `GET /api/stream/consumers[/{vhost}]`.
 *
 * @throws PluginDisabled (69) if rabbitmq_stream_management is disabled
 */
export async function countSubscriptions(client: HttpClient, vhost?: string): Promise<Map<string, number>> {
  const consumers = await list<StreamConsumer>(client, 'consumers', ['connection_details.name'], vhost)
  return countBy(consumers, (consumer) => consumer.connection_details.name)
}

type Resource = 'connections' | 'consumers' | 'publishers'

async function listInVhost<T extends StreamClient>(
  client: HttpClient,
  resource: Resource,
  vhost: string | undefined,
  fields: string[],
): Promise<T[]> {
  const items = await list<T>(client, resource, [...fields, 'queue.vhost'], vhost)
  if (vhost === undefined) return items.map((item) => ({...item, vhost: item.queue.vhost}))
  return items.filter(({queue}) => queue.vhost === vhost)
}

async function list<T extends Partial<StreamClient>>(
  client: HttpClient,
  resource: Resource,
  fields: string[],
  vhost?: string,
): Promise<T[]> {
  const shape: ResponseShape<Partial<StreamClient>> = {queue: 'object', connection_details: 'object'}
  const query = {columns: [...new Set(fields)].join()}
  const items = await listInVhostOrAll(vhost, async (name) =>
    client.list<T>(`/stream${toListPath(resource, name)}`, query, shape as ResponseShape<T>),
  ).catch(translateStatus({404: () => new PluginDisabled('stream clients', 'rabbitmq_stream_management')}))
  await assertFieldsReported(client, items, fields, 'stream clients')
  return items
}

/**
 * Fetches what a stream tracks: `GET /api/stream/{vhost}/{name}/tracking`.
 *
 * @throws StreamUnavailable (69), PluginDisabled (69)
 * @throws ToolError (69) before 3.13
 */
export async function getTracking(client: HttpClient, vhost: string, name: string, type: 'all' | 'offset' | 'writer') {
  try {
    const trackingPath = path`/stream/${vhost}/${name}/tracking`
    return await client.get<StreamTracking>(trackingPath, {type}, {offsets: 'object?', writers: 'object?'})
  } catch (error) {
    if (!HttpError.is(error, 404, 503)) throw error
    const queue = await ignoreNotFound(client.get<{type: string}>(path`/queues/${vhost}/${name}`, {columns: 'type'}))
    // A disabled plugin causes a 404 too, which this listing reports.
    if (queue?.type === 'stream' && error.status === 404)
      await countSubscriptions(client, vhost).catch(ignoreError(StatisticsDisabled))
    throw new StreamUnavailable(name, queue?.type === 'stream')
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
  await assertSupported(client, ['streams'])
  const queue = await queues.get(client, vhost, name, ['type', 'arguments', 'policy'])
  if (queue.type !== 'stream')
    throw new ToolError(`queue '${name}' is not a stream: retention applies only to streams.`, 'unavailable')
  // The stream's `effective_policy_definition` lags behind a policy change.
  const rules = await fetchPolicyRules(client, vhost)
  const {policy, definition} = resolveEffectivePolicy({queue: name, type: queue.type, reported: queue}, rules)
  const age = definition['max-age'] ?? queue.arguments['x-max-age']
  return {policy: policy?.name, ageMs: typeof age === 'string' ? parseMaxAgeMs(age) : undefined}
}

interface StreamRetention {
  ageMs: bigint | undefined
  /** The effective policy, whether or not it sets the retention. */
  policy: string | undefined
}
