import {createHash} from 'node:crypto'
import * as messages from '../../../client/api/messages/index.js'
import {getProperties} from '../../../client/api/messages/losses.js'
import type {HttpClient} from '../../../client/http/client.js'
import {getOrCompute} from '../../../lib/collections.js'
import {AlreadyReported, HttpError, TooLarge, ToolError, UnknownOutcome} from '../../../lib/errors.js'
import {type Json, toCanonicalJson} from '../../../lib/json.js'
import {pluralize} from '../../../lib/text.js'
import {findPeekDelay, type Peek, type PeekPlan, selectExceeded} from '../peek.js'
import {BackupFileError} from './backup_file.js'
import {RecoveryBuffer} from './recovery_buffer.js'

type Received = messages.ReceivedMessage

export interface DrainOptions {
  vhost: string
  name: string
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
  /** Whether messages may be removed first and saved afterwards, if a peek would delay them or put them at the tail. */
  isLossAllowed: boolean
  plan: PeekPlan
  peek: Peek
}

interface PeekResult {
  /** The peeked messages that may be removed. They end before the first one that `DrainOptions.findBlocker` objects to. */
  chunk: Received[]
  blocker?: string
}

const chunkLimits = {messages: 100, bytes: 8_000_000}

/**
 * The most messages to peek at in a queue that puts requeued messages at its tail. Such a queue keeps its order only if it
 * is read whole in one request, for which the broker holds all messages in memory.
 */
const maxWholeQueue = 1000

/**
 * Removes messages from a queue in chunks. The HTTP API cannot fetch messages and acknowledge them in a later request,
 * so each chunk is first fetched and requeued, then saved, and only then removed. `DrainOptions.isLossAllowed`
 * describes the exception.
 *
 * With competing consumers, the removed messages may differ from the saved ones. A removed message that was not saved
 * beforehand is saved afterwards.
 */
