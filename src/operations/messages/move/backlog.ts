import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import type {Context} from '../../../output/context.js'
import {fetchDepth, fetchFreshDepth, type QueueDepth, type ResourceRef} from '../../state/counts.js'
import {warnOfDelayed} from '../../state/delayed_messages.js'
import type {DeliveryLimitPlan} from './delivery_limit.js'
import {peekAtQuorumQueue} from './peek_all.js'

/** The message counts of a source before a move. */
export interface Backlog extends QueueDepth {
  /** The `clock.now()` time at which counting began. Any later count of the destination is fresh enough. */
  since: number
  /** Whether the counts are those of the last tick, so that a client may have taken messages since. */
  isStale?: boolean
}

/**
 * Counts the messages in the source of a move, and warns of delayed ones that the move will leave behind.
 *
 * For a quorum queue, it normally waits for a tick. A move that raises the delivery limit waits for one at its end, so
 * it skips this wait if the queue reports at least `wanted` ready messages, or reports one and a peek finds one. A peek
 * marks messages as redelivered, so it is not used for more.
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
    if (last.messages_ready >= wanted) return {...last, since, isStale: true}
    const isSingle = last.messages === 1 && last.messages_ready === 1
    if (isSingle && (await hasOneMessage(client, context, source))) return {...last, since}
  }
  const activity = {kind: 'work', describe: () => `Counting the messages in '${source.name}'`} as const
  const depth = await context.io.withProgress(activity, () => fetchFreshDepth(client, source))
  await warnOfDelayed(client, source, depth, wanted)
  return {...depth, since}
}

const maxPeekDurationMs = 60_000

async function hasOneMessage(client: HttpClient, context: Context, source: ResourceRef & DeliveryLimitPlan) {
  // A peek deletes the policy that it sets. Its own client keeps these writes out of the changes of the command.
  const peekClient = client.withTimeout(Math.min(client.remainingMs, maxPeekDurationMs) / 1000)
  return (await peekAtQuorumQueue(peekClient, context, source, 1))?.length === 1
}
