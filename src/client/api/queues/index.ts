import {HttpError, ignoreStatus, NoSuchObject, ToolError} from '../../../lib/errors.ts'
import {findClosestMatch} from '../../../lib/suggestion.ts'
import {formatList, selectPlural} from '../../../lib/text.ts'
import type {Queue} from '../../../model/queue.ts'
import {
  availabilityFields,
  countOf,
  hasStaleCounts,
  isAvailable,
  QueueUnavailable,
  totalFields,
} from '../../../model/queue_counts.ts'
import {listQueueFeatures} from '../../../model/required_features.ts'
import {
  AmqpError,
  DeleteConditionFailed,
  DeleteConditionIgnored,
  objectNotFoundError,
  QueueNotFound,
  rejectionError,
} from '../../broker_errors.ts'
import {selectFields} from '../../data_sources.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {runCheck} from '../../http/revalidation.ts'
import type {ChangeOutcome} from '../../http/unknown_outcomes.ts'
import {assertWritable} from '../../table_values.ts'
import * as nodes from '../nodes/index.ts'
import * as session from '../session/index.ts'
import {noStatistics} from '../statistics.ts'
import {assertSupported, nodeSupports} from '../versions.ts'
import * as vhosts from '../vhosts/index.ts'
import {list} from './listing.ts'
import {hasCounts} from './request.ts'
import {hasOwnCounts, isNotFoundConclusive, normalizeQueue, queryQueue} from './single.ts'
import {awaitCounts} from './totals.ts'
import {listUnavailable} from './unavailable.ts'

export type {Queue}
export {hasStaleCounts, list}

/**
 * Fetches fields of one queue, without waiting for its first statistics: `GET /api/queues/{vhost}/{name}`. If the
 * counts are absent or may be wrong, it uses a filtered listing, for which the broker scans the whole virtual host.
 * - If any field comes from the statistics, all values may be seconds old.
 * - Otherwise the values are current, except a quorum queue's counts, which are those of its last tick. A stream then
 *   has no message counts, and before 3.13 no `members`.
 * - A current message count comes with the `availabilityFields`.
 * - `state` and `policy` are reliable only if a message count is requested too.
 *
 * @param findElsewhere a cheaper source of the queue and its counts, which is tried before the filtered listing. It gets
 *   what the queue itself has reported.
 * @returns `undefined` if the queue or its virtual host does not exist
 * @throws QueueUnavailable (69) on 3.10.8 for a queue whose node is down, unless current counts are requested
 * @throws ToolError (77) if the user may lack access to the queue
 */
export async function find(
  client: HttpClient,
  vhost: string,
  name: string,
  fields: readonly string[],
  findElsewhere?: (report: Queue | undefined) => Promise<Queue | undefined>,
): Promise<Queue | undefined> {
  const usesStatistics = selectFields('queues', fields, 'statistics').length > 0
  if (usesStatistics) return findByQuery(client, vhost, name, {columns: fields.join()})
  if (!hasCounts(fields)) return findByQuery(client, vhost, name, {columns: fields.join(), ...noStatistics})
  const columns = ['vhost', 'name', ...fields]
  const queue = await queryQueue(client, {vhost, name}, columns)
  if (!queue && !(await findAfterNotFound(client, vhost, name))) return undefined
  if (queue?.state === 'unresponsive') return queue
  const countField = totalFields.find((field) => fields.includes(field))
  if (queue && (await awaitCounts(client, [queue], fields))) return find(client, vhost, name, fields, findElsewhere)
  if (queue && (await hasOwnCounts(client, queue, countField))) return queue
  return (await findElsewhere?.(queue)) ?? (await list(client, vhost, columns, {name, source: 'queue'}))[0]
}

/** Reads the metadata store or the statistics, without querying the queue itself. */
async function findByQuery(client: HttpClient, vhost: string, name: string, query: Record<string, string>) {
  const queue = await client.get<Queue>(path`/queues/${vhost}/${name}`, query).then(normalizeQueue, ignoreStatus(404))
  if (queue) return queue
  const record = await findAfterNotFound(client, vhost, name)
  if (record && !isAvailable(record)) throw new QueueUnavailable(record)
  return undefined
}

const findAfterNotFound = async (client: HttpClient, vhost: string, name: string) =>
  (await isNotFoundConclusive(client, vhost)) ? undefined : findRecord(client, vhost, name)

