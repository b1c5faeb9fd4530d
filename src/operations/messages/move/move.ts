import * as queues from '../../../client/api/queues/index.js'
import {assertAvailable} from '../../../client/api/queues/unavailable.js'
import {countNodes} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {repeatAfterDelay, untilWritten} from '../../../client/http/revalidation.js'
import {ignoreError, ToolError} from '../../../lib/errors.js'
import {pluralize} from '../../../lib/text.js'
import {QueueUnavailable} from '../../../model/queue_counts.js'
import type {Io} from '../../../output/io.js'
import type {Requirements} from '../../preflight.js'
import {fetchDepth, fetchRejectedCount} from '../../state/counts.js'
import {generateMoveName} from '../../temporary.js'
import {raiseDeliveryLimit, restoreDeliveryLimit} from './delivery_limit.js'
import {dataLossError, type ShovelOutcome, withRouteCleanup} from './route.js'
import {IdleShovelError, moveChunk} from './shovel.js'
import type {MoveDestination, MoveSource} from './source_destination.js'

/** What every move needs: a shovel, and counts that tell when it has finished. */
export const moveRequirements = {
  purpose: 'move messages',
  features: ['currentCounts'],
  tag: 'policymaker',
  plugins: ['rabbitmq_shovel'],
  publishes: true,
} as const satisfies Requirements

export interface MoveOptions extends Omit<MoveDestination, 'name' | 'listLastingExchanges'> {
  source: MoveSource
  /** The number of messages to move. */
  total: number
  /** The number of messages that the source had before the destination was checked. */
  sourceCount: number
  /** Ends the move after the messages in flight. */
  signal: AbortSignal
  /** Replaces the routing keys of the messages. */
  routingKey?: string | undefined
}

export interface MoveResult extends ShovelOutcome {
  moved: number
  /**
   * The number of messages left in the source because they were rejected or unroutable, or because a receiver is full.
   */
  rejected: number
}

/**
 * The number of messages that one shovel moves, even if the command is interrupted. A shovel that restarts after a node
 * or connection failure resets its count, so it may move up to this many extra messages.
 */
export const defaultChunkSize = 1000

/**
 * A classic queue on another node than the shovel can miss the shovel's last acknowledgements, and requeues those
 * messages (seen on 3.13.7 and 4.2.5). A next shovel would count them again, and leave as many others behind.
 */
const mayMissAcknowledgements = async (client: HttpClient, {type}: MoveSource): Promise<boolean> =>
  type === 'classic' && ((await countNodes(client)) ?? 1) > 1

/**
 * Whether another move may have filled the destination between its check and the opening of the route. The count of a
 * quorum queue shows that in time only if moves wait for it, as they do to restore a delivery limit.
 */
const mayHaveBeenOvertaken = ({source, sourceCount}: MoveOptions, currentCount: number): boolean =>
  currentCount !== sourceCount || (source.type === 'quorum' && !source.temporaryPolicy)

/** A shovel was not started, because its messages no longer fit. */
class CapacityShrank extends Error {}

/**
 * Moves messages in chunks, with one shovel per chunk, so that the move can be cancelled between chunks.
 *
 * @throws ToolError (65) if the source or the destination queue is deleted; (3) if a receiver becomes unavailable or a
 *   shovel is idle, and for other failures after the first chunk; see also `moveChunk`.
 */
