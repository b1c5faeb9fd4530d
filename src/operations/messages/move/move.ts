import * as queues from '../../../client/api/queues/index.ts'
import {assertAvailable} from '../../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import type {Guard} from '../../../client/http/guards.ts'
import {repeatAfterDelay, untilWritten} from '../../../client/http/revalidation.ts'
import {clock} from '../../../lib/clock.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {awaitInOrder} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import {pluralize} from '../../../lib/text.ts'
import {QueueUnavailable} from '../../../model/queue_counts.ts'
import type {Io} from '../../../output/io.ts'
import type {Requirements} from '../../preflight.ts'
import {fetchDepth, fetchRejectedCount, type InitialDepths, type QueueDepth} from '../../state/counts.ts'
import {generateMoveName} from '../../temporary.ts'
import {type Backlog, fetchSourceDepth} from './backlog.ts'
import {raiseDeliveryLimit, restoreDeliveryLimit} from './delivery_limit.ts'
import type {DestinationChecks, MoveDestination} from './destination.ts'
import {dataLossError, withRouteCleanup} from './errors.ts'
import type {Lookahead} from './lookahead.ts'
import type {MoveResult, ShovelOutcome, TemporaryRoute} from './route.ts'
import {IdleShovelError, moveChunk} from './shovel.ts'
import {type MoveSource, mayMissAcknowledgements} from './source.ts'
import type {StagingOptions} from './staging_plan.ts'

/** What every move needs: a shovel, and counts that tell when it has finished. */
export const moveRequirements = {
  purpose: 'move messages',
  features: ['currentCounts'],
  plugins: ['rabbitmq_shovel'],
  publishes: true,
  usesLocalUris: true,
} as const satisfies Requirements

/** The requirements of a move that sorts messages by header. */
export const sortingRequirements: Requirements = {
  ...moveRequirements,
  features: ['matchingOfXHeaders', ...moveRequirements.features],
}

export interface MoveOptions extends Pick<StagingOptions, 'filter' | 'pacer'> {
  source: MoveSource
  route: TemporaryRoute
  /** The queue to which the route leads directly. Not set for a route through staging queues. */
  queue?: MoveDestination
  /** Not set if the route checks each delivery itself. */
  checks?: DestinationChecks
  /** Ends the move before a message that the destination would lose. */
  lookahead?: Lookahead | undefined
  total: number
  /** The message counts of the source queue from `countBacklog`. They may be outdated when the first shovel starts. */
  backlog: Backlog
  /** Ends the move early. The running shovel finishes its chunk, unless `Chunk.isCancellable` is set. */
  signal: AbortSignal
  /** Replaces the routing keys of the messages. */
  routingKey?: string | undefined
}

/** Returns the result of a move that has started no shovel. */
export const createResult = (total: number): MoveResult => ({
  total,
  moved: 0,
  rejected: 0,
  returned: 0,
  isStarved: false,
  wasDisrupted: false,
})

/** A shovel that restarts after a failure resets its count, so it may move up to this many extra messages. */
const defaultChunkSize = 1000

/** Each chunk takes another shovel for each queue that it is delivered to, so chunks for many queues are larger. */
const toChunkSize = ({targetCount}: TemporaryRoute): number =>
  Math.min(Math.max(defaultChunkSize, 250 * targetCount), 10 * defaultChunkSize)

/** Thrown to prevent the start of a shovel whose messages no longer fit into the destination. */
class CapacityShrank extends Error {}

/**
 * Moves messages in chunks, with one shovel per chunk, so that the move can be cancelled between chunks.
 *
 * @throws ToolError (65) if the source or the destination queue is deleted
 * @throws ToolError (3) if the destination becomes unavailable, a shovel makes no progress, or anything else fails
 *   after the first chunk; see also `moveChunk`
 */
