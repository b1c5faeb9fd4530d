import * as messages from '../../../client/api/messages/index.ts'
import {getProperties} from '../../../client/api/messages/losses.ts'
import {clusterSupports} from '../../../client/api/versions.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ignoreError, TooLarge} from '../../../lib/errors.ts'
import {toCanonicalJson} from '../../../lib/json.ts'
import {awaitAll, mapConcurrently} from '../../../lib/parallel.ts'
import {assertRequirements} from '../../preflight.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {toMatchArguments} from './header_filter.ts'
import {evidenceKinds, type Origin, type Origins} from './origins.ts'
import type {BindingDestination} from './route.ts'
import {StagedRoute} from './staged_route.ts'
import type {StagingOptions} from './staging_plan.ts'
import {countStaged, type StagingQueue, toQueueTarget} from './staging_queues.ts'

interface RequeueRouteOptions extends StagingOptions {
  origins: Origins
  /** Returns those of the origins found during the move to which messages may go. It may prompt the user. */
  approve: (queues: readonly string[]) => Promise<readonly string[]>
  /** Returns the routing key with which messages return to an origin, or `undefined` if each keeps its own. */
  findKey: (queue: string) => string | undefined
}

/** The first requests fetch fewer copies, because one message that the API cannot return fails the whole request. */
const maxPageSize = 100

/**
 * A `StagedRoute` that sorts messages by the queue in which they have failed (their origin).
 *
 * ```text
 * source ─┬─ dead letter of a known origin ───────────────┬─▶ staging queue of the origin
 *         └─ other ─┬─▶ unsorted ─▶ headers exchanges ─┬──┘
 *                   └─▶ copies                         └────▶ back to the source
 * ```
 *
 * rmqctl reads the headers of the copies, and adds the bindings that route the unsorted messages to their origins. Peeking at
 * the originals in a quorum queue would count as a delivery, and a peek at more than 32 would reorder them (seen on 4.2.5).
 */
export class RequeueRoute extends StagedRoute {
  readonly #client: HttpClient
  readonly #options: RequeueRouteOptions
  readonly #stagingByOrigin = new Map<string, BindingDestination>()
  /** The combinations of header values that have a binding, as canonical JSON. */
  readonly #boundHeaders = new Set<string>()
  #unsorted!: StagingQueue
  #copies!: ResourceRef
  #evidenceExchange: string | undefined

  constructor(client: HttpClient, source: ResourceRef, options: RequeueRouteOptions) {
    super(client, source, options)
    this.#client = client
    this.#options = options
  }

  /**
   * Declares the exchanges and staging queues that sort messages by origin.
   *
   * @param queues the origins that were checked before the move
   * @throws ToolError as `openStaged` does
   */
  async openTo(queues: readonly string[], precondition: Promise<void>): Promise<void> {
    const originCount = Math.max(1, queues.length)
    const needs = {queueCount: 3 + originCount, possibleQueueCount: this.#countPossibleOrigins(queues) - originCount}
    await this.openStaged({type: 'headers', alternate: 'unsorted', precondition, ...needs}, () =>
      awaitAll([
        this.#addUnsortedPath(),
        this.addReturnPath('unmatched'),
        mapConcurrently(queues, (queue) => this.#addOrigin(queue, !this.#options.filter)),
      ]),
    )
  }

  async #addUnsortedPath(): Promise<void> {
    const [exchange, unsorted, copies] = await awaitAll([
      this.addExchange('fanout', {suffix: 'unsorted'}),
      this.addStagingQueue(),
      this.addQueueForCopies(),
    ])
    this.#unsorted = unsorted
    this.#copies = copies
    await mapConcurrently([unsorted, copies], ({name}) => this.bind(exchange, {name, type: 'queue'}))
  }

  /** Each message that the sample has not shown may come from another of the likely origins. */
  #countPossibleOrigins(known: readonly string[]): number {
    const {origins, total, selected = 0} = this.#options
    return Math.max(1, Math.min(new Set([...known, ...origins.expected]).size, known.length + total - selected))
  }

