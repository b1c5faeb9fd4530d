import {HttpError, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import type {Shape} from '../http/validate.js'
import {PluginDisabled, StreamUnavailable} from './broker_errors.js'
import {type Connection, markShared} from './connections.js'
import * as queues from './queues.js'
import {parseMaxAgeMs} from './stream_arguments.js'
import * as releases from './versions.js'

/** The members that consumers and publishers share. */
export interface OfStream {
  queue: {name: string; vhost: string}
  connection_details: {name: string; node: string}
}

export interface Consumer extends OfStream {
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

export interface Publisher extends OfStream {
  publisher_id: number
  reference: string
  published: number
  confirmed: number
  errored: number
}

/** The offsets of consumers and the last publishing ids of publishers, by name. */
export interface Tracking {
  offsets?: Record<string, number>
  writers?: Record<string, number>
}

/** @throws ToolError (69) if the management plugin of streams is disabled */
export const listConnections = async (client: HttpClient, members: string[]) =>
  markShared(await list<Connection & Partial<OfStream>>(client, '/stream/connections', members), ({name}) => name)

/** Returns none for an unknown virtual host. */
export const listConsumers = (client: HttpClient, vhost: string, members: string[]) =>
  listInVhost<Consumer>(client, '/stream/consumers', vhost, members)

/** Returns none for an unknown virtual host. */
export const listPublishers = (client: HttpClient, vhost: string, members: string[]) =>
  listInVhost<Publisher>(client, '/stream/publishers', vhost, members)

/** Counts the subscriptions of each connection. */
export async function countSubscriptions(client: HttpClient): Promise<Map<string, number>> {
  const all = await list<Consumer>(client, '/stream/consumers', ['connection_details.name'])
  const counts = new Map<string, number>()
  for (const {
    connection_details: {name},
  } of all)
    counts.set(name, (counts.get(name) ?? 0) + 1)
  return counts
}

async function listInVhost<T extends OfStream>(
  client: HttpClient,
  path: string,
  vhost: string,
  members: string[],
): Promise<T[]> {
  const all = await list<T>(client, path, [...members, 'queue.vhost'])
  return all.filter(({queue}) => queue.vhost === vhost)
}

async function list<T extends Partial<OfStream>>(client: HttpClient, path: string, members: string[]): Promise<T[]> {
  try {
    const columns = [...new Set(members)].join()
    const shape: Shape<Partial<OfStream>> = {queue: 'object', connection_details: 'object'}
    return await client.list<T>(path, {columns}, shape as Shape<T>)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    throw new PluginDisabled('stream clients', 'rabbitmq_stream_management')
  }
}

/** @throws StreamUnavailable; ToolError (69) if the release does not report this */
export async function getTracking(client: HttpClient, vhost: string, name: string, type: 'all' | 'offset' | 'writer') {
  try {
    return await client.get<Tracking>(
      path`/stream/${vhost}/${name}/tracking`,
      {type},
      {offsets: 'object?', writers: 'object?'},
    )
  } catch (error) {
    if (!HttpError.is(error, 400, 404, 503)) throw error
    if (!(await releases.isSince(client, '3.13')))
      throw await releases.missingFeature(client, 'a list of the offsets that streams track', '3.13')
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
 * Returns how long a stream keeps its segments. A policy takes precedence over the argument of the queue.
 * @throws QueueNotFound; ToolError (69) for a queue that is not a stream
 */
export async function getRetention(client: HttpClient, vhost: string, name: string): Promise<Retention> {
  const members = ['type', 'arguments', 'policy', 'effective_policy_definition']
  const {
    type,
    arguments: args,
    policy,
    effective_policy_definition: settings,
  } = await queues.get(client, vhost, name, members)
  if (type !== 'stream')
    throw new ToolError(`queue '${name}' is not a stream: only streams have a retention.`, 'unavailable')
  const age = settings?.['max-age'] ?? args['x-max-age']
  return {policy: policy || undefined, ageMs: typeof age === 'string' ? parseMaxAgeMs(age) : undefined}
}

interface Retention {
  ageMs: bigint | undefined
  /** The policy in force, whether it sets the retention or not. */
  policy: string | undefined
}
