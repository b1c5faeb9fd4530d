import * as messages from '../../../client/api/messages/index.ts'
import {assertPermitted} from '../../../client/api/permissions/prediction.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {DryRunEnd} from '../../../client/http/guards.ts'
import {toNeed} from '../../../client/http/needs.ts'
import {HttpError, TooLarge, ToolError} from '../../../lib/errors.ts'
import {pluralize} from '../../../lib/text.ts'
import type {Context} from '../../../output/context.ts'
import {countSpareRequeues, createOrderRefusal, describeDisorder, OrderedPeek} from '../ordered_peek.ts'
import {awaitingRequeues, mayBeInherited, type Peek, type PeekPlan, planPeek, withPeeks} from '../peek.ts'
import {readAlone} from './claim.ts'
import {dataLossError} from './errors.ts'
import type {MoveSource} from './source.ts'

/** The first messages of a move, with truncated payloads. */
export interface Sample {
  /** Empty if a peek could drop, delay or reorder messages, if the API cannot return them, and in a dry run. */
  messages: messages.ReceivedMessage[]
  /** Whether these are all messages of the move. */
  isComplete: boolean
  /** Whether only the dry run has prevented the peek, so that the real move will know more. */
  isDryRun: boolean
}

/**
 * Returns the most messages that a sample has. The time that a classic queue takes to requeue them grows with the square
 * of their number, and a quorum queue shuffles more than 32 (seen on 4.2.5).
 */
export const maxSampleSize = ({type}: Pick<MoveSource, 'type'>): number => (type === 'quorum' ? 30 : 1000)

/** `OrderedPeek` tells messages apart by their content, so it gets the start of each payload. */
export const distinctiveBytes = 1024

/** Restoring the order of this many redelivered messages takes up to 20 seconds (seen on 4.2.5). */
const maxOrderedCount = 1000

/**
 * Reads the source of a move: `POST /api/queues/{vhost}/{name}/get`. It claims the source for that: beside the peek or the
 * shovel of another move, it would miss the first messages, and both would change the order. Call its methods before the
 * move opens its route.
 */
export class Sampler {
  /** The number of redelivered messages at the head of a quorum queue, if a peek has seen them all. */
  redeliveredCount: number | undefined
  /** How many more shovels may prefetch each of these. One that stays in the source keeps half of its attempts. */
  spareDeliveries = 0
  /** Whether all messages that a shovel may prefetch are known to have attempts left. */
  hasKnownAttempts = false
  /** How many messages a peek has sent to a dead-letter queue, at a delivery limit that cannot be raised. */
  exceededCount = 0
  #isDryRun = false
  #sampling: Promise<messages.ReceivedMessage[] | undefined> | undefined
  #peek: OrderedPeek | undefined
  readonly client: HttpClient
  readonly context: Context
  readonly source: MoveSource
  readonly wanted: number

  /** @param wanted the number of messages to move; `Infinity` for all */
  constructor(client: HttpClient, context: Context, source: MoveSource, wanted: number) {
    this.client = client
    this.context = context
    this.source = source
    this.wanted = wanted
  }

  /**
   * How many messages the first shovel must prefetch to keep the order of a quorum queue, which puts those that it gets back
   * behind the other redelivered ones.
   */
  get minPrefetchCount(): number {
    return this.spareDeliveries > 0 ? (this.redeliveredCount ?? 0) : 0
  }

