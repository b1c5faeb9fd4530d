import {clock} from '../../../lib/clock.ts'
import {NothingChanged} from '../../../lib/errors.ts'
import {toRiskKey} from '../../../model/risks/risk.ts'
import {resumeRun} from '../../replace/index.ts'
import type {ReplacementItem} from '../../replace/item.ts'
import {sortByKindAndName} from '../kinds/index.ts'
import {itemKeyOf} from '../kinds/kind.ts'
import type {Outcomes} from '../plan/outcomes.ts'
import {type Change, listNeeds, movesMessages, type Plan, type Recovery, withEffects} from '../plan/plan.ts'
import {mayBlock, toReplacementItem} from './replacements.ts'
import type {Execution} from './revalidate.ts'

/** Finishes an interrupted replacement, or throws the ToolError of `resumeRun`. */
export async function applyRecovery(
  execution: Pick<Execution, 'client' | 'io' | 'outcomes' | 'allowsLoss' | 'allowsBlocking'>,
  recovery: Recovery,
): Promise<void> {
  const {client, io, outcomes, allowsLoss} = execution
  const {run, changes, blockedUsers, defaultType} = recovery
  const items = run.objects.map(({item, isReplaced}): ReplacementItem => {
    const change = changes.get(item)
    const live = change?.live ?? change?.kind.normalize(item.from) ?? {}
    const planned = change && toReplacementItem({...change, live})
    const to = planned?.to ?? (isReplaced ? item.to : item.from)
    return {...item, to, allowsLoss: allowsLoss(item), discardsIfUnavailable: planned?.discardsIfUnavailable ?? false}
  })
  const shovels = [...changes.values()].flatMap((change) => change.effects.shovels ?? [])
  const movesNothing =
    !run.objects.some((each) => each.hasTemporaryObject) && ![...changes.values()].some(movesMessages)
  const changedItems = [...changes.keys()]
  await resumeRun(client, io, run, {
    items,
    changedItems,
    blockedUsers,
    mayBlock: (users) => mayBlock(execution, items, users),
    shovels,
    defaultType,
    movesNothing,
    onQuorumQueueFilled: (item) => outcomes.pendingCounts.set(item, {changedAt: clock.now()}),
  })
}

const toKey = ({action, kind, item}: Change) => `${action} ${itemKeyOf(kind, item)}`

/**
 * Checks the plan that `apply` makes after the recoveries of `initial`, and adds the `blockedUsers` of `initial`.
 *
 * @param isReviewed whether `plan` may have only the changes and risks of `initial`, as with `--expect`
 * @throws NothingChanged, which is reported as a partial change (3), if `plan` has unreviewed changes or risks, or
 *   finds another interrupted replacement
 */
export function continuePlan(plan: Plan, initial: Plan, {isReviewed}: {isReviewed: boolean}): Plan {
  const initialChanges = new Map(initial.changes.map((change) => [toKey(change), change]))
  const isExpected = (change: Change) => {
    const expected = initialChanges.get(toKey(change))
    return expected && listNeeds(change).every((flag) => listNeeds(expected).includes(flag))
  }
  const initialRisks = new Set(initial.risks.map(toRiskKey))
  const isSubset = plan.changes.every(isExpected) && plan.risks.every((risk) => initialRisks.has(toRiskKey(risk)))
  if (plan.recoveries.length > 0 || (isReviewed && !isSubset))
    throw new NothingChanged('the plan has changed with the recovery of an interrupted run. Review it again.')
  // The statistics do not yet show the clients that the recovery has just unblocked.
  const changes = plan.changes.map((change) => {
    const users = initialChanges.get(toKey(change))?.effects.blockedUsers
    const blockedUsers = users && [...new Set([...users, ...(change.effects.blockedUsers ?? [])])]
    return blockedUsers ? withEffects(change, {blockedUsers}) : change
  })
  return {...plan, changes}
}

/** Merges the initial plan into `plan` for the final report, and marks the changes that `plan` lacks as done. */
export function withRecoveries(plan: Plan, {changes, recoveries, unchanged}: Plan, outcomes: Outcomes): Plan {
  const laterKeys = new Set(plan.changes.map(({kind, item}) => itemKeyOf(kind, item)))
  const recovered = changes.filter(({kind, item}) => !laterKeys.has(itemKeyOf(kind, item)))
  for (const change of recovered) outcomes.complete(change)
  return {...plan, changes: sortByKindAndName([...plan.changes, ...recovered]), recoveries, unchanged}
}
