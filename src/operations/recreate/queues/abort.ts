import {ToolError} from '../../../lib/errors.js'
import type {ReplacementItem} from '../item.js'
import type {ReplacementRun} from '../run.js'
import {isReplaced, matchesDefinition} from './definition.js'
import {type QueueReplacement, toReplacement} from './group.js'
import {splitIntoGroups} from './grouping.js'
import {rollBackQueues} from './roll_back.js'
import {ShovelScheduler} from './shovel_scheduler.js'
import {clearTemporaryPolicies} from './temporary_policy.js'

/** `changed` if another client has deleted the queue or its temporary queue, or declared a different one. */
export type AbortOutcome = 'rolled back' | 'replaced' | 'changed'

/**
 * Rolls back the queues of an interrupted run; see `rollBackQueues`.
 *
 * @param onItemDone gets an error if a queue is unavailable or does not accept the messages
 * @throws LeaseLostError (3) if another run has taken over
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
