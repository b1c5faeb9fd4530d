import type {ReceivedMessage} from '../../../client/api/messages/index.ts'
import {getProperties} from '../../../client/api/messages/losses.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {DryRunEnd} from '../../../client/http/guards.ts'
import {ignoreError} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {isAvailable, QueueUnavailable} from '../../../model/queue_counts.ts'
import {findArrivalRisks} from '../../../model/risks/arrivals.ts'
import {isExempt} from '../../../model/risks/exemptions.ts'
import {describeRisk, type Risk} from '../../../model/risks/risk.ts'
import {unknownVolume, type VhostState} from '../../../model/vhost_state.ts'
import type {Context} from '../../../output/context.ts'
import {loadVhost} from '../../state/load.ts'
import {fetchMinCapacity, measureArrivalRisks} from '../../state/risks.ts'
import {checkDeliveries, listPermissionWarnings, planDeliveries} from '../lasting_exchange.ts'
import type {DestinationChecks} from './destination.ts'
import {dataLossError, withRouteCleanup} from './errors.ts'
import {type HeaderFilter, selectMessages, smallestSelection} from './header_filter.ts'
import {createResult, type MoveOptions, moveMessages} from './move.ts'
import {assertSurvivesNodeFailure} from './node_failures.ts'
import {chooseKey, type KeyChoice} from './original_keys.ts'
import {Origins} from './origins.ts'
import {RequeueRoute} from './requeue_route.ts'
import type {MoveResult} from './route.ts'
import type {Sample} from './sample.ts'
import type {MoveSource} from './source.ts'

/** The origins to which messages return only if the user confirms them, by the reason. */
export interface Doubts {
  /** Only a header, which a publisher can forge, names them. */
  untrusted: string[]
  /** Their `dead-letter-routing-key` has replaced routing keys that rmqctl cannot restore. */
  rekeyed: string[]
}

interface RequeueOptions extends Pick<MoveOptions, 'source' | 'total' | 'backlog' | 'signal' | 'pacer'> {
  /** The whole virtual host. */
  state: VhostState
  filter: HeaderFilter | undefined
  isLossAllowed: boolean
  /** Asks whether messages may go to doubtful origins. Without it, they go there unasked. */
  confirm: ((doubts: Doubts) => Promise<boolean>) | undefined
}

export interface RequeueResult {
  result: MoveResult
  /** The number of messages returned, by origin. */
  requeued: Map<string, number>
  /** The number of selected messages that stay in the source, because they have no usable and confirmed origin. */
  unmatched: number
  /** The origins that the user has not confirmed. */
  unconfirmed: Doubts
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
  return new Requeue(client, context, options).run()
}

/**
 * Makes the checks of `requeueMessages` that need no message, with a client that is in a dry run.
 *
 * @returns the likely queues of origin
 * @throws ToolError as `requeueMessages` does before any change
 */
export const previewRequeue = (client: HttpClient, context: Context, options: RequeueOptions) =>
  new Requeue(client, context, options).preview()

interface SampleNeeds {
  filter: HeaderFilter | undefined
  /** Whether doubtful origins must be confirmed. */
  mayAsk: boolean
}

/**
 * Whether to read the first messages, so that their origins and keys can be checked and confirmed before any change. A
 * peek at a quorum queue counts as a delivery, so it is made only where it can decide a question or a key.
 */
function needsSample(state: VhostState, origins: Origins, {type}: MoveSource, {filter, mayAsk}: SampleNeeds): boolean {
  const {expected} = origins
  if (expected.some((name) => chooseKey(state, origins, name, undefined) !== 'unchanged')) return true
  if (type === 'quorum') return mayAsk && expected.length === 0
  return filter !== undefined || expected.length !== 1
}

/** `max-length` does not prevent a requeue, which moves only what fits or, with --header, checks each delivery. */
const isLengthRisk = ({cause}: Risk) => cause === 'max-length'

class Requeue {
  readonly #origins: Origins
  readonly #unconfirmed: Doubts = {untrusted: [], rekeyed: []}
  /** Has only the messages that --header selects. */
  #sample: Sample | undefined
  readonly client: HttpClient
  readonly context: Context
  readonly options: RequeueOptions

  constructor(client: HttpClient, context: Context, options: RequeueOptions) {
    this.client = client
    this.context = context
    this.options = options
    this.#origins = new Origins(options.state, options.source.name)
  }