/** If the queue's node is down, this is the only request that reports the state `down` on every version. */
const findRecord = async (client: HttpClient, vhost: string, name: string) =>
  (await list(client, vhost, ['vhost', 'name', ...availabilityFields], {name, source: 'metadata'}))[0]

/** Like `find` (`GET /api/queues/{vhost}/{name}`), but throws QueueNotFound (64) for a missing queue. */
export async function get(client: HttpClient, vhost: string, name: string, fields: readonly string[]): Promise<Queue> {
  const queue = await find(client, vhost, name, fields)
  if (!queue) throw new QueueNotFound(name)
  return queue
}

/**
 * Adds the leader and sole member of each classic queue, if `fields` include `leader` or `members`, as rabbitmqctl does
 * from 4.0 on. The API does not return them. The version comes from `GET /api/overview`.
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
      outcomeIfLost: async () => {
        const queue = await find(client, vhost, name, ['type', 'messages_ready'])
        return queue?.messages_ready === 0 && isZeroConclusive(queue) ? 'done' : 'unknown'
      },
    })
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, vhost, name)
    if (HttpError.is(error, 400) && /^queue\.purge not supported/.test(error.reason))
      throw rejectionError('not_supported')
    throw error
  }
}

/**
 * Checks that a queue's node is not down: `GET /api/nodes`, and `GET /api/queues/{vhost}` unless all nodes are known to
 * be running and not drained. Call it before purging, unbinding or fetching messages: if the queue's node was killed,
 * those requests hang until the node is back (4.0.5, 4.2.5).
 *
 * @throws QueueUnavailable (69)
 */
export async function assertNodeRunning(client: HttpClient, vhost: string, name: string): Promise<void> {
  const queue = (await nodes.areAllInService(client)) ? undefined : await findRecord(client, vhost, name)
  if (queue && !isAvailable(queue)) throw new QueueUnavailable(queue)
}

/**
 * Returns QueueNotFound or QueueUnavailable for a 404, by calling `listUnavailable`. A queue that is down causes a 404
 * when messages are fetched or purged, and on 3.10.8 for every request.
 *
 * @throws ToolError (77) if the user may lack access to the queue
 */
export async function explainNotFound(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  const [queue] = await listUnavailable(client, vhost, [name])
  return queue ? new QueueUnavailable(queue) : new QueueNotFound(name)
}

/** Creates a `catch` callback that replaces QueueNotFound with the error that the CLI tools of the node's version print. */
export const translateNotFound = (client: HttpClient) => async (error: unknown) => {
  if (!(error instanceof QueueNotFound)) throw error
  if (await nodeSupports(client, 'cliObjectNotFound')) throw objectNotFoundError()
  throw new NoSuchObject('not_found', 'unavailable', {layout: 'block'})
}

/** Creates rmqctl's own error (65) for a missing queue. `advice` ends the message, and includes its punctuation. */
export const notFoundError = (vhost: string, name: string, advice = '.') =>
  new ToolError(`there is no queue '${name}' in vhost '${vhost}'${advice}`, 'dataError')

/**
 * Creates the error (65) for a missing queue, which names other virtual hosts that have it, or else a similar name:
 * `GET /api/queues` filtered by name, and `GET /api/queues/{vhost}`. Both read only the metadata store.
 */
export async function notFoundErrorWithHint(client: HttpClient, vhost: string, name: string): Promise<ToolError> {
  const namesakes = await list(client, undefined, ['vhost', 'name'], {name, source: 'metadata'})
  const otherVhosts = namesakes.map((queue) => `'${queue.vhost}'`)
  if (otherVhosts.length > 0) {
    const location = `${selectPlural(otherVhosts, 'vhost', 'vhosts')} ${formatList(otherVhosts, 3)}`
    return notFoundError(vhost, name, `, but there is one in ${location}.`)
  }
  const namesInVhost = (await list(client, vhost, ['name'])).map((queue) => queue.name)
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
    return (await find(client, vhost, name, ['name'])) !== undefined
  } catch (error) {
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
    throw toAmqpError(error) ?? error
  }
}

/** Whether the broker has refused a request because the queue is exclusive to another connection. */
export const isLocked = (error: unknown): error is HttpError =>
  HttpError.is(error, 400) && error.reason.includes('cannot obtain exclusive access')

