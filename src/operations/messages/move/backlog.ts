import type {HttpClient} from '../../../client/http/client.ts'
import {DryRunEnd} from '../../../client/http/guards.ts'
import {clock} from '../../../lib/clock.ts'
import {ignoreError} from '../../../lib/errors.ts'
import {pluralize} from '../../../lib/text.ts'
import type {Context} from '../../../output/context.ts'
import {countHeld, fetchDepth, fetchFreshDepth, isSameDepth, type QueueDepth} from '../../state/counts.ts'
import {countWithheld, describeDelayed} from '../../state/delayed_messages.ts'
import {readAlone} from './claim.ts'
import {type Sample, Sampler} from './sample.ts'
import {type MoveSource, mayHaveConsumers} from './source.ts'

/** What is known of the messages in a source before a move. */
export interface Backlog extends QueueDepth {
  /** The `clock.now()` time at which counting began. Any later count of the destination is fresh enough. */
  since: number
  /** Set if a peek has made the count. The queue keeps reporting these counts instead until its next tick. */
  reported?: QueueDepth
  /** Says, as sentences, that some of the wanted messages are delayed, and so cannot be moved. */
  delayed?: string | undefined
  /** Peeks at the first of the wanted messages, unless an earlier call has. */
  fetchSample: () => Promise<Sample>
  sampler: Sampler
}

/** A peek may go through all redelivered messages to keep their order, which in a longer queue could outlast the tick. */
const maxPeekedCount = 10_000

/**
 * Counts the messages in the source of a move. A quorum queue reports its counts only at each tick, so a peek at its head
 * counts it if possible. A move of only some messages needs that peek anyway, to keep the order of the others.
 *
 * @param wanted the number of messages to move; `Infinity` for all
 * @throws ToolError as `fetchDepth` and `Sampler.countReady` do
 */
export async function countBacklog(
  client: HttpClient,
  context: Context,
  source: MoveSource,
  wanted: number,
): Promise<Backlog> {
  const since = clock.now()
  const sampler = new Sampler(client, context, source, wanted)
  const toBacklog = (depth: QueueDepth): Backlog => ({
    ...depth,
    since,
    sampler,
    fetchSample: () => sampler.fetch(Math.min(depth.messages_ready, wanted)),
  })
  if (source.type === 'quorum') {
    const reported = await fetchDepth(client, source)
    // Only a tick counts delayed messages.
    const hasDelayed = countWithheld(reported) > 0 || source.hasRetryDelay
    const isPeeked = Number.isFinite(wanted) || (!hasDelayed && reported.messages <= maxPeekedCount)
    const ready = isPeeked ? await sampler.countReady() : undefined
    if (ready !== undefined && (ready >= wanted || !hasDelayed)) {
      const messages = ready + countHeld(reported, ready) + countWithheld(reported)
      // No other message takes the place of a wanted one that the peek has pushed out.
      const movable = sampler.exceededCount > 0 ? Math.min(ready, Math.max(0, wanted - sampler.exceededCount)) : ready
      return {...toBacklog({...reported, messages, messages_ready: movable}), reported}
    }
  }
  const activity = {kind: 'work', describe: () => `Counting the messages in '${source.name}'`} as const
  const depth = await context.io.withProgress(activity, () => countUndisturbed(client, context, source, wanted))
  const reason = depth.messages_ready < wanted ? await describeDelayed(client, source, depth) : undefined
  const delayed = reason && `${reason}, and will remain in '${source.name}'. Run the command again after the delay.`
  return {...toBacklog(depth), delayed}
}

/** Says, as sentences, why a move has missed some of the wanted messages; `undefined` if it has not. */
export function describeMissed({delayed, sampler: {exceededCount, source}}: Backlog): string | undefined {
  const targets = source.deadLetterQueues?.map((name) => `'${name}'`).join(' or ')
  return exceededCount > 0
    ? `${pluralize(exceededCount, 'message')} went to ${targets} at the delivery limit.`
    : delayed
}

/** Fetches the counts of the source of a move, or returns those of `backlog` if the queue has yet to catch up with them. */
export async function fetchSourceDepth(client: HttpClient, source: MoveSource, backlog: Backlog): Promise<QueueDepth> {
  const depth = await fetchDepth(client, source)
  return backlog.reported && isSameDepth(depth, backlog.reported) ? backlog : depth
}

/** Counts again if the peek of another move may have held some of the wanted messages, which would then stay behind. */
async function countUndisturbed(
  client: HttpClient,
  context: Context,
  source: MoveSource,
  wanted: number,
): Promise<QueueDepth> {
  const count = () => fetchFreshDepth(client, source)
  const depth = await count()
  const isHeld = depth.messages_unacknowledged > 0 && depth.messages_ready < wanted
  if (!isHeld || (await mayHaveConsumers(client, source))) return depth
  return (await readAlone(client, context, source, count).catch(ignoreError(DryRunEnd))) ?? depth
}
