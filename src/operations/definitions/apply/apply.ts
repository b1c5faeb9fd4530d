import pRetry from 'p-retry'
import type {BindingIdentity} from '../../../client/api/bindings/index.js'
import * as bulk from '../../../client/api/definitions/bulk.js'
import * as permissions from '../../../client/api/permissions/index.js'
import {waitForOtherCreators} from '../../../client/api/permissions/other_creators.js'
import * as queues from '../../../client/api/queues/index.js'
import {maxNamedObjects} from '../../../client/api/queues/single.js'
import {isNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {AlreadyApplied} from '../../../client/http/guards.js'
import {clock} from '../../../lib/clock.js'
import {getOrCompute, groupBy} from '../../../lib/collections.js'
import {ignoreError, isDataError, isTransient, ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {consumeConcurrently} from '../../../lib/parallel.js'
import {fetchNodeChooser} from '../../placement.js'
import {selectBindingsToImport} from '../../state/topic_bindings.js'
import {binding, kinds, permission, policy, queue, user, vhost, vhostLimits} from '../kinds/index.js'
import {fetchItems, type Kind, keyOf, toDefinition} from '../kinds/kind.js'
import {toQueueDefinition} from '../kinds/queues.js'
import {mergeRaisedLimits} from '../kinds/vhost_limits.js'
import {type Change, isPolicyKind, replacesQueue, vhostNameOf} from '../plan/plan.js'
import {selectNewRoutes} from '../plan/risks.js'
import {orderPolicyChanges} from './policy_order.js'
import {applyReplacements} from './replacements.js'
import {ChangeWithheld, checkObjects, checkRisks, type Execution, guardChanges, revalidate} from './revalidate.js'

/**
 * The bounds on the number of objects in one definitions import. A large broker takes seconds even for a small import,
 * and brokers limit the size of a request body.
 */
const minImportSize = 200
const maxImportSize = 5000

/** Imports are sized to take about this long, so that progress is visible and the run can be stopped between them. */
const targetImportDurationMs = 2000

/**
 * Applies the changes of a plan in stages and records their outcomes. If a change fails, the other changes
 * of its stage are still applied, and the later stages are skipped. A ToolError is recorded instead of being thrown.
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
 * Orders the stages: creations and updates in the order of the kinds, then deletions in reverse order, and the current
 * user last. Old policies are deleted as soon as the new ones exist.
 */
function buildStages(execution: Execution): Stage[] {
  const {changes, username} = execution
  const isCurrentUser = ({kind, item}: Change) => kind === user && item.name === username
  // A limit that could block new queues is removed before they are created.
  const isLimitRemoval = ({kind, action}: Change) => kind === vhostLimits && action === 'delete'
  const defaultTypeChanges = changes.filter((change) => isDefaultTypeSwitch(change, changes))
  const selectChanges = (kind: Kind, isDeletion: boolean) => [
    ...changes.filter(
      (change) =>
        change.kind === kind &&
        (change.action === 'delete') === isDeletion &&
        !isCurrentUser(change) &&
        !isLimitRemoval(change) &&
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
  const routes = selectNewRoutes(changes)
  const routeStages = [queue, binding].map((kind) => createStage(routes.filter((change) => change.kind === kind)))
  const [vhostStage, ...otherStages] = kinds.flatMap((kind) => [
    ...(kind === policy ? routeStages : []),
    isPolicyKind(kind)
      ? () => applyPolicyChanges(execution, [...selectChanges(kind, false), ...selectChanges(kind, true)])
      : createStage(selectChanges(kind, false)),
  ])
  return [
    vhostStage as Stage,
    createStage(changes.filter(isLimitRemoval)),
    () => raiseLimits(execution, selectChanges(vhostLimits, false)),
    ...otherStages,
    ...kinds
      .filter((kind) => !isPolicyKind(kind))
      .toReversed()
      .map((kind) => createStage(selectChanges(kind, true))),
    createStage(changes.filter(isCurrentUser)),
  ]
}

/** Whether a change only switches the default queue type of a virtual host in which queues are replaced. */
const isDefaultTypeSwitch = ({kind, action, item, differences}: Change, allChanges: readonly Change[]): boolean =>
  kind === vhost &&
  action === 'update' &&
  differences.every(({path}) => path === 'default_queue_type') &&
  allChanges.some((other) => replacesQueue(other) && other.item.vhost === item.name)

/** Raises limits before creating the queues that would exceed them. Limits are lowered later, in their own stage. */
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
    if (!outcomes.isPending(change)) continue
    await vhostLimits
      .create(getClient(change), limits)
      .catch(ignoreError(AlreadyApplied))
      .catch(ignoreError(ChangeWithheld))
      .catch((error) => outcomes.failWith(change, error))
    outcomes.interimItems.set(change, limits)
  }
}

/**
 * Applies the changes of policies or operator policies in the steps of `orderPolicyChanges`. It stops at the first
 * failed step, so that every queue has either its old or its new policy.
 */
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

/** @param checkedAt when the first check of these changes began, by `clock.now` */
async function applyStage(
  execution: Execution,
  changes: readonly Change[],
  checkedAt: number,
  changesToRevalidate = changes,
) {
  const {client, outcomes, username, isAdministrator, signal} = execution
  const listPending = (isSelected: (change: Change) => unknown) => changes.filter(outcomes.isPending).filter(isSelected)
  const grantedVhosts = changes
    .filter(({kind, action, item}) => kind === permission && action === 'create' && item.user === username)
    .map(({item}) => String(item.vhost))
  await revalidate(execution, changes, () => waitForOtherCreators(client, grantedVhosts, username))
  await revalidate(execution, changesToRevalidate, checkObjects)
  const isReplaced = (change: Change) => change.action === 'replace' || isDefaultTypeSwitch(change, changes)
  // The risks of the other changes are checked closer to their requests, or before their first step.
  const isCheckedHere = (change: Change) => !isReplaced(change) && change.kind !== vhost && !isPolicyKind(change.kind)
  await revalidate(execution, listPending(isCheckedHere), checkRisks)
  await createWithSpreadLeaders(execution, changes.filter(outcomes.isPending))
  const isImportable = (change: Change) =>
    isAdministrator && change.kind.isImportable && change.action !== 'delete' && !isReplaced(change)
  const risks = listPending((change) => !isReplaced(change))
  const getClient = guardChanges(execution, {objects: changesToRevalidate, risks, checkedAt})
  await writeWithoutImport(execution, listPending(isImportable), getClient)
  const importableChanges = listPending(isImportable)
  let importSize = minImportSize
  while (importableChanges.length > 0 && !signal.aborted) {
    const startedAt = clock.now()
    // A repeated check may have failed later changes too.
    const chunk = importableChanges.splice(0, importSize).filter(outcomes.isPending)
    if (chunk.length > 0) await importChanges({...execution, client: getClient(...chunk)}, chunk)
    const durationMs = Math.max(1, clock.now() - startedAt)
    const idealSize = Math.ceil((importSize * targetImportDurationMs) / durationMs)
    importSize = Math.min(maxImportSize, Math.max(minImportSize, idealSize))
  }
  await applyReplacements(execution, listPending(isReplaced))
  const remainingChanges = listPending((change) => !isReplaced(change))
  let isBrokerUnreachable = false
  const applyOne = async (change: Change) => {
    // The API has no conditional deletion for virtual hosts.
    if (change.kind === vhost) await revalidate(execution, [change], checkRisks)
    if (!outcomes.isPending(change)) return
    if (!(await tryChange({...execution, client: getClient(change)}, change))) isBrokerUnreachable = true
  }
  await consumeConcurrently(remainingChanges, applyOne, () => !isBrokerUnreachable && !signal.aborted)
}

/**
 * On a cluster, creates new quorum queues one by one on chosen nodes, because an import puts all their leaders on the
 * serving node. A change that this does not complete stays pending, and is applied in the ordinary way: a declaration
 * needs permissions in the virtual host, and an import does not.
 */
async function createWithSpreadLeaders(
  {client, outcomes, signal}: Execution,
  changes: readonly Change[],
): Promise<void> {
  const creations = changes.filter(
    ({kind, action, item}) => kind === queue && action === 'create' && item.type === 'quorum',
  )
  for (const [vhost, group] of groupBy(creations, vhostNameOf)) {
    const chooseNode = await fetchNodeChooser(client, vhost).catch(ignoreError(ToolError))
    const create = async (change: Change) => {
      const node = chooseNode?.(toQueueDefinition(change.item))
      if (node === undefined) return
      const {name, durable, auto_delete, arguments: args} = toQueueDefinition(toDefinition(queue, change.item))
      await queues.declare(client, vhost, name, {durable, auto_delete, arguments: args, node})
      outcomes.complete(change)
    }
    await consumeConcurrently(group, create, () => !signal.aborted).catch(ignoreError(ToolError))
  }
}

/** Caches the current user's permissions for each run. A plan sets permissions before it creates any importable object. */
const ownGrants = new WeakMap<Execution, Promise<permissions.Grant[] | undefined>>()

/**
 * Sends a few changes one by one, because after each import the broker runs the garbage collector on all its processes. A
 * change that this does not complete stays pending and is imported, which needs no permissions in the virtual host.
 */
async function writeWithoutImport(
  execution: Execution,
  changes: readonly Change[],
  getClient: (change: Change) => HttpClient,
): Promise<void> {
  const {client, outcomes, signal} = execution
  if (changes.length === 0 || changes.length > maxNamedObjects) return
  const bindings = changes.filter(({kind}) => kind.category === 'bindings').map(({item}) => item as BindingIdentity)
  // Some bindings need an import. If that cannot be determined, an import is the safe choice.
  if ((await selectBindingsToImport(client, bindings).catch(ignoreError(ToolError)))?.length !== 0) return
  const vhosts = new Set(execution.changes.filter(({kind}) => kind.isImportable).map(vhostNameOf))
  const fetchGrants = () => permissions.findOwn(client, [...vhosts]).catch(ignoreError(ToolError))
  const grants = await getOrCompute(ownGrants, execution, fetchGrants)
  // The permissions of a user of another backend are unknown, so the broker decides.
  const permitted = changes.filter(({item}) => grants?.some((grant) => grant.vhost === item.vhost) ?? true)
  const write = async (change: Change) => {
    outcomes.inFlight.add(change)
    // For a parameter, `create` also updates.
    await change.kind
      .create(getClient(change), change.item)
      .catch(ignoreError(AlreadyApplied))
      .finally(() => outcomes.inFlight.delete(change))
    outcomes.complete(change)
  }
  await consumeConcurrently(permitted, write, () => !signal.aborted)
    .catch(ignoreError(ToolError))
    .catch(ignoreError(ChangeWithheld))
}

/**
 * Applies changes of one kind with a single definitions import. Changes that the broker rejects stay pending, so that
 * they are retried individually to obtain the reason.
 */
async function importChanges({client, outcomes}: Execution, changes: readonly Change[]): Promise<void> {
  const [{kind}] = changes as [Change, ...Change[]]
  for (const change of changes) outcomes.inFlight.add(change)
  try {
    const items = changes.map(({item}) => toDefinition(kind, item))
    const send = async () => {
      await bulk.create(client, kind.category, items)
      await bulk.assertCreated(client, kind.category, items).catch((error) => {
        if (error instanceof bulk.ImportSkippedError) client.changes.discardIgnored()
        throw error
      })
    }
    await pRetry(send, {retries: 3, minTimeout: 500, shouldRetry: ({error}) => bulk.isVhostPossiblyStarting(error)})
    for (const change of changes) outcomes.complete(change)
  } catch (error) {
    // A repeated check has recorded the outcome of some changes. The others are applied individually.
    if (error instanceof AlreadyApplied || error instanceof ChangeWithheld) return
    const planned = changes.map(({item}) => item)
    const liveItems = isDataError(error) ? await fetchItems(client, kind, planned).catch(() => undefined) : undefined
    if (!liveItems) for (const change of changes) outcomes.failWith(change, error)
    const keys = new Set(liveItems?.map((item) => keyOf(kind, item)))
    const created = changes.filter(({action, item}) => action === 'create' && keys.has(keyOf(kind, item)))
    for (const change of created) outcomes.complete(change)
    // The broker has rejected the import only after these objects.
    if (created.length > 0) client.changes.effectiveCount++
  } finally {
    for (const change of changes) outcomes.inFlight.delete(change)
  }
}

/**
 * Applies one change and records its outcome.
 *
 * @returns whether the broker is still reachable
 */
async function tryChange(execution: Execution, change: Change): Promise<boolean> {
  const {outcomes} = execution
  outcomes.inFlight.add(change)
  try {
    await applyChange(execution, change).catch(ignoreError(AlreadyApplied))
    outcomes.complete(change)
    return true
  } catch (error) {
    if (error instanceof ChangeWithheld) return true
    if (change.action === 'delete' && isNotFound(error)) outcomes.complete(change)
    else outcomes.failWith(change, error)
    return error instanceof ToolError && !isTransient(error)
  } finally {
    outcomes.inFlight.delete(change)
  }
}

async function applyChange({client, outcomes, isAdministrator}: Execution, change: Change): Promise<unknown> {
  const {kind, action, item, live, effects} = change
  // An administrator uses an import, which needs no permissions in the virtual host.
  if (action === 'create' && isAdministrator && kind.isImportable)
    return bulk.create(client, kind.category, [toDefinition(kind, item)])
  if (action === 'create') return kind.create(client, item)
  if (action === 'delete') return kind.remove(client, item, effects.hasRisk === true)
  return (kind.update as NonNullable<Kind['update']>)(
    client,
    item,
    outcomes.interimItems.get(change) ?? (live as JsonObject),
  )
}
