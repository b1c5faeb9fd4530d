import * as exchanges from '../../../client/api/exchanges/index.js'
import * as policies from '../../../client/api/policies/index.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {repeatAfterDelay, runCheck} from '../../../client/http/revalidation.js'
import {clock} from '../../../lib/clock.js'
import {ToolError} from '../../../lib/errors.js'
import {omitUndefined} from '../../../lib/json.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {replicaFields} from '../../../model/queue.js'
import {findRefusal} from '../../../model/risks/exemptions.js'
import {canCheckPermissions, preflight} from '../../preflight.js'
import {newQuorumQueueDelayMs, type ResourceRef} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {measureArrivalRisks} from '../../state/risks.js'
import {overridePriority} from '../../temporary.js'
import {chooseLastingExchange, declareLastingExchange} from '../lasting_exchange.js'
import {raisedLimit} from './delivery_limit.js'
import {
  type BindingDestination,
  dataLossError,
  MoveInProgressError,
  type ShovelOutcome,
  TemporaryRoute,
} from './route.js'
import {
  assertKept,
  countStaged,
  createStagingError,
  deleteStaging,
  rollBackStaging,
  type Staging,
  selectExisting,
  type Transfer,
  toStagingPrefix,
  transferStaged,
} from './staging_queues.js'

interface StagingOptions {
  /** The queues other than the source that get a staging queue. */
  destinations: readonly string[]
  /** The number of messages to move. */
  total: number
  isLossAllowed: boolean
}

/**
 * A route that sorts messages into a staging queue for each destination. Consumers see the exchange that a shovel
 * publishes to, so a second shovel takes each group to the lasting exchange of its queue. Messages that match no
 * binding return to the source in the same way.
 */
export class StagedRoute extends TemporaryRoute {
  /** The number of messages that each destination has accepted, including the source, and their exchange. */
  readonly deliveries = new Map<string, {count: number; exchange: string}>()
  /** Takes the messages that are to return to the source. */
  readonly restExchange = `${this.name}-rest`
  readonly #client: HttpClient
  readonly #options: StagingOptions
  /** In the order of the staging queues. */
  readonly #destinations: readonly string[]
  readonly #staging: Staging
  readonly #createdAt = clock.now()
  /** Whether the staging queues all exist, and every shovel has left them empty. */
  #isDrained = false

  constructor(client: HttpClient, source: ResourceRef, options: StagingOptions) {
    super(client, source, source.vhost)
    this.#client = client
    this.#options = options
    this.#destinations = [...options.destinations, source.name]
    this.#staging = {source, name: this.name, shovelName: this.name, queues: []}
  }

  listLastingExchanges = (): string[] => [...this.deliveries.values()].map(({exchange}) => exchange)

  /** Returns the staging queue of a destination. */
  toStagingQueue = (destination: string): BindingDestination => ({
    name: `${toStagingPrefix(this.name)}-${this.#destinations.indexOf(destination)}`,
    type: 'queue',
  })

