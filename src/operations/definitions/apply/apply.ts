import pRetry from 'p-retry'
import * as bulk from '../../../client/api/definitions/bulk.js'
import {waitForOtherCreators} from '../../../client/api/permissions/creators.js'
import {isNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import {isDataError, isTransient, ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {consumeConcurrently} from '../../../lib/parallel.js'
import {kinds, operatorPolicy, permission, policy, queue, user, vhost, vhostLimits} from '../kinds/index.js'
import {type Kind, keyOf, toDefinition} from '../kinds/kind.js'
import {mergeRaisedLimits} from '../kinds/vhost_limits.js'
import type {Change} from '../plan/plan.js'
import {orderPolicyChanges} from './policy_order.js'
import {applyReplacements, type ReplacementOptions} from './replacements.js'
import {assertVhostUnused, recordFailure, revalidateChanges, revalidateQueueLosses} from './revalidate.js'
import {createWithSpreadLeaders} from './spread_leaders.js'

/** The user who applies a plan, and what that user has allowed. */
export interface ApplyOptions extends ReplacementOptions {
  username: string
  isAdministrator: boolean
}

/** The number of objects in the first import, and the maximum in any import: brokers limit the request body size. */
const initialImportSize = 200
const maxImportSize = 5000

/** Imports are sized to take about this long, so that progress is visible and the run can be stopped between them. */
const targetImportDurationMs = 2000

/**
 * Applies the changes of a plan in stages and records the result in each change. If a change fails, the other changes
 * of its stage are still applied, and the later stages are skipped. A ToolError is recorded in its change instead of
 * being thrown.
 */
export async function applyChanges(client: HttpClient, changes: Change[], options: ApplyOptions): Promise<void> {
  for (const stage of buildStages(client, changes, options)) {
    await stage()
    if (changes.some(({result}) => result === 'failed') || options.signal.aborted) break
  }
  for (const change of changes) change.result ??= 'skipped'
}

type Stage = () => Promise<void>

/**
 * Orders the stages: creations and updates in the order of the kinds, then deletions in reverse order, and the current
 * user last. Old policies are deleted as soon as the new ones exist.
 */
function buildStages(client: HttpClient, changes: readonly Change[], options: ApplyOptions): Stage[] {
  const isCurrentUser = ({kind, item}: Change) => kind === user && item.name === options.username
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
    return () => applyStage(client, stageChanges, options, changesToRevalidate)
  }
  const isPolicyKind = (kind: Kind) => kind === policy || kind === operatorPolicy
  const [vhostStage, ...otherStages] = kinds.map((kind) =>
    isPolicyKind(kind)
      ? () => applyPolicyChanges(client, [...selectChanges(kind, false), ...selectChanges(kind, true)], options)
      : createStage(selectChanges(kind, false)),
  )
  return [
    vhostStage as Stage,
    createStage(changes.filter(isLimitRemoval)),
    () => raiseLimits(client, selectChanges(vhostLimits, false)),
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
  allChanges.some((other) => other.kind === queue && other.action === 'replace' && other.item.vhost === item.name)

/** Raises limits before creating the queues that would exceed them. Limits are lowered later, in their own stage. */
async function raiseLimits(client: HttpClient, changes: readonly Change[]): Promise<void> {
  const increases = new Map<Change, JsonObject>()
  for (const change of changes) {
    const limits = change.live && mergeRaisedLimits(change.item, change.live)
    if (limits) increases.set(change, limits)
  }
  await revalidate(client, [...increases.keys()])
  for (const [change, limits] of increases) {
    if (change.result !== undefined || !(await tryChange(change, () => vhostLimits.create(client, limits), false)))
      continue
    change.live = limits
  }
}

/** Runs a check that records a result for the changes that no longer match the plan. If it throws, all of them fail. */
async function revalidate(client: HttpClient, changes: readonly Change[], check = revalidateChanges): Promise<void> {
  if (changes.length === 0) return
  await check(client, changes).catch((error) => {
    for (const change of changes) recordFailure(change, error)
  })
}

const withoutResult = (changes: readonly Change[]) => changes.filter(({result}) => result === undefined)

/** Stops at the first failed step, so that every queue has either its old policy or its new one. */
async function applyPolicyChanges(client: HttpClient, changes: Change[], options: ApplyOptions): Promise<void> {
  if (!options.allowsLoss) await revalidate(client, changes, revalidateQueueLosses)
  const {steps, temporaryPolicies} = orderPolicyChanges(withoutResult(changes))
  for (const step of steps) {
    await applyStage(client, step, options)
    if (step.some(({result}) => result !== 'done')) break
  }
  for (const {change, creation, removal} of temporaryPolicies) {
    const isLeftBehind = creation.result === 'done' && removal.result !== 'done'
    if (creation.result === 'failed') Object.assign(change, {result: 'failed', error: creation.error})
    if (isLeftBehind && change.result === 'done')
      Object.assign(change, {result: 'failed', error: `its previous version still exists as ${creation.item.name}`})
  }
}

async function applyStage(
  client: HttpClient,
  changes: readonly Change[],
  options: ApplyOptions,
  changesToRevalidate = changes,
): Promise<void> {
  const {isAdministrator, signal} = options
  const grantedVhosts = changes
    .filter(({kind, action, item}) => kind === permission && action === 'create' && item.user === options.username)
    .map(({item}) => String(item.vhost))
  await revalidate(client, changes, () => waitForOtherCreators(client, grantedVhosts, options.username))
  await revalidate(client, changesToRevalidate)
  await createWithSpreadLeaders(client, changes, signal)
  const isReplaced = (change: Change) => change.action === 'replace' || isDefaultTypeSwitch(change, changes)
  const isImportable = (change: Change) =>
    isAdministrator && change.kind.isImportable && change.action !== 'delete' && !isReplaced(change)
  const importableChanges = changes.filter((change) => change.result === undefined && isImportable(change))
  let importSize = initialImportSize
  while (importableChanges.length > 0 && !signal.aborted) {
    const startedAt = clock.now()
    await importChanges(client, importableChanges.splice(0, importSize))
    const durationMs = Math.max(1, clock.now() - startedAt)
    importSize = Math.min(maxImportSize, Math.ceil((importSize * targetImportDurationMs) / durationMs))
  }
  const replacements = changes.filter((change) => change.result === undefined && isReplaced(change))
  const queueReplacements = replacements.filter(({kind}) => kind === queue)
  if (!options.allowsLoss) await revalidate(client, queueReplacements, revalidateQueueLosses)
  await applyReplacements(client, withoutResult(replacements), options)
  const remainingChanges = changes.filter((change) => change.result === undefined && !isReplaced(change))
  let isBrokerUnreachable = false
  const applyOne = async (change: Change) => {
    if (!(await tryChange(change, () => applyChange(client, change, isAdministrator)))) isBrokerUnreachable = true
  }
  await consumeConcurrently(remainingChanges, applyOne, () => !isBrokerUnreachable && !signal.aborted)
}

/** Changes that the broker rejects get no result, so that they are retried individually to obtain the reason. */
async function importChanges(client: HttpClient, changes: readonly Change[]): Promise<void> {
  const [{kind}] = changes as [Change, ...Change[]]
  for (const change of changes) change.isInFlight = true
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
    for (const change of changes) change.result = 'done'
  } catch (error) {
    const vhosts = [...new Set(changes.map(({item}) => String(item.vhost)))]
    const liveItems = isDataError(error) ? await kind.list(client, vhosts).catch(() => undefined) : undefined
    if (!liveItems) for (const change of changes) recordFailure(change, error)
    const keys = new Set(liveItems?.map((item) => keyOf(kind, item)))
    const created = changes.filter(({action, item}) => action === 'create' && keys.has(keyOf(kind, item)))
    for (const change of created) change.result = 'done'
    // The broker has rejected the import only after these objects.
    if (created.length > 0) client.changes.effectiveCount++
  } finally {
    for (const change of changes) change.isInFlight = false
  }
}

/** @returns whether the broker is still reachable */
async function tryChange(change: Change, operation: () => Promise<unknown>, completesChange = true): Promise<boolean> {
  change.isInFlight = true
  try {
    await operation()
    if (completesChange) change.result = 'done'
    return true
  } catch (error) {
    if (change.action === 'delete' && isNotFound(error)) change.result = 'done'
    else recordFailure(change, error)
    return error instanceof ToolError && !isTransient(error)
  } finally {
    change.isInFlight = false
  }
}

async function applyChange(client: HttpClient, change: Change, isAdministrator: boolean): Promise<unknown> {
  const {kind, action, item, live, needs} = change
  const isLossAllowed = needs.includes('allow-data-loss')
  if (kind === vhost && action === 'delete' && !isLossAllowed) await assertVhostUnused(client, String(item.name))
  // An administrator uses an import, which needs no permissions in the virtual host.
  if (action === 'create' && isAdministrator && kind.isImportable)
    return bulk.create(client, kind.category, [toDefinition(kind, item)])
  if (action === 'create') return kind.create(client, item)
  if (action === 'delete') return kind.remove(client, item, isLossAllowed)
  return (kind.update as NonNullable<Kind['update']>)(client, item, live as JsonObject)
}