export class Drain {
  removed = 0
  /** The number of messages that were ready in the queue after the last removal. */
  remainingCount: number | undefined
  /** The number of messages that were saved but not removed, for example because another consumer took them first. */
  missedCount = 0
  /** How many of the `removed` messages the queue has dropped or dead-lettered, because a peek exceeded its limit. */
  exceededCount = 0
  /** The messages that have left the queue and are not saved yet. */
  #unsaved: Received[] = []
  #removesFirst: boolean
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
    const isPeekUseless =
      plan.reorders === 'all' || (plan.risk && plan.limit === 0) || (!isChunked && count > plan.maxCount)
    this.#removesFirst = isLossAllowed && (isPeekUseless || findPeekDelay(plan, count) !== undefined)
  }

  get #wantedCount(): number {
    return this.#options.count - this.removed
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
   * @throws ToolError if a request fails or a message must stay in the queue. If any messages were removed, or may have
   *   been, the error says so.
   */
  async run(): Promise<void> {
    const {count, isChunked} = this.#options
    let chunkSize = isChunked ? 1 : count
    while (this.#wantedCount > 0) {
      const peeked = this.#removesFirst ? undefined : await this.#peek(chunkSize)
      if (peeked === 'too large') {
        chunkSize = 1
        continue
      }
      if (peeked) await this.#save(peeked.chunk)
      else this.#removesFirst = true
      if (this.#interruption) throw this.#interruption
      const size = peeked?.chunk.length ?? Math.min(chunkSize, this.#wantedCount)
      const removed = size > 0 ? await this.#remove(size).finally(() => this.#save([])) : []
      // Another peek would count toward the delivery limit of messages that are not saved.
      if (peeked?.blocker)
        throw this.#addProgressToError(new ToolError(`${peeked.blocker}${this.#describeAttempt()}`, 'dataError'))
      if (removed.length === 0 || !isChunked) break
      chunkSize = nextChunkSize(chunkSize, removed)
    }
    await this.#save([])
  }

  /**
   * @returns `'too large'` if fewer messages must be requested; `undefined` if the queue reorders peeked messages, and
   *   the caller may remove them first
   */
  async #peek(count: number): Promise<PeekResult | 'too large' | undefined> {
    const {isChunked, isLossAllowed, plan} = this.#options
    try {
      const firstSeen = new Map<string, number>()
      const peeked = await (plan.reorders === 'all' ? this.#peekAtWholeQueue() : this.#peekAtHead(count, firstSeen))
      if (!peeked) return isLossAllowed ? undefined : {chunk: [], blocker: describeReordering(this.#options)}
      return await this.#selectChunk(peeked, firstSeen)
    } catch (error) {
      if (error instanceof BackupFileError || error instanceof AlreadyReported) throw error
      await this.#save([])
      if (error instanceof TooLarge && isChunked && count > 1) return 'too large'
      throw this.#addProgressToError(error)
    }
  }

  /**
   * Selects the messages before the first one that must stay. In a queue that shuffles them or requeues at its tail, it
   * then selects none, because a removal might take that one.
   *
   * @param firstSeen the original position of each reordered message, by content hash
   */
  async #selectChunk(peeked: Received[], firstSeen: ReadonlyMap<string, number>): Promise<PeekResult> {
    const {findBlocker, plan} = this.#options
    const isOrderKept = plan.reorders === undefined || plan.reorders === 'redelivered'
    for (const [index, message] of peeked.entries()) {
      const blocker = await findBlocker(message)
      if (blocker) return {chunk: isOrderKept ? peeked.slice(0, index) : [], blocker}
    }
    if (firstSeen.size === 0) return {chunk: peeked}
    const ranks = new Map(peeked.map((each) => [each, firstSeen.get(fingerprintMessage(each)) ?? firstSeen.size]))
    return {chunk: peeked.toSorted((a, b) => Number(ranks.get(a)) - Number(ranks.get(b)))}
  }

  /**
   * A quorum queue may reorder its redelivered messages on each peek, so that a removal takes others. The peek is then
   * repeated with twice the count until it covers them all.
   *
   * @param firstSeen is filled with the original position of each reordered message, by content hash
   * @returns `undefined` if more are redelivered than are to be removed, or than one request may safely requeue
   */
  async #peekAtHead(initialCount: number, firstSeen: Map<string, number>): Promise<Received[] | undefined> {
    const {reorders, maxCount} = this.#options.plan
    let peeked = await this.#fetchAndRequeue(initialCount)
    while (reorders && peeked.at(-1)?.redelivered && peeked.at(-1)?.message_count !== 0) {
      const {exceededCount} = this
      const next = await this.#fetchAndRequeue(2 * peeked.length)
      const fingerprints = peeked.map(fingerprintMessage)
      const repeated = next.slice(0, peeked.length).map(fingerprintMessage)
      // The same messages come first again only if no other redelivered one was behind them.
      if (repeated.sort().join() === fingerprints.toSorted().join()) return next
      const isLargest = peeked.length >= Math.min(this.#wantedCount, maxCount)
      if (isLargest && exceededCount === this.exceededCount) return undefined
      for (const fingerprint of fingerprints) getOrCompute(firstSeen, fingerprint, () => firstSeen.size)
      peeked = next
    }
    return peeked
  }

  /** @returns `undefined` if the queue has more messages than are to be removed, or than `maxWholeQueue` */
  async #peekAtWholeQueue(): Promise<Received[] | undefined> {
    const [head] = await this.#fetchAndRequeue(1)
    if (!head?.message_count) return head ? [head] : []
    if (head.message_count >= Math.min(this.#wantedCount, maxWholeQueue)) return undefined
    const peeked = await this.#fetchAndRequeue(head.message_count + 1)
    const last = peeked.at(-1)
    if (last?.message_count !== 0) return undefined
    // The first peek usually puts the head at the tail, but occasionally leaves it in place (seen on 4.3.6 under load).
    const isHeadAtTail = fingerprintMessage(last) === fingerprintMessage(head)
    return isHeadAtTail ? [last, ...peeked.slice(0, -1)] : peeked
  }

  /**
   * Returns the messages that are back in the queue, and records those that exceeded its delivery limit as removed.
   * From RabbitMQ 4.3, that cannot be detected, and all are returned.
   */
  async #fetchAndRequeue(maxCount: number): Promise<Received[]> {
    const {plan, peek, isChunked} = this.#options
    while (this.#wantedCount > 0) {
      if (this.#interruption) throw this.#interruption
      const count = Math.min(maxCount, this.#wantedCount, plan.maxCount)
      const peeked = await peek(() => messages.get(this.#client, this.#options, {count, ackMode: 'keep'}))
      // From 4.3, the delivery count does not prove that a message has left.
      const exceeded = new Set(plan.uncounted === 0 ? selectExceeded(plan, peeked) : [])
      if (exceeded.size === 0) return peeked
      this.exceededCount += exceeded.size
      this.#recordRemoval([...exceeded])
      if (isChunked) await this.#save([])
      await this.#assertRestorable(exceeded)
      if (exceeded.size < peeked.length) return peeked.filter((message) => !exceeded.has(message))
    }
    return []
  }

  /** Saves `#unsaved` and the `chunk` about to be removed, except what was saved after an earlier peek. */
  async #save(chunk: readonly Received[]): Promise<void> {
    const alreadySaved = new Map(this.#pendingRemoval)
    const upcoming = chunk.filter((message) => !decrement(alreadySaved, fingerprintMessage(message)))
    const batch = [...this.#unsaved, ...upcoming]
    if (batch.length > 0) await this.#options.save(batch)
    this.#unsaved = []
    for (const message of upcoming) increment(this.#pendingRemoval, fingerprintMessage(message))
    if (this.#options.savesToFile) this.recoveryBuffer.clear()
    else this.recoveryBuffer.trim()
  }

  async #remove(count: number): Promise<Received[]> {
    const {name, ackMode} = this.#options
    this.#removalRequest = messages.get(this.#client, this.#options, {count, ackMode})
    const removedMessages = await this.#removalRequest.catch((error) => {
      const isOutcomeUnknown = UnknownOutcome.findInCauses(error) || (error instanceof HttpError && error.status >= 500)
      if (!isOutcomeUnknown) throw this.#addProgressToError(error)
      const {message, exit} = (UnknownOutcome.findInCauses(error)?.cause ?? error) as ToolError
      const consequence = this.#removesFirst
        ? `Up to ${pluralize(count, 'message')} may have been removed from '${name}' without being printed.`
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
    const {risk, uncounted, limit, reorders} = this.#options.plan
    if (risk && uncounted === 0) return ` Each attempt counts toward the delivery limit of ${limit}.`
    return reorders === 'all' ? ' This attempt may have put the first message at the tail.' : ''
  }

  #addProgressToError(error: unknown): unknown {
    if (this.removed === 0 || !(error instanceof ToolError)) return error
    const removed = pluralize(this.removed, 'message was', 'messages were')
    return new ToolError(`${removed} removed, then: ${error.message}`, error.exit, {cause: error})
  }
}

function describeReordering({name, plan: {reorders, maxCount}}: DrainOptions): string {
  const max = reorders === 'all' ? maxWholeQueue : maxCount
  const limit = Number.isFinite(max) ? ` (at most ${max})` : ''
  return `the quorum queue '${name}' reorders ${reorders === 'all' ? 'its' : 'redelivered'} messages, so --count must cover them all${limit}. To remove one, see 'rmqctl help guides/messages'.`
}

function nextChunkSize(chunkSize: number, chunk: readonly Received[]): number {
  const maxPayloadLength = Math.max(...chunk.map(({payload}) => payload.length), 1)
  return Math.max(1, Math.min(2 * chunkSize, chunkLimits.messages, Math.floor(chunkLimits.bytes / maxPayloadLength)))
}

/** Returns a hash of a message that does not depend on how often it was delivered. */
function fingerprintMessage(message: Received): string {
  const {headers, ...properties} = getProperties(message)
  const {exchange, routing_key, payload} = message
  const content = [exchange, routing_key, payload, properties, messages.omitDeliveryCounts(headers)] as Json
  return createHash('sha256').update(toCanonicalJson(content)).digest('base64')
}

const increment = (counts: Map<string, number>, key: string) => counts.set(key, (counts.get(key) ?? 0) + 1)

/** Decrements the count of a key, down to zero. @returns whether the count was above zero */
function decrement(counts: Map<string, number>, key: string): boolean {
  const count = counts.get(key) ?? 0
  if (count > 1) counts.set(key, count - 1)
  else counts.delete(key)
  return count > 0
}
