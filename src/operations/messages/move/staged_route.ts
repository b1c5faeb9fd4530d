import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {repeatAfterDelay, runCheck} from '../../../client/http/revalidation.ts'
import {clock, sleepUntil} from '../../../lib/clock.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {awaitAll, awaitInOrder, mapConcurrently, prefetch} from '../../../lib/parallel.ts'
import {pluralize} from '../../../lib/text.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {assertMayDeliver} from '../lasting_exchange.ts'
import {MoveInProgressError} from './errors.ts'
import type {Pacer} from './pacer.ts'
import type {MoveResult, ShovelOutcome} from './route.ts'
import {type Lane, type Layout, type ReturnReason, SortingRoute} from './sorting_route.ts'
import type {StagingOptions} from './staging_plan.ts'
import {
  assertKept,
  assertNoneWithheld,
  countStaged,
  createStagingError,
  deleteStaging,
  rollBackStaging,
  selectExisting,
  type Transfer,
  type TransferOptions,
  type TransferResult,
  type TransferTarget,
  transferStaged,
  WouldLoseMessages,
} from './staging_queues.ts'

/**
 * A route that moves messages in two hops. One shovel publishes them to the exchanges of a `SortingRoute`. Another
 * delivers them from each staging queue, so that consumers do not see the name of those exchanges.
 *
 * Messages without a destination return to the source queue only at the end of the move. A priority queue would
 * otherwise deliver them again, ahead of the unsorted ones.
 */
export class StagedRoute extends SortingRoute {
  /** The number of messages delivered to each queue, by name. Those that got none are absent. */
  readonly delivered = new Map<string, number>()
  readonly returned: Record<ReturnReason, number> = {unselected: 0, unmatched: 0}
  readonly #client: HttpClient
  readonly #options: StagingOptions
  readonly #createdAt = clock.now()
  #flushedAt = Number.NEGATIVE_INFINITY
  /**
   * Whether declaring or emptying the staging queues has not succeeded, so that `close` must roll them back. It is set
   * before each such step and cleared on success, so that an exception leaves it set.
   */
  #hasFailed = true
  #holdsMessagesBack = false

  constructor(client: HttpClient, source: ResourceRef, options: StagingOptions) {
    super(client, source, options)
    this.#client = client
    this.#options = options
  }

  get returnedCount(): number {
    return this.returned.unselected + this.returned.unmatched
  }