export async function moveMessages(client: HttpClient, io: Io, options: MoveOptions): Promise<MoveResult> {
  const {source, queue, backlog} = options
  const [depth, destination] = await awaitInOrder([
    fetchSourceDepth(client, source, backlog),
    queue?.mayReject ? fetchDepth(client, queue) : undefined,
  ])
  const move = new Move(client, io, options, {source: depth, staleSource: backlog.reported, destination})
  const raisedLimit = {close: () => restoreDeliveryLimit(client, source, move.shovelName, move.mayRequeueAtLimit)}
  const run = () => withRouteCleanup(raisedLimit, () => move.run())
  await io.withProgress({kind: 'work', describe: () => move.describeProgress()}, run).catch((error) => {
    throw explainFailure(error, move.result)
  })
  return move.result
}

function explainFailure(error: unknown, {moved, total}: MoveResult): unknown {
  if (moved === 0 && error instanceof IdleShovelError) return new ToolError(error.message, 'partial', {cause: error})
  if (moved === 0 || !(error instanceof ToolError) || ['partial', 'dataError'].includes(error.exit)) return error
  const message = `the move stopped after about ${moved} of ${pluralize(total, 'message')}: ${error.message}`
  return new ToolError(message, 'partial', {cause: error})
}

interface Chunk {
  size: number
  /** Whether an interruption deletes the shovel, instead of waiting for its end. */
  isCancellable: boolean
  /** Replaces `Move.#minPrefetchCount`. */
  minPrefetchCount?: number
}

interface ChunkResult {
  outcome: ShovelOutcome
  /** An estimate if the shovel was cancelled, and the size of the chunk if it was starved or disrupted. */
  moved: number
}

class Move {
  readonly result: MoveResult
  readonly shovelName: string
  /** Whether the last shovel may have prefetched a message with an unknown number of attempts left. */
  mayRequeueAtLimit = true
  readonly #guard: Guard
  #progressCount = 0
  /** The number of further messages that the destination is known to accept. */
  #capacity = 0
  /** A shovel that prefetches fewer messages than the one before it has requeued would reorder a quorum queue. */
  #minPrefetchCount: number
  readonly client: HttpClient
  readonly io: Io
  readonly options: MoveOptions
  readonly initial: InitialDepths

  constructor(client: HttpClient, io: Io, options: MoveOptions, initial: InitialDepths) {
    this.client = client
    this.io = io
    this.options = options
    this.initial = initial
    this.result = createResult(Math.min(options.total, initial.source.messages))
    if (options.pacer?.isStaged === false) options.pacer.total = this.result.total
    this.shovelName = generateMoveName(options.source)
    this.#minPrefetchCount = options.backlog.sampler.minPrefetchCount
    this.#guard = repeatAfterDelay(client, () => this.#checkDestination(), options.backlog.since)
  }

  describeProgress(): string {
    const {pacer} = this.options
    if (pacer?.total) return pacer.describeProgress()
    return `${this.#progressCount} of ${pluralize(this.result.total, 'message')} ${pacer ? 'sorted' : 'moved'}`
  }

  async run(): Promise<void> {
    const {result, options} = this
    const {source, queue, backlog, route, signal, lookahead} = options
    if (lookahead && this.#mayHaveBeenOvertaken) lookahead.checkedCount = 0
    if (this.#mayHaveBeenOvertaken) await this.#checkDestination()
    else this.#capacity = await this.#fetchCapacity(backlog.since)
    await this.#moveChunks()
    if (!result.wasDisrupted) Object.assign(result, await route.flush(signal))
    if (result.wasDisrupted || result.isStarved) return
    await this.#countRejected()
    const isKnown = backlog.messages_unacknowledged === 0 && backlog.sampler.hasKnownAttempts && result.rejected === 0
    this.mayRequeueAtLimit = result.moved < backlog.messages && !isKnown
    if (queue) await warnOfSurplus(this.client, this.io, source, this.initial.source, result.moved)
  }

  /**
   * Whether a concurrent move out of the source may have used up the capacity of the destination. The lagging count of
   * a quorum queue can hide such a move.
   */
  get #mayHaveBeenOvertaken(): boolean {
    const {source, backlog} = this.options
    return this.initial.source.messages !== backlog.messages || source.type === 'quorum'
  }

  async #checkDestination(): Promise<void> {
    const {total, moved} = this.result
    const since = clock.now()
    const reason = await this.options.checks?.findLoss(total - moved)
    if (reason !== undefined) throw moved === 0 ? dataLossError(reason) : new ToolError(`${reason}.`, 'differs')
    this.#capacity = await this.#fetchCapacity(since)
  }

