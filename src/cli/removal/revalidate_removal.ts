import {isNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {AlreadyApplied} from '../../client/http/guards.js'
import {repeatAfterDelay} from '../../client/http/revalidation.js'
import {clock} from '../../lib/clock.js'
import {HttpError, ToolError, UnknownOutcome} from '../../lib/errors.js'
import {consumeConcurrently} from '../../lib/parallel.js'
import {toClause} from '../../lib/text.js'

/** The objects that --match and --where select from, and how to remove them. */
export interface RemovalTargets<R> {
  /** Lists all objects in their current state. @param fields the response fields that each item must have */
  list(fields: string[]): Promise<R[]>
  /** @param client checks the selection again if the request is delayed @throws RemovalSkipped */
  remove(item: R, client: HttpClient): Promise<unknown>
  /** Whether the object can be removed only by name. */
  isProtected?(item: R): boolean
  /** Describes what would be lost with these objects, as a sentence. */
  describeLoss?(items: readonly R[]): string | undefined | Promise<string | undefined>
  /** Explains why the flags do not allow removing these objects, as a sentence. */
  findBlocker?(items: readonly R[]): string | undefined
}

/** The objects at one point in time. */
export interface SelectionSnapshot<R> {
  /** When the listing began, by `clock.now`. */
  takenAt: number
  /** The names of all objects. */
  names: ReadonlySet<string>
  /** The objects to remove, by name. */
  selected: ReadonlyMap<string, R>
  /** How many match but can be removed only by name. */
  protectedCount: number
}

export interface RemovalOutcome {
  name: string
  result: 'done' | 'skipped' | 'failed'
  /** Why the object was not removed. */
  reason?: string
  /** Set if it failed. */
  error?: ToolError
}

/** Thrown by a removal that is declined because a condition no longer holds. */
export class RemovalSkipped extends Error {}

/**
 * If listing takes longer than this, a snapshot is valid for that long instead. Otherwise a large broker would mostly
 * be listing.
 */
const maxSnapshotAgeMs = 500

/**
 * Removes the selected objects, and revalidates the selection every half second. An object that no longer matches is
 * skipped. One that no longer exists counts as removed.
 */
export async function removeWithRevalidation<R>(
  client: HttpClient,
  initial: SelectionSnapshot<R>,
  targets: RemovalTargets<R>,
  takeSnapshot: () => Promise<SelectionSnapshot<R>>,
): Promise<RemovalOutcome[]> {
  const pending = [...initial.selected.keys()].sort()
  const outcomes: RemovalOutcome[] = []
  let snapshot = initial
  let listDurationMs = 0
  const refresh = async () => {
    snapshot = await takeSnapshot()
  }
  const refreshingClient = client.withGuard(repeatAfterDelay(client, refresh, initial.takenAt))
  const remove = async (name: string) => {
    const guard = () => void getSelected(name, snapshot, targets)
    await targets.remove(getSelected(name, snapshot, targets), refreshingClient.withGuard(guard))
  }
  const processName = async (name: string) => outcomes.push({name, ...(await toOutcome(remove(name)))})
  while (pending.length > 0) {
    const expiresAt = clock.now() + Math.max(maxSnapshotAgeMs, listDurationMs)
    await consumeConcurrently(pending, processName, () => clock.now() < expiresAt)
    if (pending.length === 0) break
    const startedAt = clock.now()
    try {
      await refresh()
    } catch (error) {
      for (const name of pending.splice(0)) outcomes.push({name, ...toFailure(error)})
    }
    listDurationMs = clock.now() - startedAt
  }
  return outcomes.sort((one, other) => (one.name < other.name ? -1 : 1))
}

/** @throws AlreadyApplied if the object no longer exists, RemovalSkipped if it must be kept */
function getSelected<R>(name: string, {names, selected}: SelectionSnapshot<R>, targets: RemovalTargets<R>) {
  if (!names.has(name)) throw new AlreadyApplied()
  const item = selected.get(name)
  if (item === undefined) throw new RemovalSkipped('it no longer matches')
  if (targets.findBlocker?.([item]) !== undefined) throw new RemovalSkipped('it was redeclared')
  return item
}

async function toOutcome(removal: Promise<void>): Promise<Omit<RemovalOutcome, 'name'>> {
  try {
    await removal
    return {result: 'done'}
  } catch (error) {
    if (error instanceof RemovalSkipped) return {result: 'skipped', reason: error.message}
    return error instanceof AlreadyApplied || isNotFound(error) ? {result: 'done'} : toFailure(error)
  }
}

/** Any error other than a ToolError is a bug, and is rethrown. */
function toFailure(error: unknown): Omit<RemovalOutcome, 'name'> {
  if (!(error instanceof ToolError)) throw error
  return {result: 'failed', reason: describeFailure(error), error}
}

/** Omits the object's name, so that objects can be grouped by reason. */
function describeFailure(error: ToolError): string {
  if (UnknownOutcome.findInCauses(error)) return 'there was no response, so it may have taken effect'
  const httpError = [error, error.cause].find((each) => each instanceof HttpError)
  const reason = httpError?.reason || error.message
  return toClause(reason)
}