export async function moveMessages(client: HttpClient, io: Io, options: MoveOptions): Promise<MoveResult> {
  const {source, queue, route, routingKey, total, signal} = options
  const result: MoveResult = {moved: 0, rejected: 0, isStarved: false, wasDisrupted: false}
  if (total === 0) return result
  const initialDepths = {
    source: await fetchDepth(client, source),
    destination: queue && options.mayRequeue ? await fetchDepth(client, queue) : undefined,
  }
  const isCancellable = total > defaultChunkSize && (await mayMissAcknowledgements(client, source))
  // Each shovel requeues the messages that it has prefetched beyond its chunk.
  const maxSize = source.risk || isCancellable ? total : defaultChunkSize
  const shovelName = generateMoveName(source)
  let progressCount = 0
  let capacity = 0
  const describeProgress = () => `${progressCount} of ${pluralize(total, 'message')} moved`
  const checkAgain = async () => {
    const reason = await options.findLoss(total - result.moved)
    if (reason !== undefined) throw result.moved === 0 ? dataLossError(reason) : new ToolError(`${reason}.`, 'differs')
    capacity = await options.fetchCapacity()
  }
  // The client exists only for this move, so each of its delays may have outdated the checks of the destination.
  const guard = repeatAfterDelay(client, checkAgain, Number.NEGATIVE_INFINITY)
  const guardStart = (size: number) =>
    untilWritten(async (hasWritten) => {
      await guard(hasWritten)
      if (capacity < size) throw new CapacityShrank()
    })
  const moveChunks = async () => {
    if (mayHaveBeenOvertaken(options, initialDepths.source.messages)) await checkAgain()
    while (result.moved < total && !signal.aborted) {
      if (capacity === 0) capacity = await options.fetchCapacity()
      const size = Math.min(maxSize, capacity, total - result.moved)
      if (size === 0) break
      await raiseDeliveryLimit(client, source)
      const initialDepth = await fetchDepth(client, source)
      const onProgress = (ready: number) => {
        progressCount = result.moved + Math.min(size, Math.max(0, initialDepth.messages_ready - ready))
      }
      const chunk = {source, route, routingKey, signal, size, shovelName, onProgress, initialDepth, isCancellable}
      const outcome = await route
        .carry(() => moveChunk(client.withGuard(guardStart(size)), chunk), signal)
        .catch(ignoreError(CapacityShrank))
        .catch(async (error) => {
          // If the queue was deleted, the original error names only the exchange in front of it.
          if (queue && !(await queues.exists(client, queue.vhost, queue.name)))
            throw queues.notFoundError(queue.vhost, queue.name)
          throw error
        })
      if (!outcome) continue
      // Publishers make the estimate for a cancelled shovel too low.
      const removed = outcome.wasCancelled ? initialDepth.messages - (await fetchDepth(client, source)).messages : size
      const moved = Math.min(size, Math.max(0, removed))
      Object.assign(result, outcome, {moved: result.moved + moved})
      progressCount = result.moved
      capacity -= size
      if (outcome.wasDisrupted) return
      await assertReceiversAvailable(client, options, result.moved - moved)
      if (outcome.isStarved) return
      if (outcome.wasRejected) break
    }
    const isFull = capacity === 0 && result.moved < total && !signal.aborted
    const rejectedCount = options.mayRequeue
      ? await fetchRejectedCount(client, {source, destination: queue, size: result.moved}, initialDepths)
      : 0
    const requeued = Math.min(result.moved, Math.max(rejectedCount, options.countUnroutable?.() ?? 0))
    result.moved -= requeued
    result.rejected = isFull ? total - result.moved : requeued
    if (queue && source.type === 'classic')
      await warnOfSurplus(client, io, source, initialDepths.source.messages - result.moved)
  }
  const raisedLimit = {close: () => restoreDeliveryLimit(client, source, shovelName)}
  const move = () => withRouteCleanup(raisedLimit, moveChunks)
  await io.withProgress({kind: 'work', describe: describeProgress}, move).catch((error) => {
    if (result.moved === 0 && error instanceof IdleShovelError)
      throw new ToolError(error.message, 'partial', {cause: error})
    if (result.moved === 0 || !(error instanceof ToolError) || ['partial', 'dataError'].includes(error.exit))
      throw error
    const message = `the move stopped after about ${result.moved} of ${pluralize(total, 'message')}: ${error.message}`
    throw new ToolError(message, 'partial', {cause: error})
  })
  return result
}

/** The counts cannot tell new messages from those whose acknowledgements the source has missed. */
async function warnOfSurplus(client: HttpClient, io: Io, source: MoveSource, expectedCount: number): Promise<void> {
  const surplus = (await fetchDepth(client, source)).messages - expectedCount
  if (surplus > 0 && (await mayMissAcknowledgements(client, source)))
    io.warn(
      `Warning: '${source.name}' holds ${pluralize(surplus, 'message')} more than expected. Unless they were published during the move, they are duplicates of moved messages.`,
    )
}

/**
 * A queue that goes down rejects messages. The shovel requeues them in the source, but counts them as moved.
 *
 * @param moved the number of messages moved before the last shovel started
 * @throws ToolError (3) if a receiver is unavailable
 */
async function assertReceiversAvailable(client: HttpClient, {source, route, receivers}: MoveOptions, moved: number) {
  await assertAvailable(client, route.vhost, receivers).catch((error) => {
    if (!(error instanceof QueueUnavailable)) throw error
    const summary = moved > 0 ? `the move stopped after at least ${pluralize(moved, 'message')}` : 'the move stopped'
    const remainderText = source.risk
      ? `'${source.name}' has dropped or dead-lettered any messages that reached its delivery limit, and still holds the rest.`
      : `The remaining messages are still in '${source.name}'.`
    throw new ToolError(`${summary}, because ${error.message} ${remainderText}`, 'partial')
  })
}