  async preview(): Promise<readonly string[]> {
    const {total, backlog, confirm, isLossAllowed} = this.options
    const destinations = total > 0 ? this.#origins.expected : []
    await this.run().catch(ignoreError(DryRunEnd))
    // Of several likely origins, `run` checks only those that it finds in headers.
    if (destinations.length > 1) {
      await this.#warnOfDeniedConsumers(destinations)
      const reason = await this.#findLoss(this.options.state, destinations, total, backlog.since)
      if (reason) this.client.warn(`${reason}. Messages from there may need --allow-data-loss.`)
    }
    const rekeyed = destinations.find((name) => this.#chooseKey(name) === 'unknown')
    if (rekeyed && confirm && !isLossAllowed)
      this.client.warn(`'${rekeyed}' replaces the keys of its dead letters. Unless all had the same, they need --yes.`)
    return destinations
  }

  async run(): Promise<RequeueResult> {
    const {source, total, filter, backlog, confirm} = this.options
    const {expected} = this.#origins
    if (total === 0) return this.#leaveAll(0)
    const isSampled = needsSample(this.options.state, this.#origins, source, {filter, mayAsk: confirm !== undefined})
    const sample = isSampled ? await backlog.fetchSample() : undefined
    this.#sample = sample && {...sample, messages: selectMessages(sample.messages, filter)}
    const selected = sample?.messages.length ? this.#sample?.messages : undefined
    const findOrigin = (message: ReceivedMessage) => this.#origins.find(getProperties(message).headers ?? {})?.queue
    const named = selected?.flatMap((message) => findOrigin(message) ?? []) ?? (expected.length === 1 ? expected : [])
    const approved = await this.#approve([...new Set(named)])
    const {untrusted, rekeyed} = this.#unconfirmed
    const isRefused = rekeyed.length > 0 || (expected.length === 0 && untrusted.length > 0)
    if (approved.length === 0 && (sample?.isComplete || isRefused)) return this.#leaveAll(selected?.length ?? total)
    return this.#move(approved, selected?.length)
  }

  #chooseKey = (queue: string): KeyChoice => chooseKey(this.options.state, this.#origins, queue, this.#sample)

  #leaveAll(unmatched: number): RequeueResult {
    const result = createResult(this.options.total)
    return {result, requeued: new Map(), unmatched, unconfirmed: this.#unconfirmed}
  }

  /** Returns the queues that raise no doubt or are confirmed. */
  async #approve(queues: readonly string[]): Promise<string[]> {
    const {confirm, isLossAllowed} = this.options
    const refused = this.#unconfirmed
    const isOpen = (name: string) => !refused.untrusted.includes(name) && !refused.rekeyed.includes(name)
    const open = queues.filter(isOpen)
    const untrusted = open.filter((name) => !this.#origins.isTrusted(name))
    const rekeyed =
      isLossAllowed || this.#sample?.isDryRun ? [] : open.filter((name) => this.#chooseKey(name) === 'unknown')
    if (confirm && untrusted.length + rekeyed.length > 0 && !(await confirm({untrusted, rekeyed}))) {
      refused.untrusted.push(...untrusted)
      refused.rekeyed.push(...rekeyed)
    }
    return open.filter(isOpen)
  }

  async #checkDeliveries(queues: readonly string[]): Promise<void> {
    const {source, state} = this.options
    await checkDeliveries(this.client, source.vhost, planDeliveries(state.topology, queues))
  }

  async #warnOfDeniedConsumers(queues: readonly string[]): Promise<void> {
    const deliveries = planDeliveries(this.options.state.topology, queues)
    for (const warning of await listPermissionWarnings(this.client, this.options.source.vhost, deliveries))
      this.client.warn(`${warning}.`)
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
    const state = queues.every(this.#origins.isTrusted) ? this.options.state : await load()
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
      fetchCapacity: (since) =>
        fetchMinCapacity(client, state, filter ? [] : names, {lossyQueues, since, arriving: total}),
    }
  }

  async #move(queues: readonly string[], selected?: number): Promise<RequeueResult> {
    const {client, options} = this
    const checks = await this.#checkOrigins(queues)
    const approve = async (found: readonly string[]) => {
      const approved = await this.#approve(found)
      await this.#checkDeliveries(approved)
      return approved
    }
    const findKey = (queue: string) => {
      const choice = this.#chooseKey(queue)
      return typeof choice === 'object' ? choice.routingKey : undefined
    }
    const sorting = {selected, origins: this.#origins, approve, findKey}
    await options.pacer?.inspect(options.backlog.sampler)
    const route = new RequeueRoute(client, options.source, {...options, ...sorting})
    await route.openTo(queues, this.#checkDeliveries(queues))
    // The route checks the availability of the queues that it has messages for.
    const move = () => moveMessages(client, this.context.io, {...options, route, checks})
    const sorted = await withRouteCleanup(route, move).catch((error) => {
      throw route.withDeliveries(error, 'requeued')
    })
    return {
      result: route.recount(sorted),
      requeued: new Map([...route.delivered].sort(([a], [b]) => (a < b ? -1 : 1))),
      unmatched: route.returned.unmatched,
      unconfirmed: this.#unconfirmed,
    }
  }
}
