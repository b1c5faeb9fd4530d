import * as messages from '../../../client/api/messages/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {DryRunEnd} from '../../../client/http/guards.js'
import {HttpError, ignoreError, TooLarge, ToolError} from '../../../lib/errors.js'
import type {Context} from '../../../output/context.js'
import type {ResourceRef} from '../../state/counts.js'
import {withPeeks} from '../peek.js'
import type {DeliveryLimitPlan} from './delivery_limit.js'
import {type HeaderFilter, selectMessages} from './header_filter.js'

/** The most messages that `peekAll` fetches. The broker holds them all in memory. */
export const maxPeekedMessages = 1000

/**
 * Fetches and requeues up to `count` messages that are about to be moved, without their payloads:
 * `POST /api/queues/{vhost}/{name}/get`.
 *
 * @returns `undefined` if `count` is 0 or above `maxPeekedMessages`, if the API cannot return the messages, or in a dry run.
 *   Also for a quorum queue, where a peek would reorder the messages and count toward their delivery limit.
 */
export async function peekAll(
  client: HttpClient,
  source: ResourceRef & {type: string},
  count: number,
): Promise<messages.ReceivedMessage[] | undefined> {
  if (source.type !== 'classic' || count === 0 || count > maxPeekedMessages) return undefined
  return messages
    .get(client, source, {count, ackMode: 'keep', truncate: 0})
    .catch(ignoreError(messages.UnreadableMessages))
    .catch(ignoreError(TooLarge))
    .catch(ignoreError(DryRunEnd))
}

/** A quorum queue shuffles a peek of more than 32 messages (seen on 4.2.5). */
const maxOrderedPeek = 30

/**
 * Peeks at up to 30 messages of a quorum queue, without their payloads, and raises its delivery limit meanwhile.
 *
 * @returns `undefined` in a dry run, if a peek would drop, delay or reorder messages, or if the API rejects the request
 *   (400) or cannot return the messages
 */
export async function peekAtQuorumQueue(
  client: HttpClient,
  context: Context,
  source: ResourceRef & DeliveryLimitPlan,
  readyCount: number,
): Promise<messages.ReceivedMessage[] | undefined> {
  // Without a delivery limit, a queue requeues at its tail.
  if (source.risk || source.retryDelay || (!source.temporaryPolicy && readyCount > maxOrderedPeek)) return undefined
  // A peek at only some of the redelivered messages would put them behind the others.
  const get = () => messages.get(client, source, {count: maxOrderedPeek, ackMode: 'keep', truncate: 0})
  try {
    return await withPeeks(client, context, source, (peek) => peek(get))
  } catch (error) {
    const isRefused = error instanceof ToolError && HttpError.is(error.cause, 400)
    if (isRefused || error instanceof DryRunEnd || error instanceof messages.UnreadableMessages) return undefined
    throw error
  }
}

/** Counts the matches among the first `count` messages, or returns `undefined` if `peekAll` cannot read them. */
export async function countSelected(
  client: HttpClient,
  source: ResourceRef & {type: string},
  count: number,
  filter: HeaderFilter,
): Promise<number | undefined> {
  const peeked = await peekAll(client, source, count)
  return peeked?.length === count ? selectMessages(peeked, filter).length : undefined
}