  /**
   * Declares the entry exchange and the staging queues, and calls `bindAll` to complete the route.
   *
   * @param alternateExchange of the entry exchange
   * @throws ToolError (2) if an operator policy could make a staging queue lose messages, (69) if they exceed `max-queues`
   */
  async openStaged(type: string, alternateExchange: string, bindAll: () => Promise<unknown>): Promise<void> {
    const declaration = await this.#planQueues()
    await this.#assertMessagesCanReturn()
    await this.open(async () => {
      // A later move deletes the entry exchange to stop this one, so it must exist before all other objects.
      await this.addExchange(type, {alternateExchange})
      const durableAt = await this.#declareQueues(declaration)
      await this.bind(
        await this.addExchange('fanout', {suffix: 'rest'}),
        this.toStagingQueue(this.#staging.source.name),
      )
      await bindAll()
      if (durableAt > clock.now()) await clock.sleep(durableAt - clock.now())
    })
  }

  /**
   * Checks the permissions for the lasting exchange of the source, or declares it if they cannot be read.
   *
   * @throws ToolError (77) if staged messages could not return through it
   */
  async #assertMessagesCanReturn(): Promise<void> {
    const {source} = this.#staging
    const {vhost} = this
    if (!(await canCheckPermissions(this.#client, vhost))) {
      this.deliveries.set(source.name, {count: 0, exchange: await declareLastingExchange(this.#client, source)})
      return
    }
    const {name} = await chooseLastingExchange(this.#client, source)
    const permissions = [
      {vhost, access: 'configure', name},
      {vhost, access: 'read', name},
      {vhost, access: 'write', name: source.name},
    ] as const
    await preflight(this.#client, {purpose: `bind '${source.name}' to '${name}'`, permissions})
  }

  /** Keeps the limits of other policies away from the staging queues. */
  get #policy() {
    const pattern = `^${toStagingPrefix(this.name)}-\\d+$`
    return {pattern, 'apply-to': 'queues', priority: overridePriority, definition: {overflow: 'reject-publish'}}
  }

  /**
   * Defines and checks the staging queues. They survive the node failures that the source does, and inherit its
   * dead-lettering for messages that have a TTL of their own.
   */
  async #planQueues(): Promise<queues.QueueDeclaration> {
    const {source} = this.#staging
    const [{type, node, slave_nodes: mirrors}, state] = await Promise.all([
      queues.get(this.#client, this.vhost, source.name, replicaFields),
      loadVhost(this.#client, this.vhost, {queues: [source.name]}),
    ])
    if (!state.findQueue(source.name)) throw queues.notFoundError(this.vhost, source.name)
    const retention = state.retention(source.name)
    const isReplicated = type === 'quorum' || Boolean(mirrors?.length)
    const args = omitUndefined({
      'x-queue-type': isReplicated ? 'quorum' : 'classic',
      'x-delivery-limit': isReplicated ? raisedLimit : undefined,
      'x-dead-letter-exchange': retention.deadLetterExchange,
      'x-dead-letter-routing-key': retention.deadLetterKey,
    })
    const declaration = {durable: true, auto_delete: false, arguments: args}
    if (!this.#options.isLossAllowed && state.facts.rules.operatorPolicies.length > 0)
      await this.#assertQueuesKeepMessages(declaration, retention.limit('message-ttl'))
    const additionalQueues = new Map([[this.vhost, this.#destinations.length]])
    await preflight(this.#client, {purpose: 'stage the messages', additionalQueues})
    return isReplicated || node === undefined ? declaration : {...declaration, node}
  }

  async #assertQueuesKeepMessages(declaration: queues.QueueDeclaration, previousTtlMs: number): Promise<void> {
    const {source} = this.#staging
    const {name} = this.toStagingQueue(source.name)
    const queue = {...declaration, name, type: String(declaration.arguments['x-queue-type'])}
    const loaded = await loadVhost(this.#client, this.vhost, {declaredQueues: [queue]})
    const rules = {
      ...loaded.facts.rules,
      policies: [...loaded.facts.rules.policies, {...this.#policy, vhost: this.vhost, name}],
    }
    const state = loaded.withFacts({rules})
    const incoming = {source, messages: this.#options.total, mustFit: true}
    const hasDeliveryLimit = state.possibleRetentions(name).some((each) => each.limit('delivery-limit') < raisedLimit)
    const reason = hasDeliveryLimit
      ? 'they may drop messages at its delivery limit'
      : findRefusal('hold', await measureArrivalRisks(this.#client, state, [name], incoming), {previousTtlMs})
    if (reason !== undefined) throw dataLossError(`an operator policy applies to the staging queues, and ${reason}`)
  }

  /** @returns the `clock` time from which they can hold messages safely */
  async #declareQueues(declaration: queues.QueueDeclaration): Promise<number> {
    const {vhost} = this
    const type = String(declaration.arguments['x-queue-type'])
    await policies.set(this.#client, 'policies', vhost, toStagingPrefix(this.name), this.#policy)
    this.#staging.queues = this.#destinations.map((each) => ({vhost, name: this.toStagingQueue(each).name, type}))
    await mapConcurrently(this.#staging.queues, ({name}) => queues.declare(this.#client, vhost, name, declaration))
    this.#isDrained = true
    return type === 'quorum' ? clock.now() + newQuorumQueueDelayMs : 0
  }

  /**
   * Sorts one chunk, and delivers it. A destination that fails does not hold up the others.
   *
   * @throws ToolError (3) if a destination is deleted or unavailable, or would lose messages after a delay
   */
  override async carry(runShovel: () => Promise<ShovelOutcome>, signal: AbortSignal): Promise<ShovelOutcome> {
    this.#isDrained = false
    const outcome = await super.carry(runShovel, signal).catch(this.#explainOutage)
    const failures: ToolError[] = []
    for (const transfer of await this.#listTransfers()) {
      await this.assertOpen()
      try {
        const {remaining, wasDisrupted} = await this.#deliver(transfer, signal)
        outcome.wasDisrupted ||= wasDisrupted
        outcome.wasRejected ||= remaining > 0
      } catch (error) {
        if (!(error instanceof ToolError) || error instanceof MoveInProgressError) this.#explainOutage(error)
        failures.push(await this.#explainFailure(transfer.to, error))
      }
    }
    if (failures[0]) throw failures[0]
    // A later move may have emptied the staging queues, which would falsify the counts.
    await this.assertOpen()
    this.#isDrained = !outcome.wasDisrupted && !outcome.wasRejected
    return outcome
  }

  /** The broker finishes only the running shovel by itself. */
  #explainOutage(error: unknown): never {
    if (!(error instanceof MoveInProgressError)) throw error
    const message = `messages may wait in staging queues until you run this command again: ${error.message}`
    throw new MoveInProgressError(message, 'partial', {cause: error})
  }

  async #listTransfers(): Promise<Transfer[]> {
    const transfers = await mapConcurrently([...this.#staging.queues.entries()], async ([index, from]) => ({
      from,
      to: this.#destinations[index] as string,
      count: await countStaged(this.#client, from),
    })).catch((error) => {
      throw error instanceof ToolError
        ? new ToolError(`the move stopped: ${error.message}`, 'partial', {cause: error})
        : error
    })
    return transfers.filter(({count}) => count > 0)
  }

  async #deliver(transfer: Transfer, signal: AbortSignal) {
    const check = async () => this.#options.isLossAllowed || assertKept(this.#client, this.#staging, transfer)
    // The other destinations were checked before the chunk. New messages may have taken the room that it left in the source.
    const isReturn = transfer.to === this.#staging.source.name
    const guard = isReturn
      ? await runCheck(this.#client, check)
      : repeatAfterDelay(this.#client, check, this.#createdAt)
    const result = await transferStaged(this.#client, this.#staging, transfer, {guard, signal})
    const count = (this.deliveries.get(transfer.to)?.count ?? 0) + transfer.count - result.remaining
    this.deliveries.set(transfer.to, {count, exchange: result.exchange})
    return result
  }

  async #explainFailure(destination: string, cause: ToolError): Promise<ToolError> {
    const exists = await queues.exists(this.#client, this.vhost, destination).catch(() => true)
    const summary = exists
      ? `not all messages could be moved to '${destination}': ${cause.message}`
      : `queue '${destination}' was deleted during the move.`
    return new ToolError(summary, 'partial', {cause})
  }

  /** A later move deletes all exchanges of this one before it returns the staged messages. */
  async #wasTakenOver(): Promise<boolean> {
    return (await exchanges.listNamesByPrefix(this.#client, this.vhost, this.name)).length === 0
  }

  /** Also returns undelivered messages to the source. @throws ToolError (3) if that fails */
  override async close(): Promise<void> {
    if (this.#staging.queues.length === 0) return super.close()
    try {
      const wasTakenOver = !this.#isDrained && (await this.#wasTakenOver())
      await super.close()
      if (wasTakenOver && (await selectExisting(this.#client, this.#staging)).queues.length > 0)
        throw new ToolError('another move seems to be returning them.', 'partial')
      if (this.#isDrained) await deleteStaging(this.#client, this.#staging)
      else await rollBackStaging(this.#client, await selectExisting(this.#client, this.#staging))
    } catch (error) {
      throw error instanceof ToolError ? createStagingError(this.#staging, error) : error
    }
  }
}