  async #fetchCapacity(since?: number): Promise<number> {
    return this.options.checks?.fetchCapacity(since) ?? Number.POSITIVE_INFINITY
  }

  async #moveChunks(): Promise<void> {
    const {client, result, options} = this
    while (!this.#isFinished && !options.signal.aborted) {
      const chunk = await this.#planNextChunk(await this.#planLargestChunk())
      if (!chunk) break
      const movedBefore = result.moved
      const transferred = await this.#transferChunk(chunk).catch(ignoreError(CapacityShrank))
      if (transferred) this.#record(chunk, transferred)
      if (result.wasDisrupted) break
      if (options.queue) await assertStillAvailable(client, options.source, options.queue, movedBefore)
    }
  }

  get #isFinished(): boolean {
    const {moved, total, isStarved, isBlocked = false} = this.result
    return moved >= total || isStarved || isBlocked
  }

  /** One shovel moves all messages if each further one could drop, delay, skip or duplicate some, or if the route paces them. */
  async #planLargestChunk(): Promise<Chunk> {
    const {source, route, pacer, backlog} = this.options
    const {total} = this.result
    const isCancellable = total > defaultChunkSize && (await mayMissAcknowledgements(this.client, source))
    // Each shovel requeues the messages that it has prefetched beyond its chunk.
    const isReordered = Number(backlog.sampler.redeliveredCount) > total
    const isSingle = source.risk || source.retryDelay || isReordered || isCancellable || pacer?.isStaged
    return {size: isSingle ? total : toChunkSize(route), isCancellable}
  }

  /**
   * Sizes the next chunk so that it fits into the destination, and waits until --rate allows it.
   *
   * @returns `undefined` if the destination is full or would lose the next message, or if the wait was interrupted
   */
  async #planNextChunk(largest: Chunk): Promise<Chunk | undefined> {
    const {route, pacer, lookahead} = this.options
    const {moved, total} = this.result
    if (this.#capacity === 0 && moved > 0) this.#capacity = await this.#fetchCapacity()
    const remaining = (await lookahead?.countSafe(this.result)) ?? total - moved
    const size = Math.min(largest.size, this.#capacity, remaining)
    const chunk = {...largest, size, ...(!pacer?.isStaged && (await pacer?.next(route, size)))}
    return chunk.size === 0 ? undefined : chunk
  }

  /** Runs the shovel of one chunk. @throws CapacityShrank if a repeated check finds that the chunk no longer fits */
  async #transferChunk({size, isCancellable, minPrefetchCount = this.#minPrefetchCount}: Chunk): Promise<ChunkResult> {
    const {client, result, shovelName} = this
    const {source, queue, route, routingKey, signal} = this.options
    const explainDeletion = async (error: unknown) => {
      // If the queue was deleted, the original error names only the exchange in front of it.
      if (queue && !(await queues.exists(client, queue.vhost, queue.name)))
        throw queues.notFoundError(queue.vhost, queue.name)
      throw error
    }
    await raiseDeliveryLimit(client, source)
    const [depth] = await awaitInOrder([
      fetchSourceDepth(client, source, this.options.backlog),
      route.assertOpen().catch(explainDeletion),
    ])
    // A quorum queue may still count the previous chunk, so that a shovel that never starts would seem to have moved it.
    const maxCount = source.type === 'quorum' ? this.initial.source.messages - result.moved : depth.messages
    const initialDepth = {...depth, messages: Math.min(depth.messages, maxCount)}
    const onProgress = (ready: number) => {
      this.#progressCount = result.moved + Math.min(size, Math.max(0, initialDepth.messages_ready - ready))
    }
    const guard = untilWritten(async (hasWritten) => {
      await this.#guard(hasWritten)
      if (this.#capacity < size) throw new CapacityShrank()
    })
    const chunk = {source, route, routingKey, signal, size, shovelName, onProgress, initialDepth, isCancellable}
    const runShovel = async () => {
      const outcome = await moveChunk(client.withGuard(guard), {...chunk, minPrefetchCount})
      // Once staged messages are delivered, they may fail again and return to the source.
      const isStaged = !queue && !outcome.wasDisrupted && !outcome.isStarved && !outcome.wasCancelled
      if (isStaged) await warnOfSurplus(client, this.io, source, depth, size).catch(ignoreError(ToolError))
      return outcome
    }
    const outcome = await route.carry(runShovel, signal).catch(explainDeletion)
    // Publishers make the estimate for a cancelled shovel too low.
    const removed = outcome.wasCancelled ? initialDepth.messages - (await fetchDepth(client, source)).messages : size
    return {outcome, moved: Math.min(size, Math.max(0, removed))}
  }

  #record({size}: Chunk, {outcome, moved}: ChunkResult): void {
    Object.assign(this.result, outcome)
    this.result.moved += moved
    this.#progressCount = this.result.moved
    this.#capacity -= size
    if (this.options.source.type === 'quorum') this.#minPrefetchCount = Math.max(this.#minPrefetchCount, size)
  }

  /** A shovel counts rejected messages as moved, although they are back in the source. */
  async #countRejected(): Promise<void> {
    const {result, options} = this
    const {source, queue, signal} = options
    const isFull = (this.#capacity === 0 || result.isBlocked) && result.moved < result.total && !signal.aborted
    const requeued = queue
      ? await fetchRejectedCount(this.client, {source, destination: queue, size: result.moved}, this.initial)
      : 0
    result.moved -= requeued
    result.rejected = isFull ? result.total - result.moved : requeued
  }
}

