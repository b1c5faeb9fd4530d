import type {HttpClient} from '../../../client/http/client.js'
import {NothingChanged} from '../../../lib/errors.js'
import {resumeRun} from '../../recreate/index.js'
import type {ReplacementItem} from '../../recreate/item.js'
import {byKindAndName} from '../kinds/index.js'
import {keyOf} from '../kinds/kind.js'
import type {Change, Plan, Recovery} from '../plan/plan.js'
import {type ReplacementOptions, toReplacementItem} from './replacements.js'

/**
 * Ends an interrupted run as its plan says.
 *
 * @throws ToolError as `resumeRun` does
 */
export async function applyRecovery(
  client: HttpClient,
  recovery: Recovery,
  {io, allowsLoss}: Omit<ReplacementOptions, 'signal'>,
): Promise<void> {
  const {run, changes, blockedUsers, defaultType} = recovery
  const items = run.objects.map(({item, isReplaced}): ReplacementItem => {
    const change = changes.get(item)
    const live = change?.live ?? change?.kind.normalize(item.from) ?? {}
    const planned = change && toReplacementItem({...change, live})
    const to = planned?.to ?? (isReplaced ? item.to : item.from)
    return {...item, to, allowsLoss, discardsIfUnavailable: planned?.discardsIfUnavailable ?? false}
  })
  const shovels = [...changes.values()].flatMap((change) => change.shovels ?? [])
  await resumeRun(client, io, run, {items, changedItems: [...changes.keys()], blockedUsers, shovels, defaultType})
  recovery.result = 'done'
}

const toKey = ({action, kind, item}: Change) => `${action} ${keyOf(kind, item)}`

/**
 * Prepares the plan that was made after the recoveries of `initial`.
 *
 * @param isReviewed whether it may have only the changes and losses of `initial`, as with `--expect`
 * @throws NothingChanged, which is reported as a partial change (3), if it has others or another recovery
 */
export function continuePlan(plan: Plan, initial: Plan, {isReviewed}: {isReviewed: boolean}): void {
  const initialChanges = new Map(initial.changes.map((change) => [toKey(change), change]))
  const isExpected = (change: Change) => {
    const expected = initialChanges.get(toKey(change))
    return expected && change.needs.every((flag) => expected.needs.includes(flag))
  }
  const isSubset =
    plan.changes.every(isExpected) &&
    plan.losses.every(({vhost, name}) => initial.losses.some((loss) => loss.vhost === vhost && loss.name === name))
  if (plan.recoveries.length > 0 || (isReviewed && !isSubset))
    throw new NothingChanged('the plan has changed with the recovery of an interrupted run. Review it again.')
  // The statistics do not show the clients yet that the recovery has just unblocked.
  for (const change of plan.changes) {
    const users = initialChanges.get(toKey(change))?.blockedUsers
    if (users) change.blockedUsers = [...new Set([...users, ...(change.blockedUsers ?? [])])]
  }
}

/** Adds the recoveries of `initial`, and the changes that they have made, to the results of the plan that followed. */
export function addRecoveredChanges(plan: Plan, initial: Plan): void {
  const laterKeys = new Set(plan.changes.map(({kind, item}) => keyOf(kind, item)))
  for (const change of initial.changes)
    if (!laterKeys.has(keyOf(change.kind, change.item))) plan.changes.push({...change, result: 'done'})
  plan.changes.sort(byKindAndName)
  plan.recoveries = initial.recoveries
  plan.unchanged = initial.unchanged
}
