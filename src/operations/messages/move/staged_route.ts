import * as policies from '../../../client/api/policies/index.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {repeatAfterDelay, runCheck} from '../../../client/http/revalidation.js'
import {clock, sleepUntil} from '../../../lib/clock.js'
import {ignoreError, ToolError} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {pluralize} from '../../../lib/text.js'
import {canCheckPermissions, preflight} from '../../preflight.js'
import {newQuorumQueueDelayMs, type ResourceRef} from '../../state/counts.js'
import {assertMayDeliver, chooseLastingExchange} from '../lasting_exchange.js'
import {MoveInProgressError} from './errors.js'
import {type HeaderFilter, listCombinations, toMatchArguments} from './header_filter.js'
import {assertSurvivesNodeFailure} from './node_failures.js'
import type {Pacer} from './pacer.js'
import {type BindingDestination, type MoveResult, type ShovelOutcome, TemporaryRoute} from './route.js'
import {planStagingQueues, type QueueNeeds, type StagingOptions, toStagingPolicy} from './staging_plan.js'
import {
  assertKept,
  assertNoneWithheld,
  countStaged,
  createStagingError,
  deleteStaging,
  rollBackStaging,
  type Staging,
  type StagingQueue,
  selectExisting,
  type Transfer,
  type TransferOptions,
  type TransferResult,
  type TransferTarget,
  toQueueTarget,
  toStagingPrefix,
  transferStaged,
  WouldLoseMessages,
} from './staging_queues.js'

/** `unselected` messages do not match --header. `unmatched` messages have no origin to be requeued to. */
type ReturnReason = 'unselected' | 'unmatched'

interface Layout extends QueueNeeds {
  /** The type of the temporary exchange that sorts messages into the staging queues. */
  type: string
  /** The suffix, such as `unsorted`, of an alternate exchange for `StagedRoute.sortingExchange`. */
  alternate?: string
}

/** A staging queue and its destination. */
interface Lane extends Omit<Transfer, 'count'> {
  /** Whether the destination was checked for message loss before the move. If not, each delivery checks it. */
  isChecked: boolean
}

/**
 * A `TemporaryRoute` that moves messages in two hops. One shovel publishes them to a temporary exchange, which sorts
 * them into a staging queue for each destination. Another shovel delivers them from there, so that consumers do not see
 * that exchange's name.
 *
 * Messages without a destination return to the source queue only at the end of the move. A priority queue would
 * otherwise deliver them again, ahead of the unsorted ones.
 */
export class StagedRoute extends TemporaryRoute {
  /** The number of messages delivered to each queue, by name. Those that got none are absent. */
  readonly delivered = new Map<string, number>()
  readonly returned: Record<ReturnReason, number> = {unselected: 0, unmatched: 0}
  /** The temporary exchange that routes messages to the staging queues. With --header, it gets only the matching messages. */
  protected readonly sortingExchange: string
  readonly #client: HttpClient
  readonly #options: StagingOptions
  readonly #staging: Staging
  readonly #lanes: Lane[] = []
  readonly #returnLanes = new Map<ReturnReason, Lane>()
  readonly #createdAt = clock.now()
  #declaration!: queues.QueueDeclaration
  /**
   * The `clock.now()` time from which the staging queues may be relied on. In its first second, a quorum queue may lose all
   * its messages if the broker is killed.
   */
  #durableAt = 0
  #flushedAt = Number.NEGATIVE_INFINITY
  /**
   * Whether declaring or emptying the staging queues has not succeeded, so that `close` must roll them back. It is set
   * before each such step and cleared on success, so that an exception leaves it set.
   */
  #hasFailed = true
  #holdsMessagesBack = false

  constructor(client: HttpClient, source: ResourceRef, options: StagingOptions) {
    super(client, source, source.vhost)
    this.#client = client
    this.#options = options
    this.#staging = {source, name: this.name, shovelName: this.name, queues: []}
    this.sortingExchange = options.filter ? `${this.name}-selected` : this.name
  }

  override get targetCount(): number {
    return this.#lanes.length
  }

  get returnedCount(): number {
    return this.returned.unselected + this.returned.unmatched
  }

