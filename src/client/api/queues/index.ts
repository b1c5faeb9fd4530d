import {HttpError, ignoreStatus, ToolError, translateStatus} from '../../../lib/errors.js'
import {formatList, selectPlural} from '../../../lib/text.js'
import type {Queue} from '../../../model/queue.js'
import {
  availabilityFields,
  countOf,
  hasStaleCounts,
  isAvailable,
  QueueUnavailable,
  totalFields,
} from '../../../model/queue_counts.js'
import {listQueueFeatures} from '../../../model/required_features.js'
import {
  AmqpError,
  DeleteConditionFailed,
  DeleteConditionIgnored,
  ignoreNotFound,
  QueueNotFound,
  rejectionError,
  VhostNotFound,
} from '../../broker_errors.js'
import {type HttpClient, path} from '../../http/client.js'
import type {ChangeOutcome} from '../../http/unknown_outcomes.js'
import {assertWritable} from '../../table_values.js'
import * as nodes from '../nodes/index.js'
import * as session from '../session/index.js'
import {noStatistics, queueTotalsOnly} from '../statistics.js'
import {assertSupported, countNodes, nodeSupports} from '../versions.js'
import * as vhosts from '../vhosts.js'
import {awaitCounts, createRequest, listQueues, listWithTotals, type QueueRequest} from './listing.js'

export {listWithAndWithoutTotals} from './listing.js'
export type {Queue}
export {createRequest, hasStaleCounts, listQueues, listWithTotals}

/**
 * Lists the queues of a virtual host: `GET /api/queues/{vhost}`. Like rabbitmqctl, returns an empty array for an
 * unknown virtual host. See `listQueues` for the sources of the fields.
 *
 * @param fields the response fields to request
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export const list = (client: HttpClient, vhost: string, fields: string[]): Promise<Queue[]> =>
  vhosts.listContentsOrEmpty(client, vhost, 'queues', (path, ...extraFields) =>
    listQueues(client, createRequest(client, path), [...fields, ...extraFields]),
  )

/**
 * Like `list`, and adds the fields that `countOf` and `describeOutage` need: `GET /api/queues/{vhost}`. The counts of
 * classic queues are current; see `hasStaleCounts` for the other types.
 */
export async function listWithCounts(client: HttpClient, vhost: string, fields: string[] = []): Promise<Queue[]> {
  const queues = await vhosts.listContentsOrEmpty(client, vhost, 'queues', (path, ...extraFields) =>
    listQueues(
      client,
      createRequest(client, path),
      ['name', 'type', ...fields, 'messages', ...extraFields],
      availabilityFields,
    ),
  )
  return queues.map((queue) => ({...queue, vhost}))
}

/**
 * Lists the queues of all virtual hosts, with the fields that `countOf` and `describeOutage` need: `GET /api/queues`.
 * Streams have no count in this listing.
 */
export const listAll = (client: HttpClient): Promise<Queue[]> =>
  listWithTotals(client, createRequest(client, '/queues'), ['vhost', 'name', 'messages', ...availabilityFields])

/**
 * Adds the leader and sole member of each classic queue, as rabbitmqctl does from 4.0 on. The API does not return them.
 * The version comes from `GET /api/overview`.
 *
 * @param fields the requested fields; nothing is added unless they include `leader` or `members`
 */
export async function withLeaders(client: HttpClient, queues: Queue[], fields: readonly string[]): Promise<Queue[]> {
  const isClassic = ({type}: Queue) => type === 'classic'
  const isRequested = fields.includes('leader') || fields.includes('members')
  if (!isRequested || !queues.some(isClassic) || !(await nodeSupports(client, 'cliClassicLeaders'))) return queues
  return queues.map((queue) =>
    isClassic(queue) && queue.node ? {...queue, leader: queue.node, members: [queue.node]} : queue,
  )
}

/**
 * Purges the ready messages of a queue: `DELETE /api/queues/{vhost}/{name}/contents`. Unacknowledged messages remain.
 *
 * @throws QueueNotFound (64), QueueUnavailable (69)
 * @throws ToolError (69) for a stream
 */
