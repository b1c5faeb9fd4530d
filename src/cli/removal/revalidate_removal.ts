import {maxNamedObjects} from '../../client/api/queues/single.js'
import {isNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {AlreadyApplied} from '../../client/http/guards.js'
import {repeatAfterDelay} from '../../client/http/revalidation.js'
import {compareBytes} from '../../lib/byte_order.js'
import {clock} from '../../lib/clock.js'
import {HttpError, ToolError, UnknownOutcome} from '../../lib/errors.js'
import {consumeConcurrently} from '../../lib/parallel.js'
import {toClause} from '../../lib/text.js'

/** The objects that --match and --where select from, and how to remove them. */
export interface RemovalTargets<R> {
  /** Lists all objects in their current state. @param fields the response fields that each item must have */
  list(fields: string[]): Promise<R[]>
  /**
   * Reads the current state of a few named objects, with one request for each.
   *
   * @returns `undefined` if only a listing has these fields
   */
  listNamed?(fields: string[], names: readonly string[]): Promise<R[] | undefined>
  /**
   * Returns the group of an object, such as its queue type. Objects are removed group by group, in alphabetical order,
   * because `listNamed` may work for only some groups.
   */
  groupOf?(item: R): string
  /**
   * Removes one object.
   *
   * @param client a client that checks the selection again if the request is delayed
   * @throws RemovalSkipped
   */
  remove(item: R, client: HttpClient): Promise<unknown>
  /** Whether the object can be removed only by name. */
  isProtected?(item: R): boolean
  /** Describes what would be lost with these objects, as a sentence. */
  describeLoss?(items: readonly R[]): string | undefined | Promise<string | undefined>
  /**
   * Fetches further state of the selected objects, such as the Raft state of quorum queues, before `findBlocker` is called.
   */
  inspect?(items: readonly R[]): Promise<void>
  /** Waits until the inspected objects report their current state. @returns whether they must be listed again */
  settle?(): Promise<boolean>
  /** Explains why the flags do not allow removing these objects, as a sentence. */
  findBlocker?(items: readonly R[]): string | undefined
}

/** The objects that existed, and those that --match and --where selected, at one point in time. */
export interface SelectionSnapshot<R> {
  /** When the listing began, as returned by `clock.now()`. */
  takenAt: number
  /** Whether only the objects with the requested names were read. */
  isPartial: boolean
  /** The names of the objects that were found. */
  names: ReadonlySet<string>
  /** The objects to remove, by name. */
  selected: ReadonlyMap<string, R>
  /** The number of objects that match, but can be removed only by name. */
  protectedCount: number
}

export interface RemovalOutcome {
  name: string
  result: 'done' | 'skipped' | 'failed'
  /** Why the object was not removed. */
  reason?: string
  /** The error, if the removal has failed. */
  error?: ToolError
}

/** Thrown by a removal that is declined because a condition no longer holds. */
export class RemovalSkipped extends Error {}

/** Lists the objects again during a bulk removal, to check that they still match. */
interface SnapshotSource<R> {
  /** Takes a new snapshot. @param names the objects that it must cover; by default, all */
  take(names?: readonly string[]): Promise<SelectionSnapshot<R>>
  /** Whether the conditions test only the name, so that an object cannot stop matching. */
  isByName: boolean
}

/** How old a snapshot may be when a removal begins, counted from its first request. */
const maxSnapshotAgeMs = 2000
/** The shortest time for removals between two snapshots. */
const minRoundMs = 500

/**
 * Removes the selected objects in rounds, and revalidates the selection between them. An object that no longer matches is
 * skipped. One that no longer exists counts as removed.
 *
 * A slow listing is outdated when it arrives. Each round then begins by reading only its own objects.
 */
export async function removeWithRevalidation<R>(
  client: HttpClient,
  initial: SelectionSnapshot<R>,
  targets: RemovalTargets<R>,
  source: SnapshotSource<R>,
): Promise<RemovalOutcome[]> {
  const groupOf = (name = '') => targets.groupOf?.(initial.selected.get(name) as R) ?? ''
  const pending = [...initial.selected.keys()].sort().sort((one, other) => compareBytes(groupOf(one), groupOf(other)))
  const outcomes: RemovalOutcome[] = []
  let snapshot = (await targets.settle?.()) ? await source.take() : initial
  let hasBeenSlow = false
  /** The objects to remove in the current round, if only they are read again; `undefined` if all objects are listed. */
  let scope: string[] | undefined
  const refresh = async () => {
    snapshot = await source.take(scope)
  }
  // This client takes a new snapshot after a retry has delayed a request, so the age below omits such delays.
  const refreshingClient = client.withGuard(repeatAfterDelay(client, refresh, snapshot.takenAt))
  const getAgeMs = () => clock.now() - snapshot.takenAt - client.delays.sumSince(snapshot.takenAt)
  const remove = async (name: string) => {
    const guard = () => void getSelected(name, snapshot, targets)
    await targets.remove(getSelected(name, snapshot, targets), refreshingClient.withGuard(guard))
  }
  const processName = async (name: string) => outcomes.push({name, ...(await toOutcome(remove(name)))})
  const prepareRound = async () => {
    const isFirstRound = outcomes.length === 0
    if (!isFirstRound && !hasBeenSlow) await refresh()
    hasBeenSlow ||= !source.isByName && isSlow(getAgeMs())
    if (!hasBeenSlow) return
    scope = pending.slice(0, maxNamedObjects).filter((name) => groupOf(name) === groupOf(pending[0]))
    await refresh()
    if (!snapshot.isPartial) scope = undefined
  }
  while (pending.length > 0) {
    await prepareRound().catch((error) => {
      for (const name of pending.splice(0)) outcomes.push({name, ...toFailure(error)})
    })
    const endsAt = clock.now() + getRoundMs(getAgeMs())
    const isNextCovered = () => clock.now() < endsAt && (scope?.includes(pending[0] as string) ?? true)
    await consumeConcurrently(pending, processName, isNextCovered)
  }
  return outcomes.sort((one, other) => (one.name < other.name ? -1 : 1))
}

/** Whether a listing took so long that it would be outdated before the shortest round of removals ends. */
const isSlow = (ageMs: number) => ageMs + minRoundMs > maxSnapshotAgeMs

/**
 * Returns how long to remove objects before the next snapshot. A round lasts as long as its snapshot took, or a large
 * broker would mostly be listing. It ends earlier if that keeps the snapshot within its maximum age.
 */
function getRoundMs(ageMs: number): number {
  if (isSlow(ageMs)) return ageMs
  return Math.min(Math.max(minRoundMs, ageMs), maxSnapshotAgeMs - ageMs)
}

/**
 * Returns an object that is still selected.
 *
 * @throws AlreadyApplied if the object no longer exists, RemovalSkipped if it must be kept
 */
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

/** Converts a ToolError to a failed outcome. Any other error is a bug, and is rethrown. */
function toFailure(error: unknown): Omit<RemovalOutcome, 'name'> {
  if (!(error instanceof ToolError)) throw error
  return {result: 'failed', reason: describeFailure(error), error}
}

/** Describes why a removal has failed, without the object's name, so that objects can be grouped by reason. */
function describeFailure(error: ToolError): string {
  if (UnknownOutcome.findInCauses(error)) return 'there was no response, so it may have taken effect'
  const httpError = [error, error.cause].find((each) => each instanceof HttpError)
  const reason = httpError?.reason || error.message
  return toClause(reason)
}
