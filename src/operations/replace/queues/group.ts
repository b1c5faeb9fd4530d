import * as limits from '../../../client/api/limits.ts'
import * as overview from '../../../client/api/overview.ts'
import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {groupValues} from '../../../lib/collections.ts'
import {HttpError, ignoreStatus, ToolError} from '../../../lib/errors.ts'
import {concurrency, consumeConcurrently} from '../../../lib/parallel.ts'
import type {Queue} from '../../../model/queue.ts'
import {totalFields} from '../../../model/queue_counts.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {newQuorumQueueDelayMs, quorumRefreshMs} from '../../state/counts.ts'
import {type PendingRequest, probeTimeout, removeOrphanedQueue} from '../../state/orphaned_queue.ts'
import {temporaryObjectName} from '../../temporary.ts'
import {LeaseLostError} from '../errors.ts'
import type {ReplacementItem} from '../item.ts'
import {minGroupSize} from '../requirements.ts'
import type {ReplacementRun} from '../run.ts'
import type {ShovelScheduler} from './shovel_scheduler.ts'

/** The in-memory state of one queue's replacement. A resuming command derives it from the queues on the broker. */
export interface QueueReplacement {
  readonly item: ReplacementItem
  readonly tempQueue: ResourceRef
  /** The old or new queue in the latest listing; `undefined` if neither exists. */
  queue?: Queue | undefined
  hasTempQueue?: boolean
  /** Set for the retry after a `TemporaryQueueNeededError`. */
  needsTempQueue?: boolean
  /** Whether the temporary queue may hold messages that must be moved back, from this attempt or from an interrupted one. */
  hasBacklog?: boolean
  /** Whether the old queue has been deleted, even if a rollback has declared it again. */
  wasDeleted?: boolean
  /** Whether the queue and its temporary queue were both missing, although the journal records no deletion. */
  wasDeletedByOthers?: boolean
  /**
   * The `clock.now()` time from which the last declared queue may get messages and bindings. A quorum queue may lose
   * everything if the broker is killed in the queue's first second.
   */
  durableAt: number
  /** The `clock.now()` time of the last move out of the old queue. Only a count refreshed after it is reliable. */
  movedAt: number
}

/** Returns the initial state of a queue's replacement, before anything has been read from the broker. */
export const toReplacement = (item: ReplacementItem): QueueReplacement => ({
  item,
  tempQueue: {vhost: item.vhost, name: temporaryObjectName(item)},
  durableAt: 0,
  movedAt: 0,
})

/** The state that all groups of one run share. */
export interface GroupContext {
  run: ReplacementRun
  shovels: ShovelScheduler
  /** Once aborted, untouched queues are skipped, and moves stop waiting for an unresponsive broker. */
  signal: AbortSignal | undefined
  /** Called once the clients are blocked, before a queue is drained. It can throw to keep the old queue. */
  checkQueue?: ((item: ReplacementItem) => Promise<void>) | undefined
  /** Blocks further users and adds them to the journal, if that is allowed. */
  blockUsers?: ((users: readonly string[]) => Promise<void>) | undefined
  /** Called after messages were moved back to a quorum queue, so that the caller can wait for its next tick. */
  onQuorumQueueFilled?: ((item: ReplacementItem) => void) | undefined
}

type Step = (replacement: QueueReplacement) => Promise<unknown>

/**
 * A batch of queues that are replaced together. All finish one phase, such as draining, before the next begins, so that they
 * share queue listings, journal writes and waits. If one queue fails, later phases skip it and the others go on.
 */
export class QueueGroup {
  readonly failures = new Map<QueueReplacement, ToolError>()
  readonly client: HttpClient
  readonly vhost: string
  /** Called each time a step that was passed to `forEach` succeeds for one queue. */
  onStepDone: (replacement: QueueReplacement) => void = () => {}
  readonly #replacements: readonly QueueReplacement[]
  #listing: {queues: Promise<Queue[]>; expiresAt: number} | undefined
  readonly context: GroupContext

  constructor(context: GroupContext, replacements: readonly QueueReplacement[]) {
    this.context = context
    this.#replacements = replacements
    this.client = context.run.client
    this.vhost = context.run.journal.vhost
  }

  get members(): QueueReplacement[] {
    return this.#replacements.filter((replacement) => !this.failures.has(replacement))
  }

