import {countCutOff} from '../../../client/api/messages/fetch_limits.ts'
import * as messages from '../../../client/api/messages/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {AlreadyReported, HttpError, TooLarge, ToolError, UnknownOutcome} from '../../../lib/errors.ts'
import {pluralize} from '../../../lib/text.ts'
import {createOrderRefusal, fingerprintMessage, OrderedPeek, readQueueLength} from '../ordered_peek.ts'
import {findPeekDelay, type Peek, type PeekPlan} from '../peek.ts'
import {BackupFileError} from './backup_file.ts'
import {createLossError} from './exceeded_messages.ts'
import {RecoveryBuffer} from './recovery_buffer.ts'

type Received = messages.ReceivedMessage

export interface DrainOptions {
  vhost: string
  name: string
  /** `Infinity` for those that are ready at the start. */
  count: number
  ackMode: Exclude<messages.AckMode, 'keep'>
  /** Whether to save messages in chunks instead of all at once. */
  isChunked: boolean
  /** Writes messages, and resolves once the write is complete. */
  save: (messages: Received[]) => Promise<void>
  /** Whether `save` writes to a file of its own instead of stdout, which may be a pipe. */
  savesToFile: boolean
  /** Returns the reason why a message must stay in the queue, or `undefined` if it may be removed. */
  findBlocker: (message: Received) => Promise<string | undefined>
  /** Handles messages beyond `count` that a peek has pushed over the delivery limit; see `returnExceeded`. */
  returnExceeded: (messages: Received[]) => Promise<number>
  /**
   * Whether messages may be removed first and saved afterwards: if a peek would delay them or put them at the tail, and
   * if the head of the queue keeps changing.
   */
  isLossAllowed: boolean
  plan: PeekPlan
  peek: Peek
}

interface PeekResult {
  /** The peeked messages that may be removed. They end before the first one that `DrainOptions.findBlocker` objects to. */
  chunk: Received[]
  blocker?: string
}

/** A response above 5 MB would make `limitHeapGrowth` collect garbage more often for the rest of the command. */
const chunkLimits = {messages: 100, bytes: 4_000_000}

/**
 * Removes messages from a queue in chunks. The HTTP API cannot fetch messages and acknowledge them in a later request,
 * so each chunk is first fetched and requeued, then saved, and only then removed. `DrainOptions.isLossAllowed`
 * describes the exception.
 *
 * If a client, a TTL or a priority changes the head in between, the removed messages differ from the saved ones. Those
 * that were not saved beforehand are saved afterwards, and the removal stops.
 */
export class Drain {
  removed = 0
  /** The number of messages that were ready in the queue after the last removal; `undefined` if that found none. */
  remainingCount: number | undefined
  /** How many wanted messages the broker's limits have kept out of an output that is not chunked. */
  cutOffCount = 0
  /** The number of messages that were saved but not removed, for example because another consumer took them first. */
  missedCount = 0
  /** How many of the `removed` messages the queue has dropped or dead-lettered, because a peek exceeded its limit. */
  exceededCount = 0
  /** The messages that have left the queue and are not saved yet. */
  #unsaved: Received[] = []
  /** The messages at the head of the queue that a peek has shown, and that are not saved yet. */
  #upcoming: Received[] = []
  #count: number
  readonly #removesFirst: boolean
  /** The number of messages that are saved but not yet removed, by fingerprint. */
  readonly #pendingRemoval = new Map<string, number>()
  readonly recoveryBuffer = new RecoveryBuffer()
  #removalRequest: Promise<Received[]> | undefined
  #interruption: AlreadyReported | undefined
  readonly #client: HttpClient
  readonly #options: DrainOptions

  constructor(client: HttpClient, options: DrainOptions) {
    this.#client = client
    this.#options = options
    const {isLossAllowed, isChunked, count, plan} = options
    this.#count = count
    const isPeekUseless =
      plan.reorders === 'all' || (plan.risk && plan.limit === 0) || (!isChunked && count > plan.maxCount)
    this.#removesFirst = isLossAllowed && (isPeekUseless || findPeekDelay(plan, count) !== undefined)
  }

