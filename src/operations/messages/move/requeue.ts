import {getProperties} from '../../../client/api/messages/losses.js'
import type {HttpClient} from '../../../client/http/client.js'
import {DryRunEnd} from '../../../client/http/guards.js'
import {ignoreError} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {isAvailable, QueueUnavailable} from '../../../model/queue_counts.js'
import {findArrivalRisks} from '../../../model/risks/arrivals.js'
import {isExempt} from '../../../model/risks/exemptions.js'
import {describeRisk, type Risk} from '../../../model/risks/risk.js'
import {unknownVolume, type VhostState} from '../../../model/vhost_state.js'
import type {Context} from '../../../output/context.js'
import {loadVhost} from '../../state/load.js'
import {fetchMinCapacity, measureArrivalRisks} from '../../state/risks.js'
import {listPermissionWarnings, planDeliveries} from '../lasting_exchange.js'
import {dataLossError, withRouteCleanup} from './errors.js'
import {type HeaderFilter, selectMessages, smallestSelection} from './header_filter.js'
import {createResult, type MoveOptions, moveMessages} from './move.js'
import {assertSurvivesNodeFailure} from './node_failures.js'
import {Origins} from './origins.js'
import {maxPeekedMessages, peekAll, peekAtQuorumQueue} from './peek_all.js'
import {RequeueRoute} from './requeue_route.js'
import type {MoveResult} from './route.js'
import type {DestinationChecks} from './source_destination.js'

interface RequeueOptions extends Pick<MoveOptions, 'source' | 'total' | 'backlog' | 'signal'> {
  filter: HeaderFilter | undefined
  isLossAllowed: boolean
  /** Asks whether messages may go to origins that only a header vouches for. Without it, they go there unasked. */
  confirm: ((queues: readonly string[]) => Promise<boolean>) | undefined
}

export interface RequeueResult {
  result: MoveResult
  /** The number of messages returned, by origin. */
  requeued: Map<string, number>
  /** The number of selected messages that stay in the source, because they have no usable and confirmed origin. */
  unmatched: number
  /** The origins that the user has not confirmed. */
  unconfirmed: string[]
}

/**
 * Moves the messages of a dead-letter or error queue back to the queues in which they have failed.
 *
 * @throws ToolError as `moveMessages` does. Before any change: (2) if a receiving queue may lose messages, (69) if one is
 *   unavailable. Once the move has begun: (3) for either.
 */
export async function requeueMessages(
  client: HttpClient,
  context: Context,
  options: RequeueOptions,
): Promise<RequeueResult> {
  return (await Requeue.load(client, context, options)).run()
}

/**
 * Makes the checks of `requeueMessages` that need no message, with a client that is in a dry run.
 *
 * @returns the likely queues of origin
 * @throws ToolError as `requeueMessages` does before any change
 */
export const previewRequeue = async (client: HttpClient, context: Context, options: RequeueOptions) =>
  (await Requeue.load(client, context, options)).preview()

/** `max-length` does not prevent a requeue, which moves only what fits or, with --header, checks each delivery. */
const isLengthRisk = ({cause}: Risk) => cause === 'max-length'

class Requeue {
  readonly #origins: Origins
  readonly #unconfirmed = new Set<string>()

  constructor(
    readonly client: HttpClient,
    readonly context: Context,
    readonly state: VhostState,
    readonly options: RequeueOptions,
  ) {
    this.#origins = new Origins(state, options.source.name)
  }

  static async load(client: HttpClient, context: Context, options: RequeueOptions): Promise<Requeue> {
    const state = await loadVhost(client, options.source.vhost, {queues: 'all', exchanges: 'all'})
    return new Requeue(client, context, state, options)
  }

  async preview(): Promise<readonly string[]> {
    const {total, backlog} = this.options
    const destinations = total > 0 ? this.#origins.expected : []
    await this.run().catch(ignoreError(DryRunEnd))
    // Of several likely origins, `run` checks only those that it finds in headers.
    if (destinations.length > 1) {
      await this.#approve(destinations)
      const reason = await this.#findLoss(this.state, destinations, total, backlog.since)
      if (reason) this.client.warn(`${reason}. Messages from there may need --allow-data-loss.`)
    }
    return destinations
  }