  /** Returns the sample for a move of `total` messages. Only the first call peeks. @throws as `countReady` does */
  async fetch(total: number): Promise<Sample> {
    const size = Math.min(total, maxSampleSize(this.source))
    const readQuorum = async () => (await this.#peekAtQuorumQueue(size))?.head.slice(0, size)
    this.#sampling ??= this.source.type === 'quorum' ? readQuorum() : this.#peekAtClassicQueue(size)
    const peeked = (await this.#sampling) ?? []
    return {messages: peeked.slice(0, total), isComplete: peeked.length >= total, isDryRun: this.#isDryRun}
  }

  /**
   * Counts the ready messages of a quorum queue by a peek at its head; `undefined` if that is not possible.
   *
   * @throws CompetingMoveError, or ToolError (2) if the move could no longer take the first messages
   */
  async countReady(): Promise<number | undefined> {
    // A second peek, for the sample, could push the first message over a limit that cannot be raised.
    const peek = await this.#peekAtQuorumQueue(this.source.risk ? this.wanted : 1)
    return peek && peek.length - peek.exceededCount
  }

  async #read<T>(read: (client: HttpClient) => Promise<T>): Promise<T | undefined> {
    try {
      return await readAlone(this.client, this.context, this.source, read)
    } catch (error) {
      this.#isDryRun = error instanceof DryRunEnd
      const {vhost, name} = this.source
      if (this.#isDryRun) await assertPermitted(this.client, {vhost, needs: [toNeed('read', name)]})
      const isRefused = error instanceof ToolError && HttpError.is(error.cause, 400)
      const isUnreadable = error instanceof messages.UnreadableMessages || error instanceof TooLarge
      if (isRefused || isUnreadable || this.#isDryRun) return undefined
      throw error
    }
  }

  #peekAtClassicQueue(count: number): Promise<messages.ReceivedMessage[] | undefined> {
    const {source} = this
    return this.#read((client) =>
      awaitingRequeues(client, source, () => messages.get(client, source, {count, ackMode: 'keep', truncate: 0})),
    )
  }

  async #peekAtQuorumQueue(size: number): Promise<OrderedPeek | undefined> {
    const {context, source, wanted} = this
    const count = Math.min(size, maxSampleSize(source))
    if (this.#peek?.covers(count)) return this.#peek
    if (source.type !== 'quorum' || source.retryDelay || (source.risk && !source.deadLetterQueues)) return undefined
    const plan = await planPeek(this.client, source, 0, true)
    if (plan.reorders === 'all' || (plan.risk && plan.limit === 0)) return undefined
    const peekInOrder = (client: HttpClient, run: Peek) => {
      const fetch = (count: number) =>
        run(() => messages.get(client, source, {count, ackMode: 'keep', truncate: distinctiveBytes}))
      return OrderedPeek.run(Math.min(count, plan.orderedCount), {
        plan,
        fetch,
        takenCount: wanted,
        maxCount: maxOrderedCount,
      })
    }
    const peek = await this.#read((client) => withPeeks(client, context, plan, (run) => peekInOrder(client, run)))
    if (peek) this.#record(peek, plan)
    return peek
  }

  #record(peek: OrderedPeek, plan: PeekPlan): void {
    const {client, source, wanted} = this
    const {head, obstacle, exceededCount} = peek
    this.#peek = peek
    this.exceededCount += exceededCount
    if (exceededCount > 0)
      client.warn(
        `a check has pushed ${pluralize(exceededCount, 'message')} over the delivery limit of '${source.name}'.`,
      )
    if (obstacle && wanted < peek.length) throw createOrderRefusal(source.name, obstacle, 'nothing was moved')
    if (obstacle) client.warn(describeDisorder(source.name, obstacle))
    const spares = head.map((message, position) => countSpareRequeues(plan, message, position < wanted))
    this.redeliveredCount = obstacle ? undefined : head.length
    this.spareDeliveries = spares.reduce((min, spare) => Math.min(min, spare), Number.POSITIVE_INFINITY)
    // From RabbitMQ 4.3, the limit also counts the attempts that the following dead letters have used in their previous queue.
    const mayInherit = plan.uncounted > 0 && head.some((message) => mayBeInherited(plan, message))
    this.hasKnownAttempts = this.minPrefetchCount > 0 && !mayInherit
  }
}

/** Refuses a move (2) for a `reason` that only unread messages give. A dry run reads none, so it warns instead. */
export function refuseUnread(client: HttpClient, {isDryRun}: Sample, reason: string): void {
  if (!isDryRun) throw dataLossError(reason)
  client.warn(`a dry run reads no message, so it cannot rule out that ${reason}.`)
}