export async function purge(client: HttpClient, vhost: string, name: string): Promise<void> {
  session.assertNoNewline(name)
  await assertNodeRunning(client, vhost, name)
  try {
    await client.delete(path`/queues/${vhost}/${name}/contents`, {
      // Messages in the queue may have arrived after the first request.
      outcomeIfLost: async () => ((await find(client, vhost, name))?.messages_ready === 0 ? 'done' : 'unknown'),
    })
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, vhost, name)
    if (HttpError.is(error, 400) && /^queue\.purge not supported/.test(error.reason))
      throw rejectionError('not_supported')
    throw await session.withPermissionHint(client, vhost, error)
  }
}

/**
 * Checks that a queue is not down, before a request to which the broker would not respond until a killed node is back
 * (4.0.5, 4.2.5): `GET /api/nodes`, and `GET /api/queues/{vhost}` unless all nodes are known to be running.
 *
 * @throws QueueUnavailable (69)
 */
export async function assertNodeRunning(client: HttpClient, vhost: string, name: string): Promise<void> {
  if (await nodes.areAllInService(client)) return
  const queue = await ignoreNotFound(
    findInListing(client, vhost, name, ['vhost', 'name', ...availabilityFields], noStatistics),
  )
  if (queue && !isAvailable(queue)) throw new QueueUnavailable(queue)
}

/**
 * Determines the cause of a 404 for a queue: `GET /api/queues/{vhost}`. The broker also responds with 404 for a queue
 * that is down: when messages are fetched or purged, and on 3.10.8 for every request.
 *
 * @returns QueueNotFound or QueueUnavailable
 * @throws ToolError (77) if the user may lack access to the queue
 */
export async function explainNotFound(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  const queue = await findWithCounts(client, vhost, name)
  return queue && !isAvailable(queue) ? new QueueUnavailable(queue) : new QueueNotFound(name)
}

/**
 * Fetches a queue: `GET /api/queues/{vhost}/{name}`.
 *
 * @param fields the response fields to request
 * @throws QueueNotFound (64); QueueUnavailable (69) on 3.10.8
 * @throws ToolError (77) if the user may lack access to the queue
 */
export async function get(client: HttpClient, vhost: string, name: string, fields: string[]): Promise<Queue> {
  return client
    .get<Queue>(path`/queues/${vhost}/${name}`, {columns: fields.join(',')})
    .catch(translateStatus({404: () => explainNotFound(client, vhost, name)}))
}

/**
 * Fetches the current leader, members or mirrors of a queue: `GET /api/queues/{vhost}/{name}?disable_stats=true`. In the
 * response to `get`, those of the statistics replace them. Before 3.13, a stream has only its `node` here.
 *
 * @throws ToolError as `get` does
 */
export function getReplicas(client: HttpClient, vhost: string, name: string): Promise<Queue> {
  const query = {columns: 'type,node,leader,members,online,slave_nodes,synchronised_slave_nodes', ...noStatistics}
  return client
    .get<Queue>(path`/queues/${vhost}/${name}`, query)
    .catch(translateStatus({404: () => explainNotFound(client, vhost, name)}))
}

/** Creates the error (65) that extension commands report for a queue that does not exist. */
export const notFoundError = (vhost: string, name: string, advice = '.') =>
  new ToolError(`there is no queue '${name}' in vhost '${vhost}'${advice}`, 'dataError')

/**
 * Like `notFoundError`, and names other virtual hosts that have the queue, or else suggests a similar name:
 * `GET /api/queues`.
 */
