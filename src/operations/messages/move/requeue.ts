import type {HttpClient} from '../../../client/http/client.js'
import {awaitAll} from '../../../lib/parallel.js'
import {pluralize} from '../../../lib/text.js'
import {fromJson} from '../../../output/columns.js'
import type {Io} from '../../../output/io.js'
import type {Requirements} from '../../preflight.js'
import {fetchDepth, fetchMessageBytes, fetchRejectedCount, findQueue, type ResourceRef} from '../../state/counts.js'
import {
  describeExpiry,
  fetchDeadLetterPredicate,
  fetchMinCapacity,
  mayExceedByteLimit,
  type QueueLimits,
} from './capacity.js'
import {type MoveOptions, type MoveResult, moveMessages, moveRequirements} from './move.js'
import {fetchDeadLetterOrigins} from './origins.js'
import {RequeueTopology} from './requeue_topology.js'
import {withRouteCleanup} from './route.js'
import {dataLossError, type MoveSource} from './source_destination.js'

/** Dead letters are routed by the headers that name their queue. */
export const requeueRequirements: Requirements = {
  ...moveRequirements,
  purpose: 'requeue messages',
  features: ['matchingOfXHeaders', ...moveRequirements.features],
}

interface RequeueResult {
  result: MoveResult
  /**
   * The number of messages that each queue received, including the source; `undefined` if the broker does not report
   * it.
   */
  given?: Map<string, number> | undefined
}

/**
 * Moves dead letters back to the queues that they came from. Messages with no known origin return to the source.
 *
 * @throws ToolError as `fetchDeadLetterOrigins` and `moveMessages` do, (2) if a queue may lose them, and (3) if a queue
 *   is deleted during the move
 */
export async function requeueDeadLetters(
  client: HttpClient,
  io: Io,
  source: MoveSource,
  {isLossAllowed, ...options}: Pick<MoveOptions, 'total' | 'signal'> & {isLossAllowed: boolean},
): Promise<RequeueResult> {
  const origins = await fetchDeadLetterOrigins(client, source)
  if (options.total === 0 || origins.queues.length === 0) {
    const result = {moved: options.total, rejected: 0, isStarved: false, wasDisrupted: false}
    return {result, given: new Map([[source.name, options.total]])}
  }
  const retainsDeadLetters = await fetchDeadLetterPredicate(client, source.vhost)
  const lossyQueues = new Set(origins.queues.filter((queue) => !retainsDeadLetters(queue)))
  if (!isLossAllowed)
    await awaitAll(
      origins.directQueues.map((origin) => assertOriginRetains(client, origin, source, options.total, lossyQueues)),
    )
  const receivers = origins.queues.map(({name}) => name)
  const initialDepths = {source: await fetchDepth(client, source)}
  const topology = await RequeueTopology.open(client, source, origins)
  return withRouteCleanup(topology, async () => {
    const fetchCapacity = () => fetchMinCapacity(client, origins.queues, lossyQueues)
    const {route} = topology
    const beforeChunk = (size: number) => topology.reserveCapacity(size)
    const moveOptions = {...options, source, route, receivers, fetchCapacity, beforeChunk, mayRequeue: false}
    const result = await moveMessages(client, io, moveOptions)
    const countsByQueue = result.wasDisrupted ? undefined : await topology.fetchCounts(result.moved)
    if (!result.wasDisrupted) await topology.assertOriginsBound(countsByQueue)
    const rejectingQueues = origins.queues.filter(({retention}) => !retention.dropsOldest)
    if (!countsByQueue || rejectingQueues.length === 0) return {result, given: countsByQueue}
    const size = result.moved - (countsByQueue.get(source.name) ?? 0)
    const rejected = await fetchRejectedCount(client, {source, size}, initialDepths)
    const [firstRejecting, ...others] = rejectingQueues
    if (firstRejecting && others.length === 0)
      countsByQueue.set(firstRejecting.name, (countsByQueue.get(firstRejecting.name) ?? 0) - rejected)
    return {
      result: {...result, rejected: result.rejected + rejected, moved: result.moved - rejected},
      given: countsByQueue,
    }
  })
}

/**
 * Checks the limits that the size of the chunks cannot respect. Any queue of origin may receive all messages. Its TTL
 * is harmless, since expired messages are dead-lettered again.
 *
 * @param lossyQueues the queues whose dead-lettered messages are not certain to be retained
 * @throws ToolError (2) if messages may be lost
 */
async function assertOriginRetains(
  client: HttpClient,
  origin: QueueLimits,
  source: MoveSource,
  total: number,
  lossyQueues: ReadonlySet<QueueLimits>,
): Promise<void> {
  const {name, retention} = origin
  if (
    Number.isFinite(retention.limit('expires')) &&
    !(await findQueue(client, origin, ['name', 'consumers']))?.consumers
  )
    throw dataLossError(describeExpiry(origin))
  const losesOnOverflow = retention.dropsOldest && lossyQueues.has(origin)
  const incoming = {messages: total, bytes: () => fetchMessageBytes(client, source)}
  const current = {messages: 'unknown' as const, bytes: () => fetchMessageBytes(client, origin)}
  if (losesOnOverflow && (await mayExceedByteLimit(retention, incoming, current)))
    throw dataLossError(`'${name}' may exceed its max-length-bytes, and the excess messages would be dropped`)
}

/**
 * Formats how many messages each queue received, as text, as an object and as rows.
 *
 * @param takenCount the number of messages taken from the source, if `--count` limited it
 */
export function formatRequeueResult(
  source: ResourceRef,
  countsByQueue: ReadonlyMap<string, number>,
  takenCount?: number,
) {
  const stayed = countsByQueue.get(source.name) ?? 0
  const stayedText =
    takenCount === undefined
      ? pluralize(stayed, 'message')
      : `${stayed} of the ${pluralize(takenCount, 'message')} processed`
  const requeuedCounts = [...countsByQueue].filter(([name, count]) => name !== source.name && count > 0)
  const lines = requeuedCounts.map(([name, count]) => `${pluralize(count, 'message')} requeued to '${name}'\n`)
  return {
    text: `${lines.join('')}${stayedText} remained in '${source.name}'\n`,
    object: fromJson({queues: Object.fromEntries(requeuedCounts), remaining: stayed}),
    rows: [...requeuedCounts, [source.name, stayed] as const].map(([queue, count]) => [
      ['queue', queue] as const,
      ['messages', count] as const,
    ]),
  }
}
