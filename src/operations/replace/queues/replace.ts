import {isPartialFailure, ToolError} from '../../../lib/errors.ts'
import {
  createIncompleteError,
  type IncompleteReplacementError,
  LeftoverMessagesError,
  QueueVanishedError,
} from '../errors.ts'
import type {ReplacementItem} from '../item.ts'
import {minGroupSize} from '../requirements.ts'
import type {ReplacementRun} from '../run.ts'
import {assertAsPlanned, hasOldQueue, isReplaced} from './definition.ts'
import {CancelledError, confirmQuorumQueuesEmpty, discardUnavailableQueues, drainOldQueues} from './drain.ts'
import {
  fetchGroupSize,
  type GroupContext,
  QueueGroup,
  type QueueReplacement,
  splitIntoGroups,
  toReplacement,
} from './group.ts'
import {inspectQueues} from './inspect.ts'
import {assertPublishersBlocked, confirmPublishersStopped} from './publishers.ts'
import {restoreQueues} from './restore.ts'
import {rollBackQueues} from './rollback.ts'
import {ShovelScheduler} from './shovel_scheduler.ts'
import {swapQueues, TemporaryQueueNeededError} from './swap.ts'
import {clearTemporaryPolicies} from './temporary_policy.ts'
import {createTemporaryQueues, deleteTemporaryQueues} from './temporary_queue.ts'

export interface ProgressOptions extends Pick<GroupContext, 'checkQueue' | 'blockUsers' | 'onQuorumQueueFilled'> {
  /** Once aborted, no further queue or exchange is replaced. Those already in progress are finished. */
  signal?: AbortSignal | undefined
  /** Called while a queue is replaced, with the estimated share of its work that is done, from 0 to 1. */
  onItemProgress?: ((item: ReplacementItem, share: number) => void) | undefined
  /** Called just before an exchange is deleted for its replacement. It can throw to keep the old exchange. */
  checkExchange?: ((item: ReplacementItem) => Promise<void>) | undefined
  /** Called after each queue or exchange, with the error if its replacement failed. */
  onItemDone?: ((item: ReplacementItem, error?: ToolError) => void) | undefined
}

const assertOldQueuesAsPlanned = (group: QueueGroup) =>
  group.forEach(group.members.filter(hasOldQueue), async ({item, queue}) => {
    if (queue) await assertAsPlanned(group.client, item, queue)
    await group.context.checkQueue?.(item)
  })

/** The phases of a queue replacement in order, each with the progress (0 to 1) to display once a queue has passed it. */
const phases = [
  [inspectQueues, 0],
  [assertOldQueuesAsPlanned, 0],
  [assertPublishersBlocked, 0],
  [discardUnavailableQueues, 0],
  [createTemporaryQueues, 0.1],
  [drainOldQueues, 0.4],
  [confirmPublishersStopped, 0.4],
  [confirmQuorumQueuesEmpty, 0.4],
  [swapQueues, 0.6],
  [restoreQueues, 0.9],
  [deleteTemporaryQueues, 1],
] as const

/**
 * Replaces queues and preserves their messages and bindings. Every phase is idempotent, so another call resumes after
 * an interruption.
 *
 * A queue that fails before it has its new definition is rolled back, and `onItemDone` gets its error, with exit code 3
 * if its messages were deleted. A new queue that does not accept all messages stays, and gets LeftoverMessagesError
 * (3).
 *
 * @throws IncompleteReplacementError (3) if a rollback fails too
 * @throws LeaseLostError (3) if another command has taken over
 */
export async function replaceQueues(run: ReplacementRun, options: ProgressOptions): Promise<void> {
  const items = run.journal.items.filter(({kind}) => kind === 'queue')
  if (items.length === 0) return
  const {signal, checkQueue, blockUsers, onQuorumQueueFilled} = options
  const context = {run, shovels: new ShovelScheduler(), signal, checkQueue, blockUsers, onQuorumQueueFilled}
  const groupSize = items.length > minGroupSize ? await fetchGroupSize(run.client, run.journal.vhost) : minGroupSize
  for (const groupItems of splitIntoGroups(items, groupSize)) {
    let replacements = groupItems.map(toReplacement)
    while (replacements.length > 0 && !signal?.aborted)
      replacements = await replaceGroup(context, replacements, options)
  }
  await clearTemporaryPolicies(run)
}

/** Returns the queues to retry, which need a temporary queue after all. */
async function replaceGroup(
  context: GroupContext,
  replacements: readonly QueueReplacement[],
  {onItemProgress = () => {}, onItemDone = () => {}}: ProgressOptions,
): Promise<QueueReplacement[]> {
  const group = new QueueGroup(context, replacements)
  for (const [phase, share] of phases) {
    group.onStepDone = ({item}) => onItemProgress(item, share)
    await group.runPhase(phase)
    for (const member of group.members) group.onStepDone(member)
  }
  for (const {item, wasDeletedByOthers} of group.members)
    onItemDone(item, wasDeletedByOthers ? new QueueVanishedError(item.name) : undefined)
  const retries: QueueReplacement[] = []
  const failures = new Map<QueueReplacement, ToolError>()
  for (const [replacement, error] of group.failures) {
    if (error instanceof TemporaryQueueNeededError) retries.push({...replacement, needsTempQueue: true})
    else if (error instanceof LeftoverMessagesError) onItemDone(replacement.item, error)
    else failures.set(replacement, error)
  }
  await rollBackAndReport(context, failures, onItemDone)
  return retries
}

/** A queue that already has its new definition keeps it, gets its messages back, and is reported as a success. */
async function rollBackAndReport(
  context: GroupContext,
  failures: QueueGroup['failures'],
  onItemDone: (item: ReplacementItem, error?: ToolError) => void,
): Promise<void> {
  const rollbackFailures = await rollBackQueues(context, [...failures.keys()])
  let incompleteError: IncompleteReplacementError | undefined
  for (const [replacement, error] of failures) {
    const {item} = replacement
    if (rollbackFailures.has(replacement)) {
      const itemError = createIncompleteError(item, error)
      incompleteError ??= itemError
      onItemDone(item, itemError)
    } else if (isReplaced(replacement)) onItemDone(item)
    else if (!(error instanceof CancelledError)) onItemDone(item, withLossNote(replacement, error))
  }
  if (incompleteError) throw incompleteError
}

/** A stream or an unavailable queue is deleted with its messages. */
function withLossNote({item, wasDeleted}: QueueReplacement, error: ToolError): ToolError {
  const isLossy = item.from.arguments['x-queue-type'] === 'stream' || item.bindings !== undefined
  if (!isLossy || !wasDeleted || isPartialFailure(error)) return error
  return new ToolError(`${error.message} '${item.name}' was restored, but is empty.`, 'partial', {cause: error})
}
