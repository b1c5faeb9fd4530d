import * as limits from '../../../client/api/limits.js'
import * as overview from '../../../client/api/overview.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import {groupValues} from '../../../lib/collections.js'
import {HttpError, ignoreStatus, ToolError} from '../../../lib/errors.js'
import {consumeConcurrently} from '../../../lib/parallel.js'
import type {Queue} from '../../../model/queue.js'
import type {ResourceRef} from '../../state/counts.js'
import {newQuorumQueueDelayMs} from '../../state/counts.js'
import {type PendingRequest, probeTimeout, removeOrphanedQueue} from '../../state/orphaned_queue.js'
import {LeaseLostError} from '../errors.js'
import {type ReplacementItem, temporaryObjectName} from '../item.js'
import {minGroupSize} from '../requirements.js'
import type {ReplacementRun} from '../run.js'
import type {ShovelScheduler} from './shovel_scheduler.js'

/**
 * The in-memory state of one queue's replacement. It is not stored: a command that resumes the replacement derives it from
 * the queues on the broker.
 */
export interface QueueReplacement {
  readonly item: ReplacementItem
  /** The queue that holds the messages and bindings during the replacement. */
  readonly tempQueue: ResourceRef
  /**
   * The queue named `item.name` in the latest listing: the old queue, or the new one once it is declared. `undefined` if
   * neither exists.
   */
  queue?: Queue | undefined
  hasTempQueue?: boolean
  /**
   * Whether to use a temporary queue even for an empty classic queue without bindings, which normally needs none. It is
   * set for the retry after a `TemporaryQueueNeededError`.
   */
  needsTempQueue?: boolean
  /** Whether the temporary queue may hold messages that must be moved back, from this attempt or from an interrupted one. */
  hasBacklog?: boolean
  /** Whether the old queue has been deleted, even if a rollback has declared it again. */
  wasDeleted?: boolean
  /**
   * Whether both the queue and its temporary queue were found missing, although the journal records no deletion of the
   * queue. One of them has then expired, or another client has deleted it.
   */
  wasDeletedByOthers?: boolean
  /**
   * The `clock.now()` time from which the most recently declared queue (temporary or new) may get messages and
   * bindings. A quorum queue may lose everything if the broker is killed in the queue's first second.
   */
  durableAt: number
  /**
   * The `clock.now()` time since which no messages have been moved from the old queue to its temporary queue. A message
   * count of the old queue is reliable only if it was refreshed after this time.
   */
  movedAt: number
}

/** Returns the initial state of a queue's replacement, before anything has been read from the broker. */
export const toReplacement = (item: ReplacementItem): QueueReplacement => ({
  item,
  tempQueue: {vhost: item.vhost, name: temporaryObjectName(item)},
  durableAt: 0,
  movedAt: 0,
})

/** The state that is shared by every `QueueGroup` (a batch of queues replaced together) of one `ReplacementRun`. */
export interface GroupContext {
  run: ReplacementRun
  shovels: ShovelScheduler
  /**
   * Aborted on a termination signal. Untouched queues are then skipped, and message moves stop waiting for an unresponsive
   * broker.
   */
  signal: AbortSignal | undefined
  /**
   * Called after messages were moved from a temporary queue back to a quorum queue, so that the caller can wait for its
   * message count, which lags by seconds.
   */
  onQuorumQueueFilled?: ((item: ReplacementItem) => void) | undefined
}

type Step = (replacement: QueueReplacement) => Promise<unknown>

/**
 * A batch of queues that are replaced together. All finish one phase, such as draining, before the next begins, so that they
 * share queue listings, journal writes and waits. If one queue fails, later phases skip it and the others go on.
 */
export class QueueGroup {
  /** The queue replacements that have failed, each with its error. Later phases skip them. */
  readonly failures = new Map<QueueReplacement, ToolError>()
  readonly client: HttpClient
  readonly vhost: string
  /** Called each time a step that was passed to `forEach` succeeds for one queue. */
  onStepDone: (replacement: QueueReplacement) => void = () => {}
  readonly #replacements: readonly QueueReplacement[]

