import * as messages from '../../../client/api/messages/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ignoreError, TooLarge} from '../../../lib/errors.ts'
import {poll} from '../../../lib/poll.ts'
import {fetchDepth} from '../../state/counts.ts'
import {awaitingRequeues, requeueTimeoutMs} from '../peek.ts'
import type {MoveRequest} from './request.ts'
import {maxSampleSize} from './sample.ts'

/**
 * Says why the destination would lose one of the messages, and names the cure.
 *
 * @param peeked `undefined` if the API cannot return the messages
 */
export type FindLoss = (peeked: messages.ReceivedMessage[] | undefined) => Promise<string | undefined>

/**
 * Checks the messages beyond the sample, by a peek before the chunk that would take them. This relies on their positions, so it
 * suits only a classic queue on a single node.
 */
export class Lookahead {
  /** Set once the move has reached a message that the destination would lose. */
  obstacle: string | undefined
  readonly client: HttpClient
  readonly request: MoveRequest
  readonly findLoss: FindLoss
  checkedCount: number

  /** @param checkedCount how many messages, counted from the first of the move, have passed the check */
  constructor(client: HttpClient, request: MoveRequest, findLoss: FindLoss, checkedCount: number) {
    this.client = client
    this.request = request
    this.findLoss = findLoss
    this.checkedCount = checkedCount
  }

  /** Returns how many more messages may leave the source. Call it under the claim of the move, while no shovel runs. */
  async countSafe({moved, total}: {moved: number; total: number}): Promise<number> {
    if (moved >= this.checkedCount)
      this.checkedCount = moved + (await this.#check(Math.min(total - moved, maxSampleSize(this.request.source))))
    return Math.min(this.checkedCount, total) - moved
  }

  async #check(count: number): Promise<number> {
    const peeked = await this.#peek(count)
    let reason = await this.findLoss(peeked)
    let [safe, unsafe] = [0, peeked?.length ?? 0]
    if (reason === undefined) return peeked?.length ?? count
    // A check may cost requests, so this bisects.
    while (unsafe - safe > 1) {
      const middle = Math.floor((safe + unsafe) / 2)
      const found = await this.findLoss(peeked?.slice(safe, middle))
      if (found === undefined) safe = middle
      else [unsafe, reason] = [middle, found]
    }
    if (safe === 0) this.obstacle = reason
    return safe
  }

  async #peek(count: number): Promise<messages.ReceivedMessage[] | undefined> {
    const {client} = this
    const {source, backlog} = this.request
    // The last shovel has prefetched messages beyond its chunk.
    await poll(() => fetchDepth(client, source), {
      until: (depth) => depth.messages_unacknowledged <= backlog.messages_unacknowledged,
      intervalMs: 50,
      timeoutMs: requeueTimeoutMs,
    })
    const peeking = () => messages.get(client, source, {count, ackMode: 'keep', truncate: 0})
    return awaitingRequeues(client, source, () =>
      peeking().catch(ignoreError(messages.UnreadableMessages)).catch(ignoreError(TooLarge)),
    )
  }
}