/** Surplus messages are either new, or duplicates whose acknowledgements the source has missed. */
async function warnOfSurplus(client: HttpClient, io: Io, source: MoveSource, before: QueueDepth, moved: number) {
  if (!(await mayMissAcknowledgements(client, source))) return
  const countSurplus = ({messages}: QueueDepth) => messages - (before.messages - moved)
  const settled = await poll(() => fetchDepth(client, source), {
    until: (depth) => countSurplus(depth) <= 0 || depth.messages_unacknowledged <= before.messages_unacknowledged,
    intervalMs: 50,
    timeoutMs: 1000,
  })
  const surplus = countSurplus(settled)
  if (surplus > 0)
    io.warn(
      `Warning: '${source.name}' holds ${pluralize(surplus, 'message')} more than expected. Unless they were published during the move, they are duplicates of moved messages.`,
    )
}

/**
 * A queue that goes down rejects messages, which the shovel requeues in the source but counts as moved.
 *
 * @param moved the number of messages moved before the last shovel started
 */
async function assertStillAvailable(client: HttpClient, source: MoveSource, queue: MoveDestination, moved: number) {
  await assertAvailable(client, queue.vhost, [queue.name]).catch((error) => {
    if (!(error instanceof QueueUnavailable)) throw error
    const summary = moved > 0 ? `the move stopped after at least ${pluralize(moved, 'message')}` : 'the move stopped'
    const remainderText = source.risk
      ? `'${source.name}' has dropped or dead-lettered any messages that reached its delivery limit, and still holds the rest.`
      : `The remaining messages are still in '${source.name}'.`
    throw new ToolError(`${summary}, because ${error.message} ${remainderText}`, 'partial')
  })
}
