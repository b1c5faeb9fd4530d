import * as messages from '../../../client/api/messages/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {DryRunEnd} from '../../../client/http/guards.js'
import {ignoreError} from '../../../lib/errors.js'
import type {ResourceRef} from '../../state/counts.js'

/** The broker holds all messages of a peek in memory, as it does those that a shovel prefetches. */
export const maxPeekedMessages = 1000

/**
 * Returns the messages that are about to be moved, without their payloads: `POST /api/queues/{vhost}/{name}/get`.
 *
 * @returns `undefined` for many or unreadable messages, in a dry run, and for a quorum queue: a peek would reorder its
 *   messages and count toward their delivery limit
 */
export async function peekAll(
  client: HttpClient,
  source: ResourceRef & {type: string},
  count: number,
): Promise<messages.ReceivedMessage[] | undefined> {
  if (source.type !== 'classic' || count === 0 || count > maxPeekedMessages) return undefined
  const peeked = await messages
    .get(client, source, {count, ackMode: 'keep', truncate: 0})
    .catch(ignoreError(messages.UnreadableMessages))
    .catch(ignoreError(DryRunEnd))
  return peeked?.length === count ? peeked : undefined
}