export async function notFoundErrorWithHint(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  const queues = await listAll(client)
  const otherVhosts = queues.filter((queue) => queue.name === name).map((queue) => `'${queue.vhost}'`)
  if (otherVhosts.length > 0) {
    const location = `${selectPlural(otherVhosts, 'vhost', 'vhosts')} ${formatList(otherVhosts, 3)}`
    return notFoundError(vhost, name, `, but there is one in ${location}.`)
  }
  const {findClosestMatch} = await import('../../../lib/suggestion.js')
  const namesInVhost = queues.filter((queue) => queue.vhost === vhost).map((queue) => queue.name)
  const similarName = findClosestMatch(name, namesInVhost)
  return notFoundError(vhost, name, similarName && `: did you mean '${similarName}'?`)
}

/**
 * Whether a queue exists, even if it is unavailable: `GET /api/queues/{vhost}/{name}`.
 *
 * @throws ToolError (77) if the user may lack access to the queue
 */
export async function exists(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  try {
    await get(client, vhost, name, ['name'])
    return true
  } catch (error) {
    if (error instanceof QueueNotFound) return false
    if (error instanceof QueueUnavailable) return true
    throw error
  }
}

/** The properties of a new queue. Its type is the argument `x-queue-type`. `node` defaults to the serving node. */
export type QueueDeclaration = Pick<Queue, 'durable' | 'auto_delete' | 'arguments' | 'node'>

/**
 * Declares a queue: `PUT /api/queues/{vhost}/{name}`.
 *
 * @returns 201 if the queue was created, 204 if it existed
 * @throws VhostNotFound (65)
 * @throws HttpError (400) if it exists with other properties
 * @throws AmqpError (69) if the broker reports something as not supported by the queue type
 */
export async function declare(
  client: HttpClient,
  vhost: string,
  name: string,
  queue: QueueDeclaration,
): Promise<number> {
  session.assertNoNewline(name)
  assertWritable(queue.arguments)
  await assertSupported(client, listQueueFeatures(queue.arguments))
  try {
    return await client.put(path`/queues/${vhost}/${name}`, queue)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await vhosts.explainNotFound(client, vhost)
    throw toAmqpError(error) ?? (await session.withPermissionHint(client, vhost, error))
  }
}

/** A precondition that the broker can check before it deletes a queue. */
export type DeleteCondition = 'if-empty' | 'if-unused'

/**
 * Fetches the number of ready messages: `GET /api/queues/{vhost}`. Like rabbitmqctl, always returns 0 for a stream.
 *
 * @returns `undefined` if the queue does not exist or reports no count
 * @throws QueueNotFound (64) if the virtual host does not exist
 */
export async function countReady(client: HttpClient, vhost: string, name: string): Promise<number | undefined> {
  session.assertNoNewline(name)
  try {
    const {type, messages_ready} = (await find(client, vhost, name)) ?? {}
    return type === 'stream' ? 0 : messages_ready
  } catch (error) {
    throw await session.withPermissionHint(client, vhost, error)
  }
}

/**
 * Deletes a queue with its messages: `DELETE /api/queues/{vhost}/{name}`.
 *
 * @param conditions checked before each attempt, and again by the broker
 * @throws QueueNotFound (64)
 * @throws DeleteConditionFailed (69)
 * @throws DeleteConditionIgnored (69) for a stream with a condition
 * @throws AmqpError (69) if the broker does not support a condition for the queue type
 * @throws QueueUnavailable (69) if the conditions cannot be checked
 */
export async function remove(
  client: HttpClient,
  vhost: string,
  name: string,
  conditions: DeleteCondition[],
): Promise<void> {
  session.assertNoNewline(name)
  const queuePath = path`/queues/${vhost}/${name}`
  const query = conditions.map((condition) => `${condition}=true`).join('&')
  const outcomeIfLost = async () => {
    await assertConditions(client, vhost, name, conditions)
    return conditions.includes('if-empty') ? 'undone' : checkDeletionOutcome(client, vhost, name)
  }
  try {
    await assertConditions(client, vhost, name, conditions)
    await client.delete(query ? `${queuePath}?${query}` : queuePath, {outcomeIfLost})
  } catch (error) {
    if (HttpError.is(error, 404)) throw new QueueNotFound(name)
    // After `shutdown`, 4.2.5 responds with an Erlang stack trace. rabbitmqctl fails with 69 too.
    if (HttpError.is(error, 400) && /\{badrpc,\s*nodedown\}/.test(error.reason))
      throw new ToolError(
        `RabbitMQ cannot delete queue '${name}' in vhost '${vhost}' until its node is started.`,
        'unavailable',
      )
    throw toAmqpError(error) ?? (await session.withPermissionHint(client, vhost, error))
  }
}

