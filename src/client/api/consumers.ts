import {countBy} from '../../lib/collections.ts'
import type {JsonObject} from '../../lib/json.ts'
import {mapInOrder} from '../../lib/parallel.ts'
import type {Queue} from '../../model/queue.ts'
import {type Count, countConsumers, countOf, isAvailable, isKnownToReach} from '../../model/queue_counts.ts'
import {ignoreNotFound} from '../broker_errors.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import * as queues from './queues/index.ts'
import {listNamed} from './queues/listing.ts'
import * as session from './session/index.ts'
import {listContentsOrEmpty, toListPath} from './vhosts/contents.ts'

export interface Consumer {
  queue: {name: string; vhost?: string}
  consumer_tag: string
  ack_required: boolean
  exclusive: boolean
  prefetch_count: number
  active: boolean
  /** The consumer's activity status, such as `up`, `waiting` or `suspected_down`. */
  activity_status: string
  arguments: JsonObject
  /** The client-provided name of the connection. Added by `connections.withClientNames`. */
  user_provided_name?: string
  channel_details: {name: string; node?: string; connection_name?: string; user?: string}
}

/**
 * Lists the consumers of all users: `GET /api/consumers/{vhost}`, `GET /api/queues/{vhost}` and `listHidden`. Like
 * rabbitmqctl, omits those of streams and returns none for an unknown virtual host. Also omits those of deleted
 * queues, which statistics may retain.
 *
 * @param vhost `undefined` for all virtual hosts
 * @param fields must include `queue.name`
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function list(client: HttpClient, vhost: string | undefined, fields: string[]): Promise<Consumer[]> {
  const visible = await listWithStreams(client, vhost, fields)
  const consumers = [...visible, ...(await Array.fromAsync(listHidden(client, vhost)))]
  // An empty list can also mean that the user has no access: up to 4.0 for all but administrators, later for monitoring
  // users.
  if (consumers.length === 0 && session.isAdministrator(await session.whoami(client))) return []
  const listed = await queues.list(client, vhost, vhost === undefined ? ['vhost', 'name', 'type'] : ['name', 'type'])
  const queueKeys = new Set(listed.filter(({type}) => type !== 'stream').map((queue) => toKey(queue, vhost)))
  return consumers.filter(({queue}) => queueKeys.has(toKey(queue, vhost)))
}

/** Within one virtual host, the key of a queue is its name. */
const toKey = (queue: Consumer['queue'], vhost: string | undefined): string =>
  vhost === undefined ? `${queue.vhost}\0${queue.name}` : queue.name

const consumerShape = {queue: 'object', channel_details: 'object'} as const

/**
 * Lists what `GET /api/consumers/{vhost}` returns: also the consumers of streams and deleted queues, but without the
 * monitoring tag only the user's own.
 */
export function listWithStreams(client: HttpClient, vhost: string | undefined, fields: string[]): Promise<Consumer[]> {
  const fetchConsumers = (path: string, ...queueFields: string[]) => {
    const columns = [...fields, ...queueFields.map((field) => `queue.${field}`)].join()
    return client.list<Consumer>(path, {columns}, consumerShape)
  }
  return listContentsOrEmpty(client, vhost, 'consumers', fetchConsumers, ({queue}) => queue.vhost)
}

/**
 * Yields the consumers that `listWithStreams` omits for a user without the monitoring tag: those of other users, and those
 * of AMQP 1.0, which have no user. It calls `listOfQueue` for each queue whose count of consumers is not that of the user's own.
 *
 * @param vhost `undefined` for all virtual hosts
 */
export async function* listHidden(client: HttpClient, vhost: string | undefined): AsyncGenerator<Consumer> {
  const caller = await session.whoami(client)
  if (session.canMonitor(caller)) return
  const ownCounts = await countListed(client, vhost)
  const listed = await queues.list(client, vhost, ['vhost', 'name', 'type', 'state', 'consumers'], {
    countsConsumers: true,
  })
  const shared = listed.filter(
    (queue) => isAvailable(queue) && countOf(queue, 'consumers') !== (ownCounts.get(toKey(queue, vhost)) ?? 0),
  )
  for await (const consumers of mapInOrder(shared, (queue) => ignoreNotFound(listOfQueue(client, queue))))
    yield* consumers?.filter(({channel_details: {user}}) => user !== caller.name) ?? []
}

/**
 * Lists the consumers of one queue: `GET /api/queues/{vhost}/{name}`. New consumers appear within five seconds.
 *
 * @throws HttpError (404) if the queue does not exist
 * @throws UnexpectedResponse (69) if statistics are disabled
 */