  get #deliveredCount(): number {
    return [...this.delivered.values()].reduce((sum, count) => sum + count, 0)
  }

  /** The pacer of the deliveries. Any other serves the chunks out of the source. */
  get #pacer(): Pacer | undefined {
    return this.#options.pacer?.isStaged ? this.#options.pacer : undefined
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
      isEstimate || this.#pacer?.signal.aborted ? 0 : Math.max(0, sorted.moved - moved - this.returnedCount)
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

  /**
   * Declares the exchanges that filter and sort the messages, and calls `complete` to add the staging queues and their
   * bindings.
   *
   * @throws ToolError (2) if an operator policy could make a staging queue lose messages, or if the source queue could
   *   not take back the messages that --header does not match; (69) if the staging queues exceed `max-queues`
   */
  protected async openStaged({type, alternate, ...needs}: Layout, complete: () => Promise<unknown>): Promise<void> {
    const {filter} = this.#options
    this.#declaration = await planStagingQueues(this.#client, this.#staging, this.#options, needs)
    await this.#assertMessagesCanReturn()
    const properties = alternate === undefined ? {} : {alternateExchange: `${this.name}-${alternate}`}
    await this.open(async () => {
      // A later move deletes the entry exchange to stop this one, so it must exist before all other objects.
      if (filter) {
        await this.addExchange('headers', {alternateExchange: `${this.name}-unselected`})
        await this.addExchange(type, {...properties, suffix: 'selected'})
      } else await this.addExchange(type, properties)
      await policies.set(this.#client, 'policies', this.vhost, toStagingPrefix(this.name), toStagingPolicy(this.name))
      if (filter) await this.#addFilter(filter)
      await complete()
      // The staging queues of a paced move can outlive a node that the source shares with a destination.
      if (this.#pacer && !this.#options.isLossAllowed)
        await mapConcurrently(this.#lanes, ({from, to}) => assertSurvivesNodeFailure(this.#client, from, to))
      await sleepUntil(this.#durableAt)
      this.#hasFailed = false
    })
  }

  async #addFilter(filter: HeaderFilter): Promise<void> {
    await this.addReturnPath('unselected')
    for (const headers of listCombinations(filter))
      await this.bind(this.name, {name: this.sortingExchange, type: 'exchange'}, '', toMatchArguments(headers))
  }

  /** Declares and returns the staging queue for one destination. */
  protected async addTarget(to: TransferTarget, {isChecked}: Pick<Lane, 'isChecked'>): Promise<BindingDestination> {
    const from = await this.addStagingQueue()
    this.#lanes.push({from, to, isChecked})
    return {name: from.name, type: 'queue'}
  }

  /** Declares an exchange and a staging queue for the messages that return to the source. */
  protected async addReturnPath(reason: ReturnReason): Promise<void> {
    const from = await this.addStagingQueue()
    // New messages may take the room that these have left in the source.
    this.#returnLanes.set(reason, {from, to: toQueueTarget(this.#staging.source, 'return'), isChecked: false})
    await this.bind(await this.addExchange('fanout', {suffix: reason}), {name: from.name, type: 'queue'})
  }

  protected async addStagingQueue(): Promise<StagingQueue> {
    const name = `${toStagingPrefix(this.name)}-${this.#staging.queues.length}`
    const queue = {vhost: this.vhost, name, type: String(this.#declaration.arguments['x-queue-type'])}
    this.#staging.queues.push(queue)
    await queues.declare(this.#client, this.vhost, name, this.#declaration)
    if (queue.type === 'quorum') this.#durableAt = clock.now() + newQuorumQueueDelayMs
    return queue
  }

  /**
   * Declares a queue for copies of the staged messages. rmqctl reads their headers, so that it need not requeue the
   * originals.
   *
   * The queue has the same type as the staging queues, so that it survives the same node failures. It has no length
   * limit or dead-letter exchange, because a rejected or dead-lettered copy would result in a duplicate message.
   */
  protected async addQueueForCopies(): Promise<StagingQueue> {
    const name = `${toStagingPrefix(this.name)}-copies`
    const type = String(this.#declaration.arguments['x-queue-type'])
    await this.addDisposableQueue(name, {...this.#declaration, arguments: {'x-queue-type': type}})
    return {vhost: this.vhost, name, type}
  }

  /** Checks the permissions for the lasting exchange of the source, by testing them if they cannot be read. */
  async #assertMessagesCanReturn(): Promise<void> {
    const {source} = this.#staging
    const {vhost} = this
    if (!(await canCheckPermissions(this.#client, vhost))) return assertMayDeliver(this.#client, source)
    const {name} = await chooseLastingExchange(this.#client, source)
    const permissions = [
      {vhost, access: 'configure', name},
      {vhost, access: 'read', name},
      {vhost, access: 'write', name: source.name},
    ] as const
    await preflight(this.#client, {purpose: `bind '${source.name}' to '${name}'`, permissions})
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
    const outcome = await super.carry(runShovel, signal).catch(explainOutage)
    const results = [await this.sortStaged(signal).catch(explainStop)]
    const failures: ToolError[] = []
    const transfers = await this.#listTransfers(this.#lanes)
    if (this.#pacer) this.#pacer.total += transfers.reduce((sum, {count}) => sum + count, 0)
    for (const transfer of transfers) {
      const {to, count} = transfer
      await this.assertOpen()
      try {
        const result = await this.#deliver(transfer, signal, this.#pacer)
        results.push(result)
        const accepted = count - result.remaining
        if (accepted > 0) this.delivered.set(to.name, (this.delivered.get(to.name) ?? 0) + accepted)
      } catch (error) {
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

  /** Runs between staging and delivery. `RequeueRoute` then sorts the messages whose origin was not known before. */
  protected async sortStaged(_signal: AbortSignal): Promise<TransferResult | undefined> {
    return undefined
  }

  /**
   * Returns the staged messages that have no destination (see `ReturnReason`) to the source queue. If the source queue
   * rejects or would lose messages, this method does not throw: `close` tries again and reports any error.
   */
  override async flush(signal: AbortSignal) {
    let wasDisrupted = false
    for (const [reason, lane] of this.#returnLanes) {
      const [transfer] = await this.#listTransfers([lane])
      await this.assertOpen()
      if (!transfer) continue
      this.returned[reason] = transfer.count
      const result = await this.#deliver(transfer, signal).catch((error) => {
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

  async #deliver(transfer: Lane & Transfer, signal: AbortSignal, pacer?: Pacer): Promise<TransferResult> {
    if (pacer && signal.aborted) return {remaining: transfer.count, wasDisrupted: false, isStarved: false}
    const check = async () => this.#options.isLossAllowed || assertKept(this.#client, transfer)
    const guard = transfer.isChecked
      ? repeatAfterDelay(this.#client, check, this.#createdAt)
      : await runCheck(this.#client, check)
    return this.transfer(transfer, {guard, signal, pace: pacer && ((maxSize) => pacer.next(this, maxSize))})
  }

  protected async transfer(transfer: Transfer, options: TransferOptions): Promise<TransferResult> {
    await sleepUntil(this.#durableAt)
    return transferStaged(this.#client, this.#staging, transfer, options)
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
    if (this.#staging.queues.length === 0) return super.close()
    try {
      await this.#removeStaging()
    } catch (error) {
      throw error instanceof ToolError ? createStagingError(this.#client, this.#staging, error) : error
    } finally {
      await super.close().catch(ignoreError(ToolError))
    }
  }

  async #removeStaging(): Promise<void> {
    const isDrained = !this.#hasFailed && !this.#holdsMessagesBack
    // The shovels take at most `total` messages, and only ready ones are counted.
    const isComplete = isDrained && this.#deliveredCount + this.returnedCount === this.#options.total
    // The renewals go on only if `dismantle` leaves an exchange.
    const isHeld = isComplete || (await this.renewClaim())
    await this.dismantle()
    if (!isDrained) {
      const staging = await selectExisting(this.#client, this.#staging)
      if (isHeld || staging.queues.length === 0) return rollBackStaging(this.#client, staging)
      throw new ToolError('another move seems to be returning the staged messages.', 'partial')
    }
    if (!isComplete) await assertNoneWithheld(this.#client, this.#staging, this.#flushedAt)
    await deleteStaging(this.#client, this.#staging)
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
