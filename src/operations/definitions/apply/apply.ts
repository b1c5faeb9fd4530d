import {AlreadyApplied} from '../../../client/http/guards.ts'
import {clock} from '../../../lib/clock.ts'
import {ignoreError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {binding, kinds, permission, policy, queue, topicPermission, user, vhost, vhostLimits} from '../kinds/index.ts'
import {itemKeyOf, type Kind} from '../kinds/kind.ts'
import {mergeRaisedLimits} from '../kinds/vhost_limits.ts'
import {type Change, isPolicyKind} from '../plan/plan.ts'
import {selectNewRoutes} from '../plan/risks.ts'
import {orderPolicyChanges} from './policy_order.ts'
import {ChangeWithheld, checkObjects, checkRisks, type Execution, guardChanges, revalidate} from './revalidate.ts'
import {applyStage, isDefaultTypeSwitch} from './stage.ts'

/**
 * Applies a plan in stages, and records each ToolError as an outcome. After a failure, later stages are skipped, but
 * other changes of the same stage may still be applied.
 */
export async function applyChanges(execution: Execution): Promise<void> {
  const {changes, outcomes, signal} = execution
  for (const stage of buildStages(execution)) {
    await stage()
    if (changes.some(outcomes.hasFailed) || signal.aborted) break
  }
}

type Stage = () => Promise<void>

/**
 * Splits a plan into sequential stages: creations and updates by object type in dependency order, then deletions in
 * reverse order, and last any change to the user that rmqctl is logged in as. Old policies are deleted as soon as the
 * new ones exist. Virtual host limits are raised or removed early, and new dead-letter and alternate routes are created
 * before the policies. Access that topic permissions restrict is granted after them, and revoked before them.
 */
function buildStages(execution: Execution): Stage[] {
  const {changes, username} = execution
  const isCurrentUser = ({kind, item}: Change) => kind === user && item.name === username
  // A limit that could block new queues is removed before they are created.
  const isLimitRemoval = ({kind, action}: Change) => kind === vhostLimits && action === 'delete'
  const defaultTypeChanges = changes.filter((change) => isDefaultTypeSwitch(change, changes))
  const toGrantKey = ({item}: Change) => itemKeyOf(permission, item)
  // rmqctl needs its own permissions to declare and delete exchanges.
  const topicChanges = changes.filter(({kind, item}) => kind === topicPermission && item.user !== username)
  const restrictedKeys = new Set(topicChanges.map(toGrantKey))
  const isRestricted = (change: Change) => change.kind === permission && restrictedKeys.has(toGrantKey(change))
  const selectChanges = (kind: Kind, isDeletion: boolean) => [
    ...changes.filter(
      (change) =>
        change.kind === kind &&
        (change.action === 'delete') === isDeletion &&
        !isCurrentUser(change) &&
        !isLimitRemoval(change) &&
        !isRestricted(change) &&
        !defaultTypeChanges.includes(change),
    ),
    ...(kind === queue && !isDeletion ? defaultTypeChanges : []),
  ]
  const newVhosts = new Set(
    selectChanges(vhost, false).flatMap(({action, item}) => (action === 'create' ? [item.name] : [])),
  )
  // `default_users` grants permissions in a new virtual host. That is not a concurrent change, and the file overrides
  // them.
  const isGrantInNewVhost = ({kind, item}: Change) => kind === permission && newVhosts.has(item.vhost)
  const createStage = (stageChanges: readonly Change[]): Stage => {
    const changesToRevalidate = stageChanges.filter((change) => !isGrantInNewVhost(change))
    return () => applyStage(execution, stageChanges, clock.now(), changesToRevalidate)
  }
  const createRestrictedStage = (isDeletion: boolean) =>
    createStage(changes.filter((change) => isRestricted(change) && (change.action === 'delete') === isDeletion))
  const routes = selectNewRoutes(changes)
  const routeStages = [queue, binding].map((kind) => createStage(routes.filter((change) => change.kind === kind)))
  const [vhostStage, ...otherStages] = kinds.flatMap((kind) => [
    ...(kind === policy ? [createRestrictedStage(false), ...routeStages] : []),
    isPolicyKind(kind)
      ? () => applyPolicyChanges(execution, [...selectChanges(kind, false), ...selectChanges(kind, true)])
      : createStage(selectChanges(kind, false)),
  ])
  return [
    vhostStage as Stage,
    createStage(changes.filter(isLimitRemoval)),
    () => raiseLimits(execution, selectChanges(vhostLimits, false)),
    ...otherStages,
    createRestrictedStage(true),
    ...kinds
      .filter((kind) => !isPolicyKind(kind))
      .toReversed()
      .map((kind) => createStage(selectChanges(kind, true))),
    createStage(changes.filter(isCurrentUser)),
  ]
}

/** Applies only the increases of virtual host limits, so that the plan's new queues fit. Decreases come later. */
async function raiseLimits(execution: Execution, changes: readonly Change[]): Promise<void> {
  const {outcomes} = execution
  const increases = new Map<Change, JsonObject>()
  for (const change of changes) {
    const limits = change.live && mergeRaisedLimits(change.item, change.live)
    if (limits) increases.set(change, limits)
  }
  const objects = [...increases.keys()]
  const getClient = guardChanges(execution, {objects, risks: [], checkedAt: clock.now()})
  await revalidate(execution, objects, checkObjects)
  for (const [change, limits] of increases) {
    if (execution.signal.aborted) return
    if (!outcomes.isPending(change)) continue
    await vhostLimits
      .create(getClient(change), limits)
      .catch(ignoreError(AlreadyApplied))
      .catch(ignoreError(ChangeWithheld))
      .catch((error) => outcomes.failWith(change, error))
    outcomes.interimItems.set(change, limits)
  }
}

/** Stops at the first failed step, so that every queue has either its old or its new policy. */
async function applyPolicyChanges(execution: Execution, changes: Change[]): Promise<void> {
  const {outcomes} = execution
  const checkedAt = clock.now()
  await revalidate(execution, changes, checkRisks)
  const {steps, temporaryPolicies} = orderPolicyChanges(changes.filter(outcomes.isPending))
  for (const step of steps) {
    await applyStage(execution, step, checkedAt)
    if (!step.every(outcomes.isDone)) break
  }
  for (const {change, creation, removal} of temporaryPolicies) {
    const {error} = outcomes.get(creation)
    if (error !== undefined) outcomes.fail(change, error)
    if (outcomes.isDone(creation) && !outcomes.isDone(removal) && outcomes.isDone(change))
      outcomes.fail(change, `its previous version still exists as ${creation.item.name}`)
  }
}
