import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import type {Context} from '../../../output/context.js'
import {fetchDepth, fetchFreshDepth, type QueueDepth, type ResourceRef} from '../../state/counts.js'
import type {DeliveryLimitPlan} from './delivery_limit.js'
import {peekAtQuorumQueue} from './peek_all.js'

/** The message counts of a source before a move. */
export interface Backlog extends QueueDepth {
  /** The `clock.now()` time at which counting began. The counts of the destination need not be more recent. */
  since: number
}

/**
 * Counts the source of a move. A quorum queue refreshes its counts only at each tick, so this can take seconds. A move
 * that raises the delivery limit waits for a tick at its end anyway. It skips the wait here if the last count covers
 * the move, or if a peek confirms a single message. A larger peek would mark all its messages as redelivered.
 *
 * @param wanted the number of messages to move; `Infinity` for all
 * @throws ToolError as `fetchDepth` does
 */
export async function countBacklog(
  client: HttpClient,
  context: Context,
  source: ResourceRef & DeliveryLimitPlan,
  wanted: number,
): Promise<Backlog> {
  const since = clock.now()
  if (source.temporaryPolicy) {
    const last = await fetchDepth(client, source)
    if (last.messages_ready >= wanted) return {...last, since}
    const isSingle = last.messages === 1 && last.messages_ready === 1
    if (isSingle && (await peekAtQuorumQueue(client, context, source, 1))?.length === 1) return {...last, since}
  }
  const activity = {kind: 'work', describe: () => `Counting the messages in '${source.name}'`} as const
  return {...(await context.io.withProgress(activity, () => fetchFreshDepth(client, source))), since}
}