  get #deliveredCount(): number {
    return [...this.delivered.values()].reduce((sum, count) => sum + count, 0)
  }

  /** Whether all messages have left the staging queues, since the shovels out of the source take at most `total`. */
  get #isComplete(): boolean {
    return this.#deliveredCount + this.returnedCount === this.#options.total
  }

  /** Adds to the error of a failed move how many messages each queue has received. */
  withDeliveries(error: unknown, verb: 'moved' | 'requeued'): unknown {
    if (!(error instanceof ToolError) || this.delivered.size === 0) return error
    return new ToolError(error.message, error.exit, {cause: error, notes: describeDeliveries(this.delivered, verb)})
  }

  /**
   * Returns the final result of a move, in which `moved` counts only the messages that reached a destination. Messages
   * that were returned to the source queue count towards neither `moved` nor `total`.
   *
   * @param sorted the result of the first hop, from the source queue to the staging queues. Its counts are estimates if
   *   a shovel was deleted early.
   */
  recount(sorted: MoveResult): MoveResult {
    const moved = this.#deliveredCount
    const isEstimate = (sorted.isStarved || sorted.wasCancelled) && !sorted.isBlocked
    const undelivered =
      isEstimate || this.deliveryPacer?.signal.aborted ? 0 : Math.max(0, sorted.moved - moved - this.returnedCount)
    const returned = this.returnedCount
    return {...sorted, total: sorted.total - returned, moved, returned, rejected: sorted.rejected + undelivered}
  }

  /**
   * Opens the route for a move to one queue: of the messages that --header selects, or of all at the pace of --rate.
   *
   * @throws ToolError as `openStaged` does, (77) if the user may not publish to the queue
   */
  async openToQueue(to: TransferTarget): Promise<void> {
    await this.openStaged({type: 'fanout', queueCount: 1}, async () => {
      const staging = await this.addTarget(to, {isChecked: false})
      await this.bind(this.sortingExchange, staging)
      await assertMayDeliver(this.#client, to)
    })
  }

  protected override async openStaged(layout: Layout, complete: () => Promise<unknown>): Promise<void> {
    await super.openStaged(layout, complete)
    this.#hasFailed = false
  }

  /**
   * Runs the shovel that sorts one chunk of messages into the staging queues, and then empties each into its
   * destination. A destination that fails does not hold up the others.
   *
   * @throws ToolError (3) if a destination is deleted or unavailable, or would lose messages
   */
  override async carry(runShovel: () => Promise<ShovelOutcome>, signal: AbortSignal): Promise<ShovelOutcome> {
    this.#hasFailed = true
    this.#holdsMessagesBack = true
    const outcome = await runShovel().catch(explainOutage)
    const {sorted, transfers} = await this.#sortAndCount(signal)
    const results = [sorted]
    const failures: ToolError[] = []
    if (this.deliveryPacer) this.deliveryPacer.total += transfers.reduce((sum, {count}) => sum + count, 0)
    for (const transfer of transfers) {
      const {to, count} = transfer
      const precondition = prefetch(this.assertOpen())
      try {
        const result = await this.#deliver(transfer, {signal, precondition}, this.deliveryPacer)
        results.push(result)
        const accepted = count - result.remaining
        if (accepted > 0) this.delivered.set(to.name, (this.delivered.get(to.name) ?? 0) + accepted)
      } catch (error) {
        await precondition
        if (!(error instanceof ToolError) || error instanceof MoveInProgressError) explainOutage(error)
        failures.push(await this.#explainFailure(to, error))
      }
    }
    if (failures[0]) throw failures[0]
    // A later move may have emptied the staging queues, which would falsify the counts.
    await this.assertOpen()
    const wasDisrupted = outcome.wasDisrupted || results.some((result) => result?.wasDisrupted)
    const isBlocked = results.some((result) => result && result.remaining > 0)
    this.#hasFailed = wasDisrupted || isBlocked
    const isStarved = outcome.isStarved || results.some((result) => result?.isStarved)
    return {...outcome, wasDisrupted, isBlocked, isStarved}
  }

  async #sortAndCount(signal: AbortSignal) {
    const list = () => this.#listTransfers(this.lanes)
    const [sorted, listed] = await awaitInOrder([this.sortStaged(signal).catch(explainStop), list()])
    return {sorted, transfers: sorted ? await list() : listed}
  }

  /** Runs between staging and delivery. `RequeueRoute` then sorts the messages whose origin was not known before, if any. */
  protected async sortStaged(_signal: AbortSignal): Promise<TransferResult | undefined> {
    return undefined
  }

  /**
   * Returns the staged messages that have no destination (see `ReturnReason`) to the source queue. If the source queue
   * rejects or would lose messages, this method does not throw: `close` tries again and reports any error.
   */
  override async flush(signal: AbortSignal) {
    let wasDisrupted = false
    for (const [reason, lane] of this.returnLanes) {
      const [transfer] = await this.#listTransfers([lane])
      if (transfer || !this.#isComplete) await this.assertOpen()
      if (!transfer) continue
      this.returned[reason] = transfer.count
      const result = await this.#deliver(transfer, {signal}).catch((error) => {
        if (!(error instanceof WouldLoseMessages)) explainStop(error)
      })
      wasDisrupted ||= result?.wasDisrupted ?? false
      this.#hasFailed ||= wasDisrupted || result?.remaining !== 0
    }
    this.#holdsMessagesBack = false
    this.#flushedAt = clock.now()
    return {wasDisrupted}
  }

  async #listTransfers(lanes: readonly Lane[]): Promise<(Lane & Transfer)[]> {
    const countLane = async (lane: Lane) => ({...lane, count: await countStaged(this.#client, lane.from)})
    return (await mapConcurrently(lanes, countLane).catch(explainStop)).filter(({count}) => count > 0)
  }

  async #deliver(transfer: Lane & Transfer, options: TransferOptions, pacer?: Pacer): Promise<TransferResult> {
    if (pacer && options.signal?.aborted) return {remaining: transfer.count, wasDisrupted: false, isStarved: false}
    const check = async () => this.#options.isLossAllowed || assertKept(this.#client, transfer)
    const guard = transfer.isChecked
      ? repeatAfterDelay(this.#client, check, this.#createdAt)
      : await runCheck(this.#client, check)
    return this.transfer(transfer, {...options, guard, pace: pacer && ((maxSize) => pacer.next(this, maxSize))})
  }

  protected async transfer(transfer: Transfer, options: TransferOptions): Promise<TransferResult> {
    await sleepUntil(this.durableAt)
    return transferStaged(this.#client, this.staging, transfer, options)
  }

  async #explainFailure({vhost, name}: TransferTarget, cause: ToolError): Promise<ToolError> {
    const isDeleted = !(await queues.exists(this.#client, vhost, name).catch(() => true))
    const summary = isDeleted
      ? `queue '${name}' was deleted during the move.`
      : `not all messages could be moved to '${name}': ${cause.message}`
    return new ToolError(summary, 'partial', {cause})
  }

  /** Deletes the temporary objects, and returns undelivered messages to the source. @throws ToolError (3) if that fails */
  override async close(): Promise<void> {
    if (this.staging.queues.length === 0) return super.close()
    try {
      await this.#removeStaging()
    } catch (error) {
      throw error instanceof ToolError ? createStagingError(this.#client, this.staging, error) : error
    } finally {
      await super.close().catch(ignoreError(ToolError))
    }
  }

  async #removeStaging(): Promise<void> {
    const isDrained = !this.#hasFailed && !this.#holdsMessagesBack
    const isComplete = isDrained && this.#isComplete
    // The renewals go on only if `dismantle` leaves an exchange.
    const isHeld = isComplete || (await this.renewClaim())
    await this.dismantle()
    if (!isDrained) {
      const staging = await selectExisting(this.#client, this.staging)
      if (isHeld || staging.queues.length === 0) return rollBackStaging(this.#client, staging)
      throw new ToolError('another move seems to be returning the staged messages.', 'partial')
    }
    if (!isComplete) await assertNoneWithheld(this.#client, this.staging, this.#flushedAt)
    await awaitAll([deleteStaging(this.#client, this.staging), super.close().catch(ignoreError(ToolError))])
  }
}

/**
 * Adds advice to a `MoveInProgressError`: the broker finishes the shovel, but messages stay staged until the next move
 * out of the source.
 */
function explainOutage(error: unknown): never {
  if (!(error instanceof MoveInProgressError)) throw error
  const message = `messages may wait in staging queues until you run this command again: ${error.message}`
  throw new MoveInProgressError(message, 'partial', {cause: error})
}

/** Rethrows a ToolError as a partial failure (3), because messages have already left the source. */
function explainStop(error: unknown): never {
  if (!(error instanceof ToolError) || error.exit === 'partial') explainOutage(error)
  throw new ToolError(`the move stopped: ${error.message}`, 'partial', {cause: error})
}

/** Returns a line such as `5 messages moved to 'invoices'` for each queue in `delivered`. */
export const describeDeliveries = (delivered: ReadonlyMap<string, number>, verb: 'moved' | 'requeued'): string[] =>
  [...delivered].map(([name, count]) => `${pluralize(count, 'message')} ${verb} to '${name}'`)