/** A precondition that the broker can check before it deletes a queue. */
export type DeleteCondition = 'if-empty' | 'if-unused'

/**
 * Deletes a queue with its messages: `DELETE /api/queues/{vhost}/{name}`.
 *
 * @throws QueueNotFound (64), DeleteConditionFailed (69)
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
    if (conditions.length > 0 && !(await assertConditions(client, vhost, name, conditions))) return 'done'
    return conditions.includes('if-empty') ? 'undone' : checkDeletionOutcome(client, vhost, name)
  }
  try {
    const guard = query && (await runCheck(client, () => assertConditions(client, vhost, name, conditions)))
    if (guard) await client.withGuard(guard).delete(`${queuePath}?${query}`, {outcomeIfLost})
    else await client.delete(queuePath, {outcomeIfLost})
  } catch (error) {
    if (HttpError.is(error, 404)) throw new QueueNotFound(name)
    // After `shutdown`, 4.2.5 responds with an Erlang stack trace. rabbitmqctl fails with 69 too.
    if (HttpError.is(error, 400) && /\{badrpc,\s*nodedown\}/.test(error.reason))
      throw new ToolError(
        `RabbitMQ cannot delete queue '${name}' in vhost '${vhost}' until its node is started.`,
        'unavailable',
      )
    throw toAmqpError(error) ?? error
  }
}

/**
 * The broker ignores the conditions for a stream, and for a classic queue whose node was stopped with `stop_app` (4.0.5
 * to 4.3.6). For a quorum queue, it rejects them itself as unsupported.
 *
 * @returns whether the queue exists
 */
async function assertConditions(
  client: HttpClient,
  vhost: string,
  name: string,
  conditions: DeleteCondition[],
): Promise<boolean> {
  const queue = await findBeforeDeletion(client, vhost, name)
  if (!queue) return false
  const subject = `queue '${name}' in vhost '${vhost}'`
  if (queue.type === 'stream')
    throw new DeleteConditionIgnored(`cannot delete ${subject}. ${conditions[0]} is not supported by streams`)
  const readyCount = countOf(queue, 'messages_ready')
  if (conditions.includes('if-empty') && !hasStaleCounts(queue) && readyCount !== 'unknown' && readyCount > 0)
    throw new DeleteConditionFailed('if-empty', `${subject} not empty`)
  return true
}

/**
 * The single queue is requested first, since a filtered listing still scans the whole virtual host. On 3.10.8 the
 * result may have no count, which is harmless, because that version enforces `if-empty` itself.
 */
async function findBeforeDeletion(client: HttpClient, vhost: string, name: string): Promise<Queue | undefined> {
  const fetchedQueue = await queryQueue(client, {vhost, name}, ['messages_ready'])
  if (fetchedQueue && isAvailable(fetchedQueue)) return fetchedQueue
  if (fetchedQueue?.state === 'unresponsive') throw new QueueUnavailable(fetchedQueue)
  const [listedQueue] = await list(client, vhost, ['name', ...totalFields], {name, source: 'queue'})
  if (listedQueue && countOf(listedQueue) === 'unknown') throw new QueueUnavailable(listedQueue)
  return listedQueue
}

/**
 * Determines the outcome of a deletion whose response was lost: `GET /api/queues/{vhost}/{name}`. An application may
 * have redeclared the queue since, so the deletion is retried only if the queue is known to be empty.
 */
export async function checkDeletionOutcome(client: HttpClient, vhost: string, name: string): Promise<ChangeOutcome> {
  const queue = await find(client, vhost, name, ['type', 'messages'])
  if (!queue) return 'done'
  return queue.messages === 0 && isZeroConclusive(queue) ? 'undone' : 'unknown'
}

/** A stale count may omit what an application has just published, but applications do not use rmqctl's own queues. */
const isZeroConclusive = (queue: Queue): boolean => !hasStaleCounts(queue) || queue.name.startsWith('rmqctl-')

function toAmqpError(error: unknown): AmqpError | undefined {
  if (!HttpError.is(error, 400)) return undefined
  const {reason} = error
  if (reason.endsWith(' not empty')) return new DeleteConditionFailed('if-empty', reason)
  if (reason.endsWith(' in use')) return new DeleteConditionFailed('if-unused', reason)
  return / not supported by [^']*$/.test(reason) ? new AmqpError('not_implemented', reason) : undefined
}