/**
 * The broker's check is not enough. It ignores the conditions for a stream, and for a classic queue whose node was
 * stopped with `stop_app` (4.0.5 to 4.3.6). It rejects both for a quorum queue.
 */
async function assertConditions(
  client: HttpClient,
  vhost: string,
  name: string,
  conditions: DeleteCondition[],
): Promise<void> {
  const queue = conditions.length > 0 ? await findBeforeDeletion(client, vhost, name) : undefined
  if (!queue) return
  const subject = `queue '${name}' in vhost '${vhost}'`
  if (queue.type === 'stream')
    throw new DeleteConditionIgnored(`cannot delete ${subject}. ${conditions[0]} is not supported by streams`)
  const readyCount = countOf(queue, 'messages_ready')
  if (conditions.includes('if-empty') && !hasStaleCounts(queue) && readyCount !== 'unknown' && readyCount > 0)
    throw new DeleteConditionFailed('if-empty', `${subject} not empty`)
}

/**
 * Requests the single queue first, since a filtered listing still scans every queue in the virtual host. That response
 * has no count on 3.10.8, where the broker's check is reliable.
 *
 * @throws QueueUnavailable
 */
async function findBeforeDeletion(client: HttpClient, vhost: string, name: string): Promise<Queue | undefined> {
  const query = {columns: ['messages_ready', ...availabilityFields].join(), ...queueTotalsOnly}
  // A queue of a killed node causes 500 (3.13.7 to 4.2.5).
  const fetchedQueue = await client.get<Queue>(path`/queues/${vhost}/${name}`, query).catch(ignoreStatus(404, 500))
  if (fetchedQueue && isAvailable(fetchedQueue)) return fetchedQueue
  const listedQueue = await ignoreNotFound(findWithCounts(client, vhost, name))
  if (listedQueue && countOf(listedQueue) === 'unknown') throw new QueueUnavailable(listedQueue)
  return listedQueue
}

/**
 * Determines the outcome of a deletion whose response was lost: `GET /api/queues/{vhost}`. A queue that still exists
 * may have been redeclared, so the deletion is retried only if the queue is empty.
 */
export async function checkDeletionOutcome(client: HttpClient, vhost: string, name: string): Promise<ChangeOutcome> {
  const queue = await ignoreNotFound(find(client, vhost, name, ['name', 'messages']))
  if (!queue) return 'done'
  return queue.messages === 0 ? 'undone' : 'unknown'
}

/**
 * Finds a queue with its current counts: `GET /api/queues/{vhost}`, filtered by name, because only a listing has
 * current counts on every version. A stream or an unavailable queue is returned without counts.
 *
 * @param fields response fields that need no statistics
 * @returns `undefined` if the queue does not exist
 * @throws QueueNotFound (64) if the virtual host does not exist
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function find(
  client: HttpClient,
  vhost: string,
  name: string,
  fields = ['name', 'type', 'messages_ready'],
): Promise<Queue | undefined> {
  const queue = await findInListing(client, vhost, name, fields, queueTotalsOnly)
  // See `listWithTotals` for the second request.
  if (!queue) return findInListing(client, vhost, name, [...fields, ...availabilityFields], noStatistics)
  return (await awaitCounts(client, [queue], fields)) ? find(client, vhost, name, fields) : queue
}

/**
 * Like `find`, for any fields, each from its most current source: `GET /api/queues/{vhost}`.
 *
 * @throws StatisticsDisabled (69) if only the statistics have one of the fields
 */