  async run(): Promise<RequeueResult> {
    const {total, filter} = this.options
    const {expected} = this.#origins
    if (total === 0) return this.#leaveAll(0)
    const peeked = await this.#peek()
    if (!peeked) return this.#move(await this.#approve(expected.length === 1 ? expected : []))

    const selected = selectMessages(peeked, filter)
    const named = selected.flatMap((message) => this.#origins.find(getProperties(message).headers ?? {})?.queue ?? [])
    const approved = await this.#approve([...new Set(named)])
    const isRefused = expected.length === 0 && this.#unconfirmed.size > 0
    if (approved.length === 0 && (peeked.length === total || isRefused)) return this.#leaveAll(selected.length)
    return this.#move(approved, selected.length)
  }

  /** Reads the first messages, so that their origins can be checked and confirmed before any change. */
  async #peek() {
    const {source, total, backlog, filter, confirm} = this.options
    const {expected} = this.#origins
    if (expected.length === 1 && !filter) return undefined
    if (source.type === 'classic') return peekAll(this.client, source, Math.min(total, maxPeekedMessages))
    if (!confirm || expected.length > 0) return undefined
    return (await peekAtQuorumQueue(this.client, this.context, source, backlog.messages_ready))?.slice(0, total)
  }

  #leaveAll(unmatched: number): RequeueResult {
    const result = createResult(this.options.total)
    return {result, requeued: new Map(), unmatched, unconfirmed: [...this.#unconfirmed]}
  }

  /** Returns the queues that are trusted or confirmed, and warns of consumers that may not retry their messages. */
  async #approve(queues: readonly string[]): Promise<string[]> {
    const {confirm, source} = this.options
    const untrusted = queues.filter((name) => !this.#origins.isTrusted(name) && !this.#unconfirmed.has(name))
    if (confirm && untrusted.length > 0 && !(await confirm(untrusted)))
      for (const name of untrusted) this.#unconfirmed.add(name)
    const approved = queues.filter((name) => !this.#unconfirmed.has(name))
    const deliveries = planDeliveries(this.state.topology, approved)
    for (const warning of await listPermissionWarnings(this.client, source.vhost, deliveries))
      this.client.warn(`${warning}.`)
    return approved
  }

  /** Says why one of `queues` would lose messages if it alone received them all (with --header, one empty message). */
  async #findLoss(state: VhostState, queues: readonly string[], messages: number, since?: number) {
    const {source, filter, isLossAllowed} = this.options
    if (isLossAllowed) return undefined
    const existing = queues.filter((name) => state.findQueue(name))
    const volume = filter ? smallestSelection : {messages}
    const risks = await measureArrivalRisks(this.client, state, existing, {source, ...volume}, since)
    const isAccepted = (risk: Risk) => isExempt(this.#origins.deadLettersHere(risk.name) ? 'requeue' : 'move', risk)
    const risk = risks.find((each) => !isLengthRisk(each) && !isAccepted(each))
    return risk && describeRisk(risk)
  }

  /** Checks the origins that are known before the move. `RequeueRoute` checks the others before each delivery. */
  async #checkOrigins(queues: readonly string[]): Promise<DestinationChecks> {
    const {client} = this
    const {source, total, backlog, filter, isLossAllowed} = this.options
    const load = () => loadVhost(client, source.vhost, {queues})
    // The user may have taken a long time to confirm a queue.
    const state = queues.every(this.#origins.isTrusted) ? this.state : await load()
    const records = queues.flatMap((name) => state.findQueue(name) ?? [])
    const unavailable = records.find((queue) => !isAvailable(queue))
    if (unavailable) throw new QueueUnavailable({...unavailable, vhost: source.vhost})
    const reason = await this.#findLoss(state, queues, total, backlog.since)
    if (reason !== undefined) throw dataLossError(reason)
    const names = records.map(({name}) => name)
    if (!isLossAllowed)
      await mapConcurrently(names, (name) => assertSurvivesNodeFailure(client, source, {vhost: source.vhost, name}))
    const lossyQueues = names.filter((name) => findArrivalRisks(state, name, unknownVolume).some(isLengthRisk))
    return {
      findLoss: async (messages) => this.#findLoss(await load(), names, messages),
      fetchCapacity: (since) => fetchMinCapacity(client, state, filter ? [] : names, {lossyQueues, since}),
    }
  }

  async #move(queues: readonly string[], selected?: number): Promise<RequeueResult> {
    const {client, options} = this
    const checks = await this.#checkOrigins(queues)
    const approve = (found: readonly string[]) => this.#approve(found)
    const route = new RequeueRoute(client, options.source, {...options, selected, origins: this.#origins, approve})
    await route.openTo(queues)
    // The route checks the availability of the queues that it has messages for.
    const move = () => moveMessages(client, this.context.io, {...options, route, checks})
    const sorted = await withRouteCleanup(route, move).catch((error) => {
      throw route.withDeliveries(error, 'requeued')
    })
    return {
      result: route.recount(sorted),
      requeued: new Map([...route.delivered].sort(([a], [b]) => (a < b ? -1 : 1))),
      unmatched: route.returned.unmatched,
      unconfirmed: [...this.#unconfirmed],
    }
  }
}
