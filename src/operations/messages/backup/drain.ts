import {createHash} from 'node:crypto'
import * as messages from '../../../client/api/messages/index.js'
import {getProperties} from '../../../client/api/messages/losses.js'
import type {HttpClient} from '../../../client/http/client.js'
import {getOrCompute} from '../../../lib/collections.js'
import {HttpError, TooLarge, ToolError, UnknownOutcome} from '../../../lib/errors.js'
import {type Json, toCanonicalJson} from '../../../lib/json.js'
import {pluralize} from '../../../lib/text.js'
import type {Peek} from '../peek.js'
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
  /**
   * A quorum queue puts requeued messages behind the other redelivered ones (`redelivered`; seen on 3.10.8 to 4.3.6). On
   * 3.10.8 it also shuffles them (`requeued`).
   */
  reorders?: 'redelivered' | 'requeued' | undefined
  peek: Peek
}

interface PeekResult {
  /** The messages before the first one that has a blocker. */
  chunk: Received[]
  blocker?: string
}

const chunkLimits = {messages: 100, bytes: 8_000_000}

/**
 * Removes messages from a queue in chunks. The HTTP API cannot fetch messages and acknowledge them in a later request,
 * so each chunk is first fetched and requeued, then saved, and only then removed.
 *
 * With competing consumers, the removed messages may differ from the saved ones. Such messages are saved after their
 * removal.
 */
export class Drain {
  removed = 0
  /** The number of messages that were ready in the queue after the last removal. */
  remainingCount: number | undefined
  /** The number of messages that are saved but not yet removed, by fingerprint. */
  readonly #pendingRemoval = new Map<string, number>()
  readonly recoveryBuffer = new RecoveryBuffer()
  /** The most recent request that removes messages. */
  #removalRequest: Promise<Received[]> | undefined
  #isStopped = false
  readonly #client: HttpClient
  readonly #options: DrainOptions

  constructor(client: HttpClient, options: DrainOptions) {
    this.#client = client
    this.#options = options
  }

  /** The number of messages that were saved but then taken by another consumer. */
  get missedCount(): number {
    return [...this.#pendingRemoval.values()].reduce((sum, count) => sum + count, 0)
  }

  /**
   * Stops the drain and waits for the removal in flight, so that its outcome is known. `run` never resolves if it has
   * more to remove.
   */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#removalRequest?.catch(() => {})
  }

  /** @throws ToolError whose message states how many messages were removed, or may have been */
  async run(): Promise<void> {
    const {count, isChunked} = this.#options
    let chunkSize = isChunked ? 1 : count
    while (this.removed < count) {
      const peeked = await this.#peek(Math.min(chunkSize, count - this.removed))
      if (peeked === 'too large') {
        chunkSize = 1
        continue
      }
      const {chunk, blocker} = peeked
      await this.#save(chunk)
      if (this.#isStopped) await new Promise(() => {})
      const removedCount = chunk.length > 0 ? await this.#remove(chunk.length) : 0
      // Another peek would count toward the delivery limit of messages that are not saved.
      if (blocker) throw this.#addProgressToError(new ToolError(blocker, 'dataError'))
      if (removedCount === 0) return
      chunkSize = isChunked ? nextChunkSize(chunkSize, chunk) : count
    }
  }

  /** Fetches and requeues messages. */
  async #peek(count: number): Promise<PeekResult | 'too large'> {
    const {name, isChunked, findBlocker, reorders} = this.#options
    try {
      const firstSeen = new Map<string, number>()
      const peeked = await this.#peekAtHead(count, firstSeen)
      if (!peeked)
        return {
          chunk: [],
          blocker: `the quorum queue '${name}' has more redelivered messages than --count, and reorders them, so others would be removed before they are printed. Raise --count, move them to a classic queue with move_messages, or add --allow-data-loss.`,
        }
      for (const [index, message] of peeked.entries()) {
        const blocker = await findBlocker(message)
        if (blocker) return {chunk: reorders === 'requeued' ? [] : peeked.slice(0, index), blocker}
      }
      if (firstSeen.size === 0) return {chunk: peeked}
      const ranks = new Map(peeked.map((each) => [each, firstSeen.get(fingerprintMessage(each)) ?? firstSeen.size]))
      return {chunk: peeked.toSorted((a, b) => Number(ranks.get(a)) - Number(ranks.get(b)))}
    } catch (error) {
      if (error instanceof TooLarge && isChunked && count > 1) return 'too large'
      throw this.#addProgressToError(error)
    }
  }

