import pRetry from 'p-retry'
import type {BindingIdentity} from '../../../client/api/bindings/index.ts'
import * as bulk from '../../../client/api/definitions/bulk.ts'
import {deniesTransientQueues, transientQueueDenial} from '../../../client/api/features.ts'
import * as permissions from '../../../client/api/permissions/index.ts'
import {waitForOtherCreators} from '../../../client/api/permissions/other_creators.ts'
import {keepTopicGrants} from '../../../client/api/permissions/topic_retention.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {maxNamedObjects} from '../../../client/api/queues/single.ts'
import {isNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {AlreadyApplied} from '../../../client/http/guards.ts'
import {clock} from '../../../lib/clock.ts'
import {groupBy} from '../../../lib/collections.ts'
import {HttpError, ignoreError, isDataError, isTransient, ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {consumeConcurrently, prefetch} from '../../../lib/parallel.ts'
import {fetchNodeChooser} from '../../placement.ts'
import {importsTopicBindings, selectBindingsToImport} from '../../state/topic_bindings.ts'
import {binding, permission, queue, vhost} from '../kinds/index.ts'
import {fetchItems, itemKeyOf, type Kind, toDefinition} from '../kinds/kind.ts'
import {toQueueDefinition} from '../kinds/queues.ts'
import {type Change, isPolicyKind, replacesQueue, vhostNameOf} from '../plan/plan.ts'
import {applyReplacements} from './replacements.ts'
import {ChangeWithheld, checkObjects, checkRisks, type Execution, guardChanges, revalidate} from './revalidate.ts'

/**
 * An import has a minimum number of objects because even a small one takes seconds on a large broker, and a maximum
 * because brokers limit the size of a request body.
 */
const minImportSize = 200
const maxImportSize = 5000

/**
 * The intended duration of one definitions import, short enough to show progress, to stop the run between imports and to
 * avoid the notice of a slow response. Each import costs a two-core broker with 10,000 to 20,000 queues 0.6 s (4.2.5).
 */
const targetImportDurationMs = 4000

/** Whether a change updates only the default queue type of a virtual host in which `allChanges` replaces queues. */
export const isDefaultTypeSwitch = (
  {kind, action, item, differences}: Change,
  allChanges: readonly Change[],
): boolean =>
  kind === vhost &&
  action === 'update' &&
  differences.every(({path}) => path === 'default_queue_type') &&
  allChanges.some((other) => replacesQueue(other) && other.item.vhost === item.name)

/** Returns a client that repeats the checks of `changes` before a delayed write. */
type GetClient = (...changes: Change[]) => HttpClient

/**
 * Revalidates and applies a group of independent changes, and records their outcomes. Large numbers of objects are
 * imported where their type and the user's tags allow it. Any change still pending then gets its own requests.
 *
 * @param checkedAt the `clock.now()` at which the first check of these changes began
 * @param changesToRevalidate the changes whose objects must still be as the plan found them
 */
export async function applyStage(
  execution: Execution,
  changes: readonly Change[],
  checkedAt: number,
  changesToRevalidate = changes,
): Promise<void> {
  if (changes.length === 0) return
  const {isPending, isDone} = execution.outcomes
  const isReplacement = (change: Change) => change.action === 'replace' || isDefaultTypeSwitch(change, changes)
  const replacements = changes.filter(isReplacement)
  const ordinary = changes.filter((change) => !isReplacement(change))
  const importable = ordinary.filter(
    ({kind, action}) => execution.isAdministrator && kind.isImportable && action !== 'delete',
  )

  await revalidate(execution, changes, () => waitBeforeOwnGrants(execution, changes))
  await revalidate(execution, changesToRevalidate, checkObjects)
  await revalidate(execution, ordinary.filter(hasRisksCheckedWithStage), checkRisks)

  await createWithSpreadLeaders(execution, changes.filter(isPending))
  const getClient = guardChanges(execution, {
    objects: changesToRevalidate,
    risks: ordinary.filter(isPending),
    checkedAt,
  })
  await writeWithoutImport(execution, importable.filter(isPending), getClient)
  const imported = importable.filter(isPending)
  await importInChunks(execution, imported, getClient)
  await applyReplacements(execution, replacements.filter(isPending))
  await applyIndividually(execution, ordinary.filter(isPending), getClient)
  await declareSkippedQueues(execution, imported.filter(isDone)).catch(ignoreError(ToolError))
}

/** Virtual hosts are each checked right before their request, and policies all before the first is written. */
const hasRisksCheckedWithStage = ({kind}: Change) => kind !== vhost && !isPolicyKind(kind)

/**
 * Another rmqctl process that is still creating a virtual host removes the permissions that the broker gives the
 * creator, and would remove the new ones too.
 */
function waitBeforeOwnGrants({client, username}: Execution, changes: readonly Change[]): Promise<void> {
  const grantedVhosts = changes
    .filter(({kind, action, item}) => kind === permission && action === 'create' && item.user === username)
    .map(({item}) => String(item.vhost))
  return waitForOtherCreators(client, grantedVhosts, username)
}

/**
 * An import would put the leaders of all new quorum queues on the serving node. If a declaration fails, as it does
 * without permissions in the virtual host, its change stays pending.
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

/** The cached permissions do not go stale, because a plan sets permissions before they are first read. */
const ownGrants = new WeakMap<Execution, Promise<permissions.Grant[] | undefined>>()

/**
 * An import makes the broker garbage-collect all its processes, so a few changes get one request each. One that is not
 * applied here stays pending for the import, unless the broker has rejected a queue.
 */
async function writeWithoutImport(
  execution: Execution,
  changes: readonly Change[],
  getClient: GetClient,
): Promise<void> {
  const {client, outcomes, signal} = execution
  if (changes.length === 0 || changes.length > maxNamedObjects) return
  // The later stage of the bindings awaits the cached response, which saves it a round trip.
  if (execution.changes.some(({kind, action}) => kind === binding && action === 'create'))
    void prefetch(importsTopicBindings(client))
  const bindings = changes.filter(({kind}) => kind === binding).map(({item}) => item as BindingIdentity)
  // Some bindings need an import. If that cannot be determined, an import is the safe choice.
  if ((await selectBindingsToImport(client, bindings).catch(ignoreError(ToolError)))?.length !== 0) return
  const vhosts = new Set(execution.changes.filter(({kind}) => kind.isImportable).map(vhostNameOf))
  const fetchGrants = () => permissions.findOwn(client, [...vhosts]).catch(ignoreError(ToolError))
  const grants = await ownGrants.getOrInsertComputed(execution, fetchGrants)
  // The permissions of a user of another backend are unknown, so the broker decides.
  const permitted = changes.filter(({item}) => grants?.some((grant) => grant.vhost === item.vhost) ?? true)
  const write = async (change: Change) => {
    outcomes.inFlight.add(change)
    // For a parameter, `create` also updates.
    try {
      await change.kind.create(getClient(change), change.item).catch(ignoreError(AlreadyApplied))
      outcomes.complete(change)
    } catch (error) {
      if (change.kind !== queue || !HttpError.is(error, 400) || bulk.isVhostPossiblyStarting(error)) throw error
      // An import might skip the queue without a reason.
      outcomes.failWith(change, error)
    } finally {
      outcomes.inFlight.delete(change)
    }
  }
  await consumeConcurrently(permitted, write, () => !signal.aborted)
    .catch(ignoreError(ToolError))
    .catch(ignoreError(ChangeWithheld))
}

/** The changes must be to objects of one type. The size of the imports adapts to the broker's speed. */
async function importInChunks(execution: Execution, changes: readonly Change[], getClient: GetClient): Promise<void> {
  const {outcomes, signal} = execution
  const remaining = [...changes]
  let importSize = minImportSize
  while (remaining.length > 0 && !signal.aborted) {
    const startedAt = clock.now()
    // A repeated check may have failed later changes too.
    const chunk = remaining.splice(0, importSize).filter(outcomes.isPending)
    if (chunk.length > 0) await importChanges({...execution, client: getClient(...chunk)}, chunk)
    const durationMs = Math.max(1, clock.now() - startedAt)
    const idealSize = Math.ceil((importSize * targetImportDurationMs) / durationMs)
    importSize = Math.min(maxImportSize, Math.max(minImportSize, idealSize))
  }
}

/** Changes that the broker rejects stay pending, so that they are retried individually to obtain the reason. */
async function importChanges(execution: Execution, changes: readonly Change[]): Promise<void> {
  const {client, outcomes} = execution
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
    await pRetry(send, {
      retries: 3,
      minTimeout: 500,
      maxRetryTime: client.remainingMs,
      shouldRetry: ({error}) => bulk.isVhostPossiblyStarting(error),
    })
    for (const change of changes) outcomes.complete(change)
  } catch (error) {
    // A repeated check has recorded the outcome of some changes. The others are applied individually.
    if (error instanceof AlreadyApplied || error instanceof ChangeWithheld) return
    await recordFailedImport(execution, changes, error)
  } finally {
    for (const change of changes) outcomes.inFlight.delete(change)
  }
}

/** The broker may have created some objects before it rejected the import. */
async function recordFailedImport(
  {client, outcomes}: Execution,
  changes: readonly Change[],
  error: unknown,
): Promise<void> {
  const [{kind}] = changes as [Change, ...Change[]]
  const planned = changes.map(({item}) => item)
  const liveItems = isDataError(error) ? await fetchItems(client, kind, planned).catch(() => undefined) : undefined
  if (!liveItems) for (const change of changes) outcomes.failWith(change, error)
  const keys = new Set(liveItems?.map((item) => itemKeyOf(kind, item)))
  const created = changes.filter(({action, item}) => action === 'create' && keys.has(itemKeyOf(kind, item)))
  for (const change of created) outcomes.complete(change)
  if (created.length > 0) client.changes.effectiveCount++
}

/**
 * Declares the queues that an import has skipped although it succeeded, such as transient ones on 4.3. Only a
 * declaration gets the broker's reason, and it needs permissions in the virtual host.
 */
async function declareSkippedQueues({client, outcomes, signal}: Execution, imported: readonly Change[]): Promise<void> {
  const changes = imported.filter(({kind}) => kind === queue)
  const planned = changes.map(({item}) => item)
  const keys = new Set((await fetchItems(client, queue, planned)).map((item) => itemKeyOf(queue, item)))
  const skipped = changes.filter(({item}) => !keys.has(itemKeyOf(queue, item)))
  if (skipped.length === 0) return
  if (skipped.length === changes.length) client.changes.discardIgnored()
  for (const change of skipped) outcomes.fail(change, 'the broker skipped it in an import and gave no reason.')
  const declare = async (change: Change) => {
    try {
      await queue.create(client, change.item)
      outcomes.complete(change)
    } catch (error) {
      if (!HttpError.is(error, 401, 403)) outcomes.failWith(change, error)
      else if (!change.item.durable && (await deniesTransientQueues(client)))
        outcomes.fail(change, transientQueueDenial)
    }
  }
  await consumeConcurrently(skipped, declare, () => !signal.aborted)
}

async function applyIndividually(execution: Execution, changes: Change[], getClient: GetClient): Promise<void> {
  const {outcomes, signal} = execution
  let isBrokerUnreachable = false
  const applyOne = async (change: Change) => {
    // The API has no conditional deletion for virtual hosts.
    if (change.kind === vhost) await revalidate(execution, [change], checkRisks)
    if (!outcomes.isPending(change)) return
    if (!(await tryChange(execution, change, getClient(change)))) isBrokerUnreachable = true
  }
  await consumeConcurrently(changes, applyOne, () => !isBrokerUnreachable && !signal.aborted)
}

/** Returns false after a transient error, such as a timeout; otherwise true, even if the change failed. */
async function tryChange(execution: Execution, change: Change, client: HttpClient): Promise<boolean> {
  const {outcomes} = execution
  outcomes.inFlight.add(change)
  try {
    const apply = () => applyChange({...execution, client}, change)
    const {restrictedExchanges = []} = change.effects
    await keepTopicGrants(execution.client, vhostNameOf(change), restrictedExchanges, apply).catch(
      ignoreError(AlreadyApplied),
    )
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

async function applyChange({client, outcomes, isAdministrator, idlePeriods}: Execution, change: Change) {
  const {kind, action, item, live, effects} = change
  // An administrator uses an import, which needs no permissions in the virtual host.
  if (action === 'create' && isAdministrator && kind.isImportable)
    return bulk.create(client, kind.category, [toDefinition(kind, item)])
  if (action === 'create') return kind.create(client, item, effects.grantee !== undefined)
  if (action === 'delete') return kind.remove(client, item, effects.hasRisk === true, idlePeriods)
  return (kind.update as NonNullable<Kind['update']>)(
    client,
    item,
    outcomes.interimItems.get(change) ?? (live as JsonObject),
  )
}