  async #addOrigin(name: string, isChecked: boolean): Promise<void> {
    const {origins, findKey} = this.#options
    const target = toQueueTarget({vhost: this.vhost, name}, origins.deadLettersHere(name) ? 'requeue' : 'move')
    const staging = await this.addTarget({...target, routingKey: findKey(name)}, {isChecked})
    this.#stagingByOrigin.set(name, staging)
    const deadLetter = origins.deadLettering.includes(name) ? await this.#predictDeadLetter(name) : undefined
    if (deadLetter?.queue) await this.bind(this.sortingExchange, staging, '', toMatchArguments(deadLetter.headers))
  }

  async #predictDeadLetter(queue: string): Promise<Origin | undefined> {
    const namesLastDeath = await clusterSupports(this.#client, 'lastDeathHeaders')
    return this.#options.origins.find({[namesLastDeath ? 'x-last-death-queue' : 'x-first-death-queue']: queue})
  }

  protected override async sortStaged(signal: AbortSignal) {
    const from = this.#unsorted
    const count = await countStaged(this.#client, from)
    if (count === 0) return undefined
    const found = await this.#readNewOrigins(count)
    const newQueues = [...new Set(found.flatMap(({queue}) => queue ?? []))].filter(
      (name) => !this.#stagingByOrigin.has(name),
    )
    const approved = await this.#options.approve(newQueues)
    await this.assertOpen()
    const additionalQueues = new Map(approved.length > 0 ? [[this.vhost, approved.length]] : [])
    await assertRequirements(this.#client, {purpose: 'stage the messages', additionalQueues})
    await mapConcurrently(approved, (queue) => this.#addOrigin(queue, false))
    this.#evidenceExchange ??= await this.#addEvidenceExchanges()
    await mapConcurrently(found, (origin) => this.#bindEvidence(origin))

    const to = {vhost: this.vhost, name: this.#evidenceExchange, type: 'exchange'} as const
    return this.transfer({from, to, count}, {signal})
  }

  /** Consumes `count` copies, and returns the distinct origins that have no binding yet. */
  async #readNewOrigins(count: number): Promise<Origin[]> {
    const found = new Map<string, Origin>()
    for (let offset = 0; offset < count;) {
      const size = Math.min(offset + 1, maxPageSize)
      const page = await this.#readPage(size)
      for (const origin of page.origins) if (origin) found.set(toCanonicalJson(origin.headers), origin)
      if (page.count === 0) break
      offset += page.count
    }
    return [...found].flatMap(([headers, origin]) => (this.#boundHeaders.has(headers) ? [] : origin))
  }

  async #readPage(count: number): Promise<{count: number; origins: (Origin | undefined)[]}> {
    const {origins} = this.#options
    const page = await messages
      .get(this.#client, this.#copies, {count, ackMode: 'remove', truncate: 0})
      .catch(ignoreError(messages.UnreadableMessages))
      .catch(ignoreError(TooLarge))
    if (page) return {count: page.length, origins: page.map((each) => origins.find(getProperties(each).headers ?? {}))}
    this.#client.warn(
      'the API cannot show the headers of some messages, for example because a property is not UTF-8, so their origin may not be found.',
    )
    return {count, origins: await mapConcurrently(origins.deadLettering, (queue) => this.#predictDeadLetter(queue))}
  }

  /**
   * Declares a chain of headers exchanges, one for each of `evidenceKinds`, and returns the first. A single exchange
   * would duplicate a message whose headers name two queues.
   */
  async #addEvidenceExchanges(): Promise<string> {
    const addLink = (suffix: string, index: number) =>
      this.addExchange('headers', {
        suffix,
        alternateExchange: `${this.name}-${evidenceKinds[index + 1] ?? 'unmatched'}`,
      })
    await awaitAll(evidenceKinds.map(addLink))
    return `${this.name}-${evidenceKinds[0]}`
  }

  async #bindEvidence({queue, evidence, headers}: Origin): Promise<void> {
    const staging = queue === undefined ? undefined : this.#stagingByOrigin.get(queue)
    // A message whose origin is missing or not approved must not be routed by a less reliable header.
    const destination = staging ?? {name: `${this.name}-unmatched`, type: 'exchange'}
    await this.bind(`${this.name}-${evidence}`, destination, '', toMatchArguments(headers))
    this.#boundHeaders.add(toCanonicalJson(headers))
  }
}