  /**
   * Peeks at the messages that a removal would take next. If a peek reorders the redelivered messages, the next ones are
   * larger, until one covers them all.
   *
   * @param firstSeen gets the original position of each reordered message, by fingerprint
   * @returns `undefined` if there are more of them than are to be removed
   */
  async #peekAtHead(initialCount: number, firstSeen: Map<string, number>): Promise<Received[] | undefined> {
    const {reorders, peek} = this.#options
    const maxCount = this.#options.count - this.removed
    const get = (count: number) => peek(() => messages.get(this.#client, this.#options, {count, ackMode: 'keep'}))
    let peeked = await get(initialCount)
    while (reorders && peeked.at(-1)?.redelivered && peeked.at(-1)?.message_count !== 0) {
      const next = await get(Math.min(2 * peeked.length, maxCount))
      const fingerprints = peeked.map(fingerprintMessage)
      const repeated = next.slice(0, peeked.length).map(fingerprintMessage)
      // The same messages come first again only if no other redelivered one was behind them.
      if (repeated.sort().join() === fingerprints.toSorted().join()) return next
      if (peeked.length === maxCount) return undefined
      for (const fingerprint of fingerprints) getOrCompute(firstSeen, fingerprint, () => firstSeen.size)
      peeked = next
    }
    return peeked
  }

  /**
   * Saves a chunk, skipping messages that were saved earlier and that another consumer has since taken and requeued.
   */
  async #save(chunk: readonly Received[]): Promise<void> {
    const alreadySaved = new Map(this.#pendingRemoval)
    const unsaved = chunk.filter((message) => !decrement(alreadySaved, fingerprintMessage(message)))
    if (unsaved.length > 0) await this.#options.save(unsaved)
    for (const message of unsaved) increment(this.#pendingRemoval, fingerprintMessage(message))
  }

  /** @returns the number of messages removed */
  async #remove(count: number): Promise<number> {
    const {name, ackMode} = this.#options
    this.#removalRequest = messages.get(this.#client, this.#options, {count, ackMode})
    const removedMessages = await this.#removalRequest.catch((error) => {
      const isOutcomeUnknown = UnknownOutcome.findInCauses(error) || (error instanceof HttpError && error.status >= 500)
      if (!isOutcomeUnknown) throw this.#addProgressToError(error)
      const {message, exit} = (UnknownOutcome.findInCauses(error)?.cause ?? error) as ToolError
      throw new ToolError(
        `${message} The last ${count === 1 ? 'message' : pluralize(count, 'message')} of the output may still be in '${name}' too: check for duplicates before you restore them.`,
        exit,
      )
    })
    this.removed += removedMessages.length
    this.remainingCount = removedMessages.at(-1)?.message_count
    this.recoveryBuffer.add(removedMessages)
    const unsaved = removedMessages.filter((message) => !decrement(this.#pendingRemoval, fingerprintMessage(message)))
    if (unsaved.length > 0) await this.#options.save(unsaved)
    if (this.#options.savesToFile) this.recoveryBuffer.clear()
    else this.recoveryBuffer.trim()
    return removedMessages.length
  }

  #addProgressToError(error: unknown): unknown {
    if (this.removed === 0 || !(error instanceof ToolError)) return error
    const removed = pluralize(this.removed, 'message was', 'messages were')
    return new ToolError(`${removed} removed, then: ${error.message}`, error.exit, {cause: error})
  }
}

/** Doubles the chunk size up to `chunkLimits`, assuming that later messages are no larger than those of this chunk. */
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

/** @returns whether the count was above zero */
function decrement(counts: Map<string, number>, key: string): boolean {
  const count = counts.get(key) ?? 0
  if (count > 1) counts.set(key, count - 1)
  else counts.delete(key)
  return count > 0
}