  constructor(
    readonly context: GroupContext,
    replacements: readonly QueueReplacement[],
  ) {
    this.#replacements = replacements
    this.client = context.run.client
    this.vhost = context.run.journal.vhost
  }

  /** The queue replacements of this group that have not failed so far. */
  get members(): QueueReplacement[] {
    return this.#replacements.filter((replacement) => !this.failures.has(replacement))
  }

  /**
   * Runs one phase of the replacement, such as draining the old queues. If `phase` itself throws a ToolError, the
   * replacement of every queue in the group fails.
   *
   * @throws LeaseLostError (3) if another rmqctl command has taken over
   */
  async runPhase(phase: (group: QueueGroup) => Promise<unknown>): Promise<void> {
    if (this.members.length === 0) return
    await phase(this).catch((error) => this.#fail(this.members, error))
  }

  /**
   * Runs a step for each of the given queues that has not failed, with limited concurrency. If the step throws a
   * ToolError other than `LeaseLostError`, the error is recorded for that queue in `failures`.
   *
   * @throws LeaseLostError (3) if another rmqctl command has taken over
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
   * Like `forEach`, for a step that declares or deletes a queue. Each request is saved in the replacement's journal
   * before the step, and removed once it has succeeded. After a crash, a later command can thus find the queues that
   * may be half declared or half deleted.
   */
  async forEachJournaled(
    replacements: readonly QueueReplacement[],
    toRequest: (replacement: QueueReplacement) => PendingRequest,
    step: Step,
  ): Promise<void> {
    const members = replacements.filter((replacement) => !this.failures.has(replacement))
    if (members.length === 0) return
    for (const member of members) member.item.pending = toRequest(member)
    await this.context.run.saveJournal()
    await this.forEach(members, async (member) => {
      await step(member)
      delete member.item.pending
    })
    await this.context.run.saveJournal()
  }

  #fail(replacements: readonly QueueReplacement[], error: unknown): void {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    for (const replacement of replacements) this.failures.set(replacement, error)
  }
}

/**
 * Declares a queue being replaced, or its temporary queue. Call it within `forEachJournaled`, so that a half-declared queue
 * is found after a crash. Move or bind nothing to the queue before `member.durableAt`, as a new quorum queue may lose
 * messages until then.
 */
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
 * The most queues that are replaced together in a `QueueGroup`. They share waits, such as for refreshed message counts, so
 * larger groups are faster, but need more temporary queues at a time.
 */
const maxGroupSize = 100

/**
 * Splits queues into groups of at most `size` that are replaced together. Unavailable queues that will be deleted with
 * their messages (`discardsIfUnavailable`) are grouped separately. They are deleted in an early phase, so in a mixed
 * group they would be missing until the messages of all other queues had been moved.
 */
export function splitIntoGroups(items: readonly ReplacementItem[], size = maxGroupSize): ReplacementItem[][] {
  return groupValues(items, (item) => item.discardsIfUnavailable === true).flatMap((similarItems) =>
    Array.from({length: Math.ceil(similarItems.length / size)}, (_, index) =>
      similarItems.slice(index * size, (index + 1) * size),
    ),
  )
}

/**
 * Returns how many temporary queues may exist at a time: half of what `max-queues` has to spare, so that applications can
 * still declare queues, but at least `minGroupSize` and at most `maxGroupSize`.
 */
export async function fetchGroupSize(client: HttpClient, vhost: string): Promise<number> {
  const vhostLimits = await limits.listForVhosts(client, [vhost]).catch(ignoreStatus(401, 403))
  if (!vhostLimits) return minGroupSize
  const limit = Number(vhostLimits[0]?.limits['max-queues'] ?? -1)
  if (limit < 0) return maxGroupSize
  const spareCount = limit - (await queues.list(client, vhost, ['name'])).length
  return Math.max(minGroupSize, Math.min(maxGroupSize, Math.floor(spareCount / 2)))
}
