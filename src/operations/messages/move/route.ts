import * as bindings from '../../../client/api/bindings/index.ts'
import * as exchanges from '../../../client/api/exchanges/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {DryRunEnd} from '../../../client/http/guards.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {awaitAll, awaitInOrder, mapConcurrently} from '../../../lib/parallel.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {generateMoveName, isAbandoned, isTemporary, movePrefix, toMoveNamePattern} from '../../temporary.ts'
import {declareLastingExchange} from '../lasting_exchange.ts'
import {CompetingMoveError} from './errors.ts'

export interface ShovelOutcome {
  /** Whether the shovel was deleted because the source had fewer messages than it was to move. */
  isStarved: boolean
  /** Whether the broker or the shovel failed or stalled, so that messages may have been moved twice or not at all. */
  wasDisrupted: boolean
  /** Whether the shovel was deleted because the move was interrupted; see `ChunkOptions.isCancellable`. */
  wasCancelled?: boolean
  /** Whether the destination of a staged move accepts no more messages, for example because it is full. */
  isBlocked?: boolean
}

export interface MoveResult extends ShovelOutcome {
  /** The number of messages that were to be moved. */
  total: number
  moved: number
  /** The number of messages left in the source because they were rejected, or because a destination is full. */
  rejected: number
  /** The number of unselected or unmatched messages republished to the source. The other counts omit them. */
  returned: number
}

export interface BindingDestination {
  name: string
  type: 'queue' | 'exchange'
}

/** How often a move renews its claim. A shorter move sends no request for that. */
export const renewalIntervalMs = 2000

/**
 * The exchange to which the shovel of a move publishes, and the temporary exchanges and queues behind it. If the queue of
 * a route from `toQueue` is deleted, its exchange is auto-deleted, which stops the shovel and keeps the messages in the
 * source.
 */
export class TemporaryRoute {
  /** The name of the first temporary exchange, normally `rmqctl-move-TIME-RANDOM-HASH`, and the prefix of the rest. */
  readonly name: string
  /** The exchange to which the shovel publishes. Consumers see its name, unless the messages are staged. */
  exchange: string
  /** The destination queue, if the shovel publishes to its lasting exchange. */
  #queue: string | undefined
  /** The virtual host of each temporary exchange, by name. */
  readonly #declaredExchanges = new Map<string, string>()
  #step = 0
  #isStopped = false
  #timer: NodeJS.Timeout | undefined
  #renewal: Promise<boolean> | undefined
  readonly #declaredQueues = new Set<string>()
  readonly #client: HttpClient
  readonly #source: ResourceRef
  readonly #hasGeneratedName: boolean
  readonly vhost: string

  /**
   * @param name the name prefix of the temporary objects. A caller that passes it must clean up after killed commands
   *   itself. By default, the route generates one, and deletes abandoned `rmqctl-move-*` exchanges.
   */
  constructor(client: HttpClient, source: ResourceRef, vhost: string, name?: string) {
    this.vhost = vhost
    this.#client = client
    this.#source = source
    this.#hasGeneratedName = name === undefined
    this.name = name ?? generateMoveName(source)
    this.exchange = this.name
  }