  get #wantedCount(): number {
    return this.#count - this.removed
  }

  /** Stops removing messages, and waits for the removal request in flight, so that its outcome is known. */
  async stop(interruption: AlreadyReported): Promise<void> {
    this.#interruption = interruption
    await this.#removalRequest?.catch(() => {})
  }

  /**
   * Saves and removes up to `count` messages.
   *
   * @throws BackupFileError if the backup file cannot be written
   * @throws the error given to `stop`, in place of the next request
   * @throws ToolError (3) if the removed messages were not the saved ones
   * @throws ToolError if a request fails or a message must stay in the queue. If any messages were removed, or may have
   *   been, the error says so.
   */
  async run(): Promise<void> {
    const {count, isChunked, plan} = this.#options
    const maxChunkSize = this.#removesFirst ? chunkLimits.messages : plan.orderedCount
    let chunkSize = isChunked ? 1 : count
    while (this.#wantedCount > 0) {
      const peeked = this.#removesFirst ? undefined : await this.#peek(chunkSize)
      if (peeked === 'too large') {
        chunkSize = 1
        continue
      }
      const removed = await this.#saveAndRemove(peeked, chunkSize)
      if (!isChunked) this.cutOffCount = await countCutOff(this.#client, removed, removed.length + this.#wantedCount)
      if (removed.length === 0 || !isChunked) break
      chunkSize = Math.min(nextChunkSize(chunkSize, removed), maxChunkSize)
    }
    await this.#save([])
  }

  /** Without `peeked`, removes up to `chunkSize` messages and then saves them. @throws as `run` does */
  async #saveAndRemove(peeked: PeekResult | undefined, chunkSize: number): Promise<Received[]> {
    const {name, isLossAllowed} = this.#options
    if (peeked) await this.#save(peeked.chunk)
    if (this.#interruption) throw this.#interruption
    const size = peeked?.chunk.length ?? Math.min(chunkSize, this.#wantedCount)
    const remove = () => (peeked ? this.#removeSaved(size) : this.#remove(size))
    const removed = size > 0 ? await remove().finally(() => this.#save([])) : []
    if (this.missedCount > 0) {
      if (!isLossAllowed)
        throw this.#addProgressToError(new ToolError(describeMissed(name, this.missedCount), 'partial'))
      this.#upcoming = []
    }
    // Another peek would count toward the delivery limit of messages that are not saved.
    if (peeked?.blocker)
      throw this.#addProgressToError(new ToolError(`${peeked.blocker}${this.#describeAttempt()}`, 'dataError'))
    return removed
  }

  /** @returns `'too large'` if fewer messages must be requested */
  async #peek(count: number): Promise<PeekResult | 'too large'> {
    try {
      if (this.#upcoming.length === 0) this.#upcoming = await this.#peekAtHead(count)
      return await this.#selectChunk(this.#upcoming.splice(0, Math.min(count, this.#wantedCount)))
    } catch (error) {
      if (error instanceof BackupFileError || error instanceof AlreadyReported) throw error
      await this.#save([])
      if (error instanceof TooLarge && this.#options.isChunked && count > 1) return 'too large'
      throw this.#addProgressToError(error)
    }
  }

  /**
   * Selects the messages before the first one that must stay. If the peek has shuffled them, it then selects none, because
   * a removal might take that one.
   */
  async #selectChunk(peeked: Received[]): Promise<PeekResult> {
    const {findBlocker, plan} = this.#options
    for (const [index, message] of peeked.entries()) {
      const blocker = await findBlocker(message)
      if (blocker) return {chunk: peeked.length <= plan.orderedCount ? peeked.slice(0, index) : [], blocker}
    }
    return {chunk: peeked}
  }

  /**
   * Returns the messages at the head, which may be more than `maxCount`, without those that exceeded the delivery limit.
   *
   * @throws ToolError (2) if a removal would now take other messages
   */
  async #peekAtHead(maxCount: number): Promise<Received[]> {
    const {name, plan} = this.#options
    while (this.#wantedCount > 0) {
      const wantedCount = this.#wantedCount
      const {head, length, obstacle} = await OrderedPeek.run(Math.min(maxCount, wantedCount, plan.maxCount), {
        // From RabbitMQ 4.3, the delivery count does not prove that a message has left.
        plan: plan.uncounted > 0 ? {...plan, risk: undefined} : plan,
        fetch: (count) => this.#fetchAndRequeue(count),
        onExceeded: (exceeded) => this.#handleExceeded(exceeded, wantedCount),
        takenCount: wantedCount,
      })
      const outcome = this.removed === 0 ? 'nothing was removed' : 'rmqctl has stopped'
      if (obstacle && this.#wantedCount > 0) throw createOrderRefusal(name, obstacle, outcome)
      if (length === 0 || head.length > 0) return head
    }
    return []
  }

  async #fetchAndRequeue(count: number): Promise<Received[]> {
    if (this.#interruption) throw this.#interruption
    return this.#options.peek(() => this.#get(count, 'keep'))
  }

  async #get(count: number, ackMode: messages.AckMode): Promise<Received[]> {
    const fetched = await messages.get(this.#client, this.#options, {count, ackMode})
    if (!Number.isFinite(this.#count)) this.#count = readQueueLength(fetched)
    return fetched
  }

  /**
   * Counts the messages among the first `wantedCount` as removed, and returns the others to the queue.
   *
   * @throws ToolError (3) if a message can be neither restored nor returned intact
   */
  async #handleExceeded(exceeded: ReadonlyMap<number, Received>, wantedCount: number): Promise<void> {
    const {name, isChunked, isLossAllowed, returnExceeded} = this.#options
    const wanted = [...exceeded].flatMap(([position, message]) => (position < wantedCount ? message : []))
    const others = [...exceeded.values()].filter((message) => !wanted.includes(message))
    this.exceededCount += wanted.length
    this.#recordRemoval(wanted)
    const lostCount = others.length > 0 ? await returnExceeded(others) : 0
    if (isChunked) await this.#save([])
    await this.#assertRestorable(wanted)
    if (lostCount > 0 && !isLossAllowed) throw createLossError(name, lostCount)
  }

  /** Saves `#unsaved` and the `chunk` about to be removed, except what was saved after an earlier peek. */
  async #save(chunk: readonly Received[]): Promise<void> {
    const alreadySaved = new Map(this.#pendingRemoval)
    const upcoming = chunk
      .map((message) => ({message, fingerprint: fingerprintMessage(message)}))
      .filter(({fingerprint}) => !decrement(alreadySaved, fingerprint))
    const batch = [...this.#unsaved, ...upcoming.map(({message}) => message)]
    if (batch.length > 0) await this.#options.save(batch)
    this.#unsaved = []
    for (const {fingerprint} of upcoming) increment(this.#pendingRemoval, fingerprint)
    if (this.#options.savesToFile) this.recoveryBuffer.clear()
    else this.recoveryBuffer.trim()
  }

  /** The saved messages may have come from several peeks, and so exceed the broker's limits for one request. */
  async #removeSaved(count: number): Promise<Received[]> {
    const removed = await this.#remove(count)
    if ((await countCutOff(this.#client, removed, count)) === 0) return removed
    if (this.#interruption) throw this.#interruption
    return [...removed, ...(await this.#removeSaved(count - removed.length))]
  }

  async #remove(count: number): Promise<Received[]> {
    const {name, ackMode} = this.#options
    this.#removalRequest = this.#get(count, ackMode)
    const removedMessages = await this.#removalRequest.catch((error) => {
      const isOutcomeUnknown = UnknownOutcome.findInCauses(error) || (error instanceof HttpError && error.status >= 500)
      if (!isOutcomeUnknown) throw this.#addProgressToError(error)
      const {message, exit} = (UnknownOutcome.findInCauses(error)?.cause ?? error) as ToolError
      const consequence = this.#removesFirst
        ? `It may have removed ${messages.describeAtMost(count)} from '${name}' without printing them.`
        : `The last ${count === 1 ? 'message' : pluralize(count, 'message')} of the output may still be in '${name}' too: check for duplicates before you restore them.`
      throw new ToolError(`${message} ${consequence}`, exit)
    })
    this.#recordRemoval(removedMessages)
    return removedMessages
  }

  #recordRemoval(removed: readonly Received[]): void {
    this.removed += removed.length
    this.remainingCount = removed.at(-1)?.message_count
    this.recoveryBuffer.add(removed)
    for (const message of removed)
      if (!decrement(this.#pendingRemoval, fingerprintMessage(message))) this.#unsaved.push(message)
    this.missedCount = [...this.#pendingRemoval.values()].reduce((sum, count) => sum + count, 0)
  }

  /** @throws ToolError (3) if a message that has exceeded the delivery limit could not be republished intact */
  async #assertRestorable(exceeded: Iterable<Received>): Promise<void> {
    const {name, findBlocker} = this.#options
    for (const message of exceeded)
      if (await findBlocker(message))
        throw new ToolError(
          `'${name}' has dropped or dead-lettered a message at its delivery limit, and the saved copy cannot restore it exactly.`,
          'partial',
        )
  }

  /** Returns a sentence on the side effect of the peek, with a leading space, or '' if it had none. */
  #describeAttempt(): string {
    const {risk, uncounted, limit} = this.#options.plan
    return risk && uncounted === 0 ? ` Each attempt counts toward the delivery limit of ${limit}.` : ''
  }

  #addProgressToError(error: unknown): unknown {
    if (this.removed === 0 || !(error instanceof ToolError)) return error
    const removed = pluralize(this.removed, 'message was', 'messages were')
    const exit = error.exit === 'differs' ? 'partial' : error.exit
    return new ToolError(`${removed} removed, then: ${error.message}`, exit, {cause: error})
  }
}

const describeMissed = (name: string, count: number): string =>
  `a client, a TTL or a priority has changed the head of '${name}', so rmqctl has stopped. The output has every removed message, and ${count} more that may have been consumed, have expired or still be in the queue.`

function nextChunkSize(chunkSize: number, chunk: readonly Received[]): number {
  const maxPayloadLength = Math.max(...chunk.map(({payload}) => payload.length), 1)
  return Math.max(1, Math.min(2 * chunkSize, chunkLimits.messages, Math.floor(chunkLimits.bytes / maxPayloadLength)))
}

const increment = (counts: Map<string, number>, key: string) => counts.set(key, (counts.get(key) ?? 0) + 1)

/** Decrements the count of a key, down to zero. @returns whether the count was above zero */
function decrement(counts: Map<string, number>, key: string): boolean {
  const count = counts.get(key) ?? 0
  if (count > 1) counts.set(key, count - 1)
  else counts.delete(key)
  return count > 0
}