export async function listOfQueue(
  client: HttpClient,
  {vhost, name}: {vhost: string; name: string},
): Promise<Consumer[]> {
  const queue = await client.get<{consumer_details: Consumer[]}>(
    path`/queues/${vhost}/${name}`,
    {columns: 'consumer_details'},
    {consumer_details: 'list'},
  )
  return queue.consumer_details
}

/** Lists each consumer's queue, connection and user, including consumers of streams: `GET /api/consumers[/{vhost}]`. */
export const listAll = (client: HttpClient, vhost?: string) =>
  client.list<Pick<Consumer, 'channel_details'> & {queue: {name: string; vhost: string}}>(
    toListPath('consumers', vhost),
    {columns: 'queue.vhost,queue.name,channel_details.connection_name,channel_details.user'},
    consumerShape,
  )

/** Counts what `listWithStreams` lists, keyed by `toKey`. */
const countListed = async (client: HttpClient, vhost: string | undefined): Promise<Map<string, number>> =>
  countBy(await listWithStreams(client, vhost, ['queue.name']), ({queue}) => toKey(queue, vhost))

/**
 * Counts the consumers of a virtual host, keyed by queue name: `GET /api/consumers/{vhost}`, and without the monitoring tag
 * `GET /api/queues/{vhost}`. New consumers appear within five seconds, and in the latter within ten.
 */
export async function countByQueue(client: HttpClient, vhost: string): Promise<Map<string, Count>> {
  const counts = await countListed(client, vhost)
  if (session.canMonitor(await session.whoami(client))) return counts
  const listed = await queues.list(client, vhost, ['name', 'type', 'consumers'])
  return new Map(listed.map((each) => [each.name, countOf(withListedCount(each, counts.get(each.name)), 'consumers')]))
}

/**
 * Raises a queue's own count of consumers, which lags by up to `statisticsDelayMs`, to the number that the API lists for it.
 * That lags less, but may be lower: it comes from another timer, and some users see only their own consumers.
 */
export const withListedCount = (queue: Queue, listedCount: number | undefined): Queue =>
  listedCount && !isKnownToReach(countOf(queue, 'consumers'), listedCount) ? {...queue, consumers: listedCount} : queue

/**
 * Reads `GET /api/consumers[/{vhost}]`, and returns a function that applies `withListedCount` to a queue. For a user who
 * sees all consumers, it also counts those of a queue that has no statistics yet.
 */
export async function fetchListedCounts(
  client: HttpClient,
  vhost: string | undefined,
): Promise<(queue: Queue) => Queue> {
  const counts = await countListed(client, vhost)
  const initial = session.canMonitor(await session.whoami(client)) && {consumers: 0}
  return (queue) => withListedCount({...initial, ...queue}, counts.get(toKey(queue, vhost)))
}

/**
 * Lists queues with the freshest message and consumer counts available, to decide which are empty or unused and may be
 * deleted: `GET /api/queues/{vhost}` and `GET /api/consumers/{vhost}`. Queue statistics lag, so they
 * are avoided where possible.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listQueuesWithCounts(client: HttpClient, vhost: string, fields: string[]): Promise<Queue[]> {
  return (await readWithCounts(client, vhost, fields, (queueFields) => queues.list(client, vhost, queueFields))) ?? []
}

/**
 * Like `listQueuesWithCounts`, but with `GET /api/queues/{vhost}/{name}` for each of `names`.
 *
 * @returns `undefined` if the queues cannot be counted one by one. Use `listQueuesWithCounts` then.
 */
export const listNamedQueuesWithCounts = (
  client: HttpClient,
  vhost: string,
  fields: string[],
  names: readonly string[],
) => readWithCounts(client, vhost, fields, (queueFields) => listNamed(client, vhost, queueFields, names))

async function readWithCounts(
  client: HttpClient,
  vhost: string,
  fields: string[],
  read: (fields: string[]) => Promise<Queue[] | undefined>,
): Promise<Queue[] | undefined> {
  // Other users can list only their own consumers, whereas queue statistics count all of them.
  const canCountConsumers = fields.includes('consumers') && session.canMonitor(await session.whoami(client))
  const queueFields = canCountConsumers ? [...fields.filter((field) => field !== 'consumers'), 'state'] : fields
  if (canCountConsumers) await client.awaitStatistics()
  // The listing may wait for the statistics of a new queue, so the consumers are counted after it.
  const listed = await read(['name', 'type', ...queueFields])
  if (!listed) return undefined
  const consumerCounts = canCountConsumers ? await countListed(client, vhost) : undefined
  const merged = listed.map((queue) => ({
    ...queue,
    // The consumer count of a queue that is down is unknown: its consumers return when it recovers.
    ...(consumerCounts && isAvailable(queue) && {consumers: countConsumers(queue, consumerCounts.get(queue.name))}),
  }))
  return queues.withLeaders(client, merged, fields)
}