  /**
   * Opens a route to one queue: through its lasting exchange or, for a temporary queue, a temporary one.
   *
   * @param checks are under way, and must pass before a route with a `name` writes anything
   */
  static async toQueue(
    client: HttpClient,
    source: ResourceRef,
    queue: ResourceRef,
    name?: string,
    checks?: Promise<unknown>,
  ): Promise<TemporaryRoute> {
    const route = new TemporaryRoute(client, source, queue.vhost, name)
    await route.open(async () => {
      // This unbound exchange tells other moves out of the source queue that this one is running.
      const precondition = route.#hasGeneratedName ? route.addExchange('fanout') : checks
      if (isTemporary(queue.name)) {
        await precondition
        route.exchange = await route.addExchange('fanout', route.#hasGeneratedName ? {suffix: 'entry'} : {})
        await route.bind(route.exchange, {name: queue.name, type: 'queue'})
      } else {
        route.exchange = await declareLastingExchange(client, queue, precondition)
        route.#queue = queue.name
      }
    })
    return route
  }

  /** Calls `declare` to create the temporary exchanges, queues and bindings, and deletes them again if it throws. */
  async open(declare: () => Promise<unknown>): Promise<void> {
    try {
      await declare()
    } catch (error) {
      await this.close().catch(ignoreError(ToolError)).catch(ignoreError(DryRunEnd))
      throw error
    }
  }

  /** Each move declares its exchange before it lists the others, so one of two simultaneous moves sees the other. */
  async #claimSource(): Promise<void> {
    const {vhost} = this.#source
    const existing = await exchanges.listNamesByPrefix(this.#client, vhost, movePrefix)
    const pattern = toMoveNamePattern(this.#source)
    if (existing.some((name) => name !== this.name && pattern.exec(name)?.[0] === name))
      throw new CompetingMoveError(this.#source)
    for (const name of existing) if (isAbandoned(name, 'move')) await this.#deleteExchange(name)
    this.#timer = setInterval(() => void this.renewClaim().catch(ignoreError(ToolError)), renewalIntervalMs).unref()
  }

  /**
   * Shows other moves that this one is alive, by replacing its unbound exchange `-step-N` with the next.
   *
   * @returns false if a later move has taken over, and deleted the exchanges of this one
   */
  protected renewClaim(): Promise<boolean> {
    this.#renewal ??= this.#replaceStep().finally(() => (this.#renewal = undefined))
    return this.#renewal
  }

  async #replaceStep(): Promise<boolean> {
    const existing = await exchanges.listNamesByPrefix(this.#client, this.#source.vhost, this.name)
    if (existing.length === 0) return false
    // `close` waits for a renewal, and deletes the steps itself.
    if (!this.#isStopped) await this.addExchange('fanout', {suffix: `step-${++this.#step}`, isInSource: true})
    if (!this.#isStopped) for (const name of existing.filter(isStep)) await this.#deleteExchange(name)
    return true
  }

  /** Lets the claim expire, so that the next move recovers whatever the route leaves behind. */
  async stopRenewal(): Promise<void> {
    this.#isStopped = true
    clearInterval(this.#timer)
    await this.#renewal?.catch(ignoreError(ToolError))
  }

  /**
   * Declares an auto-delete exchange and returns its name.
   *
   * @param suffix appended to `this.name`. Omit it for the move's first exchange, by which other moves detect this one.
   * @throws CompetingMoveError for the first exchange, if another move out of the source is running
   */
  async addExchange(
    type: string,
    {suffix, alternateExchange, isInSource}: {suffix?: string; alternateExchange?: string; isInSource?: boolean} = {},
  ): Promise<string> {
    const name = suffix === undefined ? this.name : `${this.name}-${suffix}`
    // Other moves look in the virtual host of the source, whatever their destination is.
    const isClaim = this.#hasGeneratedName && suffix === undefined
    const vhost = isClaim || isInSource ? this.#source.vhost : this.vhost
    this.#declaredExchanges.set(name, vhost)
    const exchangeArguments = alternateExchange === undefined ? {} : {'alternate-exchange': alternateExchange}
    const properties = {type, durable: true, auto_delete: true, internal: false, arguments: exchangeArguments}
    // A generated name is new, so no interrupted deletion can have marked it.
    await exchanges.declare(this.#client, vhost, name, properties, {isVerified: !this.#hasGeneratedName})
    if (isClaim) await this.#claimSource()
    return name
  }

  /** Declares a temporary queue that `close` deletes, even if it holds messages. */
  protected async addDisposableQueue(name: string, declaration: queues.QueueDeclaration): Promise<void> {
    this.#declaredQueues.add(name)
    await queues.declare(this.#client, this.vhost, name, declaration)
  }

  async bind(source: string, {name, type}: BindingDestination, routingKey = '', args: JsonObject = {}): Promise<void> {
    const binding = {vhost: this.vhost, source, destination: name, destination_type: type}
    await bindings.create(this.#client, {...binding, routing_key: routingKey, arguments: args})
  }

  /** The number of queues to which the route is known to lead. */
  get targetCount(): number {
    return 1
  }

  /** Calls `runShovel` to move one chunk. Call `assertOpen` first. */
  carry(runShovel: () => Promise<ShovelOutcome>, _signal: AbortSignal): Promise<ShovelOutcome> {
    return runShovel()
  }

  /** Runs after the last chunk. `StagedRoute` then returns the messages that it has set aside. */
  async flush(_signal: AbortSignal): Promise<{wasDisrupted: boolean}> {
    return {wasDisrupted: false}
  }

  /**
   * Checks that `this.exchange` still exists, and so does the exchange by which other moves detect this one. A shovel
   * that publishes to a missing exchange requeues its messages until they reach their delivery limit.
   *
   * @throws ToolError (3) if one is gone, for example because rmqctl was suspended and a later move cleaned up after
   *   it, or if the exchange `QUEUE.rmqctl` is no longer bound to exactly its queue
   */
  async assertOpen(): Promise<void> {
    await awaitInOrder([this.#assertClaim(), this.#assertExchange()])
  }

  async #assertClaim(): Promise<void> {
    if (this.#hasGeneratedName && !(await exchanges.find(this.#client, this.#source.vhost, this.name)))
      throw createStopError('its temporary exchange was deleted')
  }

  async #assertExchange(): Promise<void> {
    if (this.#queue === undefined) {
      const isChecked = this.#hasGeneratedName && this.exchange === this.name
      if (isChecked || (await exchanges.find(this.#client, this.vhost, this.exchange))) return
      throw createStopError(`the exchange '${this.exchange}' was deleted`)
    }
    const outgoing = await bindings.listBySource(this.#client, this.vhost, this.exchange)
    if (
      outgoing.length === 0 ||
      outgoing.some((each) => each.destination !== this.#queue || each.destination_type !== 'queue')
    )
      throw createStopError(`the bindings of exchange '${this.exchange}' have changed`)
  }

  /** Deletes the temporary exchanges and queues of the route, but goes on renewing its claim. */
  protected async dismantle(): Promise<void> {
    await awaitAll([
      ...this.#declaredExchanges
        .keys()
        .filter((name) => !isStep(name))
        .map((name) => this.#deleteExchange(name)),
      ...this.#declaredQueues.values().map((name) => ignoreNotFound(queues.remove(this.#client, this.vhost, name, []))),
    ])
    this.#declaredQueues.clear()
  }

  /** Deletes the temporary exchanges and queues of the route, and releases its claim. */
  async close(): Promise<void> {
    const deleteSteps = () =>
      mapConcurrently(this.#declaredExchanges.keys().filter(isStep), (name) => this.#deleteExchange(name))
    await awaitAll([this.dismantle(), this.stopRenewal().then(deleteSteps)])
  }

  async #deleteExchange(name: string): Promise<void> {
    await ignoreNotFound(
      exchanges.removeUnchecked(this.#client, this.#declaredExchanges.get(name) ?? this.#source.vhost, name),
    )
    this.#declaredExchanges.delete(name)
  }
}

const createStopError = (reason: string): ToolError =>
  new ToolError(`the move stopped, because ${reason}. Run the command again.`, 'partial')

const isStep = (name: string): boolean => /-step-\d+$/.test(name)