export async function findWithFields(
  client: HttpClient,
  vhost: string,
  name: string,
  fields: string[],
): Promise<Queue | undefined> {
  const request: QueueRequest = async (columns, query) => {
    const queue = await findInListing(client, vhost, name, columns, query)
    return queue ? [queue] : []
  }
  return (await listQueues(client, request, fields))[0]
}

/**
 * Like `find`, with the fields that `countOf` and `describeOutage` need: `GET /api/queues/{vhost}`. Streams have no
 * count here.
 */
export const findWithCounts = (client: HttpClient, vhost: string, name: string): Promise<Queue | undefined> =>
  find(client, vhost, name, ['vhost', 'name', ...totalFields, ...availabilityFields])

/**
 * A shortcut for `findWithCounts`, whose filtered listing scans every queue in the virtual host:
 * `GET /api/queues/{vhost}/{name}`.
 *
 * @returns `undefined` unless the queue exists and reports its counts this way, so the caller must then ask
 *   `findWithCounts`
 */
export async function findIfCounted(
  client: HttpClient,
  vhost: string,
  name: string,
  extraFields: readonly string[] = [],
): Promise<Queue | undefined> {
  if (!(await nodeSupports(client, 'singleQueueTotals'))) return undefined
  const query = {
    columns: ['vhost', 'name', ...totalFields, ...availabilityFields, ...extraFields].join(),
    ...queueTotalsOnly,
  }
  // A queue of a killed node causes 500 (3.13.7 to 4.2.5).
  const queue = await client.get<Queue>(path`/queues/${vhost}/${name}`, query).catch(ignoreStatus(404, 500))
  if (!queue || countOf(queue) === 'unknown' || (await awaitCounts(client, [queue], totalFields))) return undefined
  // Any node but the leader reports 0 for a quorum queue, or the count from when it last led (3.13.7, 4.2.5).
  return queue.type === 'classic' || (await countNodes(client)) === 1 ? queue : undefined
}

async function findInListing(
  client: HttpClient,
  vhost: string,
  name: string,
  columns: readonly string[],
  statisticsQuery: Record<string, string>,
): Promise<Queue | undefined> {
  const pattern = `^${escapePattern(name)}$`
  // The broker's name filter is case-insensitive.
  const filter = {name: pattern, use_regex: 'true', page: '1', page_size: '500'}
  const query = {columns: [...new Set(columns)].join(), ...statisticsQuery, ...filter}
  const page = await ignoreNotFound(client.get<{items: Queue[]}>(path`/queues/${vhost}`, query, {items: 'list'}))
  if (page) return page.items.find((queue) => queue.name === name)
  const vhostError = await vhosts.explainNotFound(client, vhost)
  throw vhostError instanceof VhostNotFound ? new QueueNotFound(name) : vhostError
}

const escapePattern = (name: string) => name.replaceAll(/[^\w\x80-\u{10ffff}]/gu, '\\$&')

/**
 * Lists the names and states of up to 500 queues whose names start with a prefix, including those that are down:
 * `GET /api/queues/{vhost}`.
 */
export async function listByPrefix(client: HttpClient, vhost: string, prefix: string): Promise<Queue[]> {
  const filter = {name: `^${escapePattern(prefix)}`, use_regex: 'true', page: '1', page_size: '500'}
  const query = {columns: 'name,state', ...noStatistics, ...filter}
  const {items} = await client
    .get<{items: Queue[]}>(path`/queues/${vhost}`, query, {items: 'list'})
    .catch(translateStatus({404: () => vhosts.explainNotFound(client, vhost)}))
  return items.filter(({name}) => name.startsWith(prefix))
}

function toAmqpError(error: unknown): AmqpError | undefined {
  if (!HttpError.is(error, 400)) return undefined
  const {reason} = error
  if (reason.endsWith(' not empty')) return new DeleteConditionFailed('if-empty', reason)
  if (reason.endsWith(' in use')) return new DeleteConditionFailed('if-unused', reason)
  return / not supported by [^']*$/.test(reason) ? new AmqpError('not_implemented', reason) : undefined
}
