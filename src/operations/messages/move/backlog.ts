import {nodeSupports} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {DryRunEnd} from '../../../client/http/guards.js'
import {clock} from '../../../lib/clock.js'
import {ignoreError} from '../../../lib/errors.js'
import type {NamedPolicy} from '../../../model/policy.js'
import type {Context} from '../../../output/context.js'
import {fetchDepth, fetchFreshDepth, isSameDepth, type QueueDepth, type ResourceRef} from '../../state/counts.js'
import {describeDelayed} from '../../state/delayed_messages.js'
import {readAlone} from './claim.js'
import {type CountingPeek, type Sample, Sampler} from './sample.js'
import {type MoveSource, mayHaveConsumers} from './source.js'

/** What is known of the messages in a source before a move. */
export interface Backlog extends QueueDepth {
  /** The `clock.now()` time at which counting began. Any later count of the destination is fresh enough. */
  since: number
  /** Whether the counts are those of the last tick, so that a client may have taken messages since. */
  isStale?: boolean
  /** Set if a peek has made the count. The queue keeps reporting these counts instead until its next tick. */
  reported?: QueueDepth
  /** Says, as sentences, that some of the wanted messages are delayed, and so cannot be moved. */
  delayed?: string | undefined
  /** Whether a peek has found fewer messages than are wanted, and so may have missed some that were delayed since the last tick. */
  mayMissDelayed?: boolean
  /** Peeks at the first of the wanted messages, unless an earlier call has. */
  fetchSample: () => Promise<Sample>
  sampler: Sampler
}

/** A peek must go through all redelivered messages to keep their order, which in a longer queue could outlast the tick. */
const maxPeekedCount = 10_000

/** A peek counts neither unacknowledged nor delayed messages. */
const suitsPeek = ({messages, messages_ready: ready}: QueueDepth, {definition}: NamedPolicy): boolean =>
  messages === ready && messages <= maxPeekedCount && !('delayed-retry-type' in definition)

/**
 * Counts the messages in the source of a move.
 *
 * A quorum queue reports its counts only at each tick. A move that raises the delivery limit waits for one at its end, so
 * it need not wait here if the queue reports at least `wanted` ready messages, or if a peek can count them.
 *
 * @param wanted the number of messages to move; `Infinity` for all
 * @param choosePeek returns `undefined` if the count is not worth a peek
 * @throws ToolError as `fetchDepth` does
 */
export async function countBacklog(
  client: HttpClient,
  context: Context,
  source: MoveSource,
  wanted: number,
  choosePeek: () => Promise<CountingPeek | undefined>,
): Promise<Backlog> {
  const since = clock.now()
  const sampler = new Sampler(client, context, source, wanted)
  const toBacklog = (depth: QueueDepth): Backlog => ({
    ...depth,
    since,
    sampler,
    fetchSample: () => sampler.fetch(Math.min(depth.messages_ready, wanted)),
  })
  if (source.temporaryPolicy) {
    const last = await fetchDepth(client, source)
    if (last.messages_ready >= wanted) return {...toBacklog(last), isStale: true}
    const isSingle = last.messages === 1 && last.messages_ready === 1
    if (isSingle && (await sampler.fetch(1)).messages[0]?.message_count === 0)
      return {...toBacklog(last), mayMissDelayed: true}
    const peek = suitsPeek(last, source.temporaryPolicy) ? await choosePeek() : undefined
    const count = peek && (await sampler.countReady(peek))
    if (count)
      return {
        ...toBacklog({...last, messages: count, messages_ready: count}),
        reported: last,
        mayMissDelayed: count < wanted,
      }
  }
  const activity = {kind: 'work', describe: () => `Counting the messages in '${source.name}'`} as const
  const depth = await context.io.withProgress(activity, () => countUndisturbed(client, context, source, wanted))
  const delayed = depth.messages_ready < wanted ? await describeRemainder(client, source, depth) : undefined
  return {...toBacklog(depth), delayed}
}

async function describeRemainder(client: HttpClient, source: ResourceRef, depth: QueueDepth) {
  const reason = await describeDelayed(client, source, depth)
  return reason && `${reason}, and will remain in '${source.name}'. Run the command again after the delay.`
}

/** Returns `Backlog.delayed` after a move. One that was counted by a peek has waited for a tick by then. */
export async function findDelayedRemainder(client: HttpClient, source: ResourceRef, backlog: Backlog) {
  if (!backlog.mayMissDelayed || !(await nodeSupports(client, 'quorumRedeliverySettings'))) return backlog.delayed
  return describeRemainder(client, source, await fetchDepth(client, source))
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
