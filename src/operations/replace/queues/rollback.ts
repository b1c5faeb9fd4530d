import {ToolError} from '../../../lib/errors.ts'
import {assertRequirements} from '../../preflight.ts'
import {fetchFreshDepth} from '../../state/counts.ts'
import {moveBindings} from '../bindings.ts'
import type {AbortOutcome, ReplacementItem} from '../item.ts'
import type {ReplacementRun} from '../run.ts'
import {finishPendingMoves} from '../shovels.ts'
import {isReplaced, matchesDefinition} from './definition.ts'
import {type GroupContext, QueueGroup, type QueueReplacement, splitIntoGroups, toReplacement} from './group.ts'
import {inspectQueues} from './inspect.ts'
import {moveMemberMessages} from './moves.ts'
import {restoreQueues} from './restore.ts'
import {ShovelScheduler} from './shovel_scheduler.ts'
import {redeclareMissingQueues} from './swap.ts'
import {clearTemporaryPolicies} from './temporary_policy.ts'
import {deleteTemporaryQueues} from './temporary_queue.ts'

type Phase = (group: QueueGroup) => Promise<unknown>

/** A running shovel could move messages into a temporary queue that was found empty and is about to be deleted. */
const finishMoves: Phase = ({client, members}) =>
  finishPendingMoves(
    client,
    members.map(({item}) => item),
  )

/** A queue gets its bindings even if its messages cannot be moved back, so that its clients can work again. */
const restoreService: Phase = (group) => {
  const {client} = group
  const requirements = {purpose: 'move the messages back', plugins: ['rabbitmq_shovel'], publishes: true} as const
  let check: Promise<void> | undefined
  return restoreQueues(group, async (member, guard) => {
    try {
      check ??= assertRequirements(client, requirements)
      await check
      await moveMemberMessages(group, member, 'back', guard)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      await moveBindings(client, {...member.tempQueue, kind: 'queue'}, member.item.name)
      if ((await fetchFreshDepth(client, member.tempQueue)).messages > 0) throw error
    }
  })
}

/**
 * Moves the messages and bindings back from the temporary queues. A missing queue is declared with its old definition,
 * and a new queue stays.
 *
 * @returns the errors of the queues that could not be rolled back; their messages stay where they are
 * @throws LeaseLostError (3) if another command has taken over
 */
export async function rollBackQueues(
  context: GroupContext,
  replacements: readonly QueueReplacement[],
): Promise<QueueGroup['failures']> {
  const group = new QueueGroup(context, replacements)
  for (const phase of [finishMoves, inspectQueues, redeclareMissingQueues, restoreService, deleteTemporaryQueues])
    await group.runPhase(phase)
  return group.failures
}

/**
 * Rolls back the queues of an interrupted replacement.
 *
 * @throws LeaseLostError (3) if another command has taken over
 */
export async function abortQueues(
  run: ReplacementRun,
  signal: AbortSignal | undefined,
  onItemDone: (item: ReplacementItem, outcome: AbortOutcome | ToolError) => void,
): Promise<void> {
  const context = {run, shovels: new ShovelScheduler(), signal}
  let isComplete = true
  for (const items of splitIntoGroups(run.journal.items.filter(({kind}) => kind === 'queue'))) {
    const replacements = items.map(toReplacement)
    const failures = await rollBackQueues(context, replacements)
    for (const each of replacements) onItemDone(each.item, failures.get(each) ?? toOutcome(each))
    isComplete &&= failures.size === 0
  }
  await clearTemporaryPolicies(run).catch((error) => {
    // The errors of the queues are more useful, and the next attempt clears the run's policy.
    if (isComplete || !(error instanceof ToolError)) throw error
  })
}

function toOutcome(replacement: QueueReplacement): AbortOutcome {
  const {item, queue, wasDeletedByOthers} = replacement
  if (queue && matchesDefinition(queue, item.from)) return wasDeletedByOthers ? 'changed' : 'rolled back'
  return isReplaced(replacement) ? 'replaced' : 'changed'
}