  /** How many requests each member may have in flight. With more, the lease's renewal would wait for a connection. */
  get memberConcurrency(): number {
    return Math.max(1, Math.floor(concurrency / this.#replacements.length))
  }

  /** Lists the queues with their counts, at most once in each tick of a quorum queue. */
  listCounts = (): Promise<Queue[]> => {
    if (!this.#listing || clock.now() >= this.#listing.expiresAt) {
      const listed = queues.list(this.client, this.vhost, ['vhost', 'name', ...totalFields], {source: 'queue'})
      this.#listing = {queues: listed, expiresAt: clock.now() + quorumRefreshMs}
    }
    return this.#listing.queues
  }

  /**
   * Runs one phase. If `phase` itself throws a ToolError, every member fails.
   *
   * @throws LeaseLostError (3) if another command has taken over
   */
  async runPhase(phase: (group: QueueGroup) => Promise<unknown>): Promise<void> {
    if (this.members.length === 0) return
    await phase(this).catch((error) => this.#fail(this.members, error))
  }

  /**
   * Runs a step for each of the given queues that has not failed, with limited concurrency, and records its ToolErrors.
   *
   * @throws LeaseLostError (3) if another command has taken over
   * @throws ToolError if the broker is unreachable after a failed step, so that the remaining steps need not time out
   */
  async forEach(replacements: readonly QueueReplacement[], step: Step): Promise<void> {
    const members = replacements.filter((replacement) => !this.failures.has(replacement))
    await consumeConcurrently(members, async (replacement) => {
      try {
        await step(replacement)
        this.onStepDone(replacement)
      } catch (error) {
        this.#fail([replacement], error)
        await overview.getClusterName(this.client)
      }
    })
  }

  /**
   * Like `forEach`, for a step that declares or deletes a queue. Each request stays in the journal until it has
   * succeeded, so that a later command finds the queues that may be half declared or half deleted.
   *
   * @param isFinal whether the queues are gone for good, so that their records can stay until the journal is next written
   */
  async forEachJournaled(
    replacements: readonly QueueReplacement[],
    toRequest: (replacement: QueueReplacement) => PendingRequest,
    step: Step,
    {isFinal = false} = {},
  ): Promise<void> {
    const members = replacements.filter((replacement) => !this.failures.has(replacement))
    if (members.length === 0) return
    for (const member of members) member.item.pending = toRequest(member)
    await this.context.run.saveJournal()
    await this.forEach(members, async (member) => {
      await step(member)
      delete member.item.pending
    })
    if (!isFinal) await this.context.run.saveJournal()
  }

  #fail(replacements: readonly QueueReplacement[], error: unknown): void {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    for (const replacement of replacements) this.failures.set(replacement, error)
  }
}

/** Declares a queue, and sets `member.durableAt`. Call it within `forEachJournaled`. */
export async function declareQueue(
  {client, vhost}: QueueGroup,
  member: QueueReplacement,
  name: string,
  {node, ...declaration}: queues.QueueDeclaration,
): Promise<void> {
  const slowAt = clock.now() + probeTimeout * 1000
  try {
    await queues.declare(client, vhost, name, {...declaration, ...(node !== undefined && {node})}).catch((error) => {
      // That node may have stopped, or may not have learned yet that the old queue is deleted.
      if (node === undefined || !HttpError.is(error, 400)) throw error
      return queues.declare(client, vhost, name, declaration)
    })
    if (clock.now() < slowAt) return
    // After a network partition, a retry succeeds although the members of the queue have failed to start (4.2.5).
    await removeOrphanedQueue(client, vhost, {action: 'create', queue: name})
    await queues.declare(client, vhost, name, declaration)
  } finally {
    member.durableAt = clock.now() + newQuorumQueueDelayMs
  }
}

/**
 * Larger groups are faster, because a queue waits to become durable while the later ones are declared. But they need more
 * temporary queues at a time, and take longer to finish after Ctrl-C.
 */
const maxGroupSize = 250

/**
 * Splits queues into groups of similar size. Those with `discardsIfUnavailable` are grouped separately: they are deleted in an early
 * phase, and would be missing until the messages of all other queues had been moved.
 */
export function splitIntoGroups(items: readonly ReplacementItem[], maxSize = maxGroupSize): ReplacementItem[][] {
  return groupValues(items, (item) => item.discardsIfUnavailable === true).flatMap((similarItems) => {
    const count = Math.ceil(similarItems.length / maxSize)
    const startOf = (index: number) => Math.ceil((index * similarItems.length) / count)
    return Array.from({length: count}, (_, index) => similarItems.slice(startOf(index), startOf(index + 1)))
  })
}

/**
 * Returns the group size: about half of what `max-queues` has to spare, so that applications can still declare queues.
 */
export async function fetchGroupSize(client: HttpClient, vhost: string): Promise<number> {
  const vhostLimits = await limits.listForVhosts(client, [vhost]).catch(ignoreStatus(401, 403))
  if (!vhostLimits) return minGroupSize
  const limit = Number(vhostLimits[0]?.limits['max-queues'] ?? -1)
  if (limit < 0) return maxGroupSize
  const spareCount = limit - (await queues.list(client, vhost, ['name'])).length
  return Math.max(minGroupSize, Math.min(maxGroupSize, Math.floor(spareCount / 2)))
}
