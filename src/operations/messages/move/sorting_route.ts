import * as policies from '../../../client/api/policies/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock, sleepUntil} from '../../../lib/clock.ts'
import {awaitAll, awaitInOrder, mapConcurrently} from '../../../lib/parallel.ts'
import {canCheckPermissions, preflight} from '../../preflight.ts'
import {newQuorumQueueDelayMs, type ResourceRef} from '../../state/counts.ts'
import {assertMayDeliver, chooseLastingExchange, planDeliveries} from '../lasting_exchange.ts'
import {type HeaderFilter, listCombinations, toMatchArguments} from './header_filter.ts'
import {assertSurvivesNodeFailure} from './node_failures.ts'
import type {Pacer} from './pacer.ts'
import {type BindingDestination, TemporaryRoute} from './route.ts'
import {planStagingQueues, type QueueNeeds, type StagingOptions, toStagingPolicy} from './staging_plan.ts'
import {
  type Staging,
  type StagingQueue,
  type Transfer,
  type TransferTarget,
  toQueueTarget,
  toStagingPrefix,
} from './staging_queues.ts'

/** `unselected` messages do not match --header. `unmatched` messages have no origin to be requeued to. */
export type ReturnReason = 'unselected' | 'unmatched'

export interface Layout extends QueueNeeds {
  /** The type of the temporary exchange that sorts messages into the staging queues. */
  type: string
  /** The suffix, such as `unsorted`, of an alternate exchange for `SortingRoute.sortingExchange`. */
  alternate?: string
  /** A check that is under way. Nothing is written unless it passes. */
  precondition?: Promise<void>
}

/** A staging queue and its destination. */
export interface Lane extends Omit<Transfer, 'count'> {
  /** Whether the destination was checked for message loss before the move. If not, each delivery checks it. */
  isChecked: boolean
}

/** The temporary objects of a `StagedRoute`: the exchanges that sort the messages, and a staging queue for each destination. */
export abstract class SortingRoute extends TemporaryRoute {
  /** The temporary exchange that routes messages to the staging queues. With --header, it gets only the matching messages. */
  protected readonly sortingExchange: string
  protected readonly staging: Staging
  protected readonly lanes: Lane[] = []
  protected readonly returnLanes = new Map<ReturnReason, Lane>()
  /**
   * The `clock.now()` time from which the staging queues may be relied on. In its first second, a quorum queue may lose all
   * its messages if the broker is killed.
   */
  protected durableAt = 0
  readonly #client: HttpClient
  readonly #options: StagingOptions
  #declaration!: queues.QueueDeclaration

  constructor(client: HttpClient, source: ResourceRef, options: StagingOptions) {
    super(client, source, source.vhost)
    this.#client = client
    this.#options = options
    this.staging = {source, name: this.name, shovelName: this.name, queues: []}
    this.sortingExchange = options.filter ? `${this.name}-selected` : this.name
  }

  override get targetCount(): number {
    return this.lanes.length
  }

  /** The pacer of the deliveries. Any other serves the chunks out of the source. */
  protected get deliveryPacer(): Pacer | undefined {
    return this.#options.pacer?.isStaged ? this.#options.pacer : undefined
  }

  /**
   * Declares the exchanges that filter and sort the messages, and calls `complete` to add the staging queues and their
   * bindings.
   *
   * @throws ToolError (2) if an operator policy could make a staging queue lose messages, or if the source queue could
   *   not take back the messages that --header does not match; (69) if the staging queues exceed `max-queues`
   */
  protected async openStaged(
    {type, alternate, precondition, ...needs}: Layout,
    complete: () => Promise<unknown>,
  ): Promise<void> {
    const {filter} = this.#options
    const planning = planStagingQueues(this.#client, this.staging, this.#options, needs)
    await this.#assertMessagesCanReturn(awaitInOrder([precondition, planning]))
    this.#declaration = await planning
    const properties = alternate === undefined ? {} : {alternateExchange: `${this.name}-${alternate}`}
    await this.open(async () => {
      // A later move deletes the entry exchange to stop this one, so it must exist before all other objects.
      if (filter) {
        await this.addExchange('headers', {alternateExchange: `${this.name}-unselected`})
        await this.addExchange(type, {...properties, suffix: 'selected'})
      } else await this.addExchange(type, properties)
      await policies.set(this.#client, 'policies', this.vhost, toStagingPrefix(this.name), toStagingPolicy(this.name))
      await awaitAll([...(filter ? [this.addReturnPath('unselected'), this.#addFilter(filter)] : []), complete()])
      // The staging queues of a paced move can outlive a node that the source shares with a destination.
      if (this.deliveryPacer && !this.#options.isLossAllowed)
        await mapConcurrently(this.lanes, ({from, to}) => assertSurvivesNodeFailure(this.#client, from, to))
      await sleepUntil(this.durableAt)
    })
  }

  async #addFilter(filter: HeaderFilter): Promise<void> {
    for (const headers of listCombinations(filter))
      await this.bind(this.name, {name: this.sortingExchange, type: 'exchange'}, '', toMatchArguments(headers))
  }

  /** Declares and returns the staging queue for one destination. */
  protected async addTarget(to: TransferTarget, {isChecked}: Pick<Lane, 'isChecked'>): Promise<BindingDestination> {
    const from = await this.addStagingQueue()
    this.lanes.push({from, to, isChecked})
    return {name: from.name, type: 'queue'}
  }

  /** Declares an exchange and a staging queue for the messages that return to the source. */
  protected async addReturnPath(reason: ReturnReason): Promise<void> {
    const [from, exchange] = await awaitAll([this.addStagingQueue(), this.addExchange('fanout', {suffix: reason})])
    // New messages may take the room that these have left in the source.
    this.returnLanes.set(reason, {from, to: toQueueTarget(this.staging.source, 'return'), isChecked: false})
    await this.bind(exchange, {name: from.name, type: 'queue'})
  }

  protected async addStagingQueue(): Promise<StagingQueue> {
    const name = `${toStagingPrefix(this.name)}-${this.staging.queues.length}`
    const queue = {vhost: this.vhost, name, type: String(this.#declaration.arguments['x-queue-type'])}
    this.staging.queues.push(queue)
    await queues.declare(this.#client, this.vhost, name, this.#declaration)
    if (queue.type === 'quorum') this.durableAt = clock.now() + newQuorumQueueDelayMs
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

  /** Checks the permissions for the lasting exchange of the source. If they cannot be read, it tests them after `checks`. */
  async #assertMessagesCanReturn(checks: Promise<unknown>): Promise<void> {
    const {source} = this.staging
    const {vhost} = this
    const {state} = this.#options
    const checkEntry = async () => {
      const [planned] = state ? planDeliveries(state.topology, [source.name]) : []
      const name = planned?.exchange ?? (await chooseLastingExchange(this.#client, source)).name
      const permissions = [
        {vhost, access: 'configure', name},
        {vhost, access: 'read', name},
        {vhost, access: 'write', name: source.name},
        {vhost, access: 'read', name: this.name},
        {vhost, access: 'write', name: `${toStagingPrefix(this.name)}-0`},
      ] as const
      await preflight(this.#client, {purpose: `stage messages, and bind '${source.name}' to '${name}'`, permissions})
    }
    const [, canCheck] = await awaitInOrder([checks, canCheckPermissions(this.#client, vhost), checkEntry()])
    if (!canCheck) await assertMayDeliver(this.#client, source)
  }
}
