import * as messages from '../../../client/api/messages/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {DryRunEnd} from '../../../client/http/guards.js'
import {HttpError, TooLarge, ToolError} from '../../../lib/errors.js'
import {maxOf} from '../../../lib/numbers.js'
import type {Context} from '../../../output/context.js'
import {OrderedPeek} from '../ordered_peek.js'
import {awaitingRequeues, countRequeues, type Peek, planPeek, withPeeks} from '../peek.js'
import {readAlone} from './claim.js'
import {dataLossError} from './errors.js'
import type {MoveSource} from './source.js'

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
 * The peek that counts a quorum queue ahead of its tick. Each peek counts as a delivery, so there are only two cases:
 * - `sample`: the checks of a requeue take the sample anyway.
 * - `head`: the first message alone, if the destination accepts and keeps any number. A move that it might refuse leaves
 *   the source untouched, and rejected messages show only in the counts that the source reports.
 */
export type CountingPeek = 'sample' | 'head'

/**
 * Returns the most messages that a sample has. The time that a classic queue takes to requeue them grows with the square
 * of their number, and a quorum queue shuffles more than 32 (seen on 4.2.5).
 */
export const maxSampleSize = ({type}: Pick<MoveSource, 'type'>): number => (type === 'quorum' ? 30 : 1000)

/** `OrderedPeek` tells messages apart by their content, so it gets the start of each payload. */
export const distinctiveBytes = 1024

/** The rotation of an `OrderedPeek` counts as up to two deliveries, and the shovel that follows as one. */
const deliveriesPerMove = 3

/**
 * Takes the sample of a move: `POST /api/queues/{vhost}/{name}/get`. It claims the source for that: beside the peek or the
 * shovel of another move, it would miss the first messages, and both would change the order.
 */
export class Sampler {
  /**
   * How many messages the first shovel must prefetch to keep the order of a quorum queue, which puts those that it gets
   * back behind the other redelivered ones. It is 0 without a peek, or if one of them would have no attempt left.
   */
  minPrefetchCount = 0
  /** How many more deliveries than those of a move without --rate each of these messages has left. */
  spareDeliveries = 0
  #peeking: Promise<Omit<Sample, 'isComplete'>> | undefined
  #peekingAtHead: Promise<Omit<Sample, 'isComplete'>> | undefined

  /** @param wanted the number of messages to move; `Infinity` for all */
  constructor(
    readonly client: HttpClient,
    readonly context: Context,
    readonly source: MoveSource,
    readonly wanted: number,
  ) {}

  /**
   * Returns the sample for a move of `total` messages. Only the first call peeks, because each peek at a quorum queue
   * counts as a delivery. Call it before the move opens its route.
   *
   * @throws CompetingMoveError
   */
  async fetch(total: number): Promise<Sample> {
    this.#peeking ??= this.#peek(this.source.type === 'quorum' ? this.wanted : total)
    const {messages: peeked, isDryRun} = await this.#peeking
    return {messages: peeked.slice(0, total), isComplete: peeked.length >= total, isDryRun}
  }

  /** Sets `minPrefetchCount` by the smallest possible peek, unless there is a sample. Do not call `fetch` afterwards. */
  async findRedelivered(): Promise<void> {
    if (this.source.type === 'quorum') await (this.#peeking ?? this.#peekingAtHead ?? this.#peek(1))
  }

  /** Counts the ready messages of a quorum queue; `undefined` if there is none, or if the peek is not possible. */
  async countReady(peek: CountingPeek): Promise<number | undefined> {
    if (peek === 'head') this.#peekingAtHead = this.#peek(1)
    const [first] = (await (this.#peekingAtHead ?? this.fetch(1))).messages
    return first && first.message_count + 1
  }

  async #peek(size: number): Promise<Omit<Sample, 'isComplete'>> {
    try {
      const peeked = await (this.source.type === 'quorum'
        ? this.#peekAtQuorumQueue(size)
        : this.#peekAtClassicQueue(size))
      return {messages: peeked, isDryRun: false}
    } catch (error) {
      const isRefused = error instanceof ToolError && HttpError.is(error.cause, 400)
      const isUnreadable = error instanceof messages.UnreadableMessages || error instanceof TooLarge
      if (isRefused || isUnreadable || error instanceof DryRunEnd)
        return {messages: [], isDryRun: error instanceof DryRunEnd}
      throw error
    }
  }

  #peekAtClassicQueue(total: number): Promise<messages.ReceivedMessage[]> {
    const {source} = this
    const count = Math.min(total, maxSampleSize(source))
    return readAlone(this.client, this.context, source, (client) =>
      awaitingRequeues(client, source, () => messages.get(client, source, {count, ackMode: 'keep', truncate: 0})),
    )
  }

  async #peekAtQuorumQueue(size: number): Promise<messages.ReceivedMessage[]> {
    const {context, source} = this
    if (source.risk || source.retryDelay) return []
    const plan = await planPeek(this.client, source, 0, true)
    if (plan.reorders === 'all') return []
    const peekInOrder = async (client: HttpClient, run: Peek) => {
      const fetch = (count: number) =>
        run(() => messages.get(client, source, {count, ackMode: 'keep', truncate: distinctiveBytes}))
      const peek = new OrderedPeek({plan, fetch})
      const peeked = await peek.run(Math.min(size, plan.orderedCount))
      this.spareDeliveries = plan.limit - maxOf(peek.head.map(countRequeues)) - deliveriesPerMove
      this.minPrefetchCount = this.spareDeliveries > 0 ? peek.head.length : 0
      return peeked
    }
    return readAlone(this.client, context, source, (client) =>
      withPeeks(client, context, plan, (run) => peekInOrder(client, run)),
    )
  }
}

/** Refuses a move (2) for a `reason` that only unread messages give. A dry run reads none, so it warns instead. */
export function refuseUnread(client: HttpClient, {isDryRun}: Sample, reason: string): void {
  if (!isDryRun) throw dataLossError(reason)
  client.warn(`a dry run reads no message, so it cannot rule out that ${reason}.`)
}
