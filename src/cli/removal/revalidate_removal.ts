import {maxNamedObjects} from '../../client/api/queues/single.ts'
import {isNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {AlreadyApplied} from '../../client/http/guards.ts'
import {repeatAfterDelay} from '../../client/http/revalidation.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {clock} from '../../lib/clock.ts'
import {HttpError, ToolError, UnknownOutcome} from '../../lib/errors.ts'
import {consumeConcurrently} from '../../lib/parallel.ts'
import {toClause} from '../../lib/text.ts'

/** The objects that --match and --where select from, and how to remove them. */
export interface RemovalTargets<R> {
  /** Lists all objects in their current state. @param fields the response fields that each item must have */
  list(fields: string[]): Promise<R[]>
  /**
   * Reads a few objects with one request each. Returns `undefined` if their endpoint cannot supply `fields`.
   *
   * @param vhost with --all-vhosts, the virtual host of the objects, which `groupOf` must include
   */
  listNamed?(fields: string[], names: readonly string[], vhost?: string): Promise<R[] | undefined>
  /**
   * Each call of `listNamed` gets one group only, so that a group that it cannot read does not slow down the others.
   */
  groupOf?(item: R): string
  /**
   * @param client checks again that the object matches, if a retry or a rate limiter delays the request
   * @throws RemovalSkipped if the object no longer qualifies, and is kept
   */
  remove(item: R, client: HttpClient): Promise<unknown>
  /** Whether the object must be skipped even if it is selected. */
  isProtected?(item: R): boolean
  /** Describes the data that removing these objects would destroy, such as `2 of them hold 30 messages.` */
  describeLoss?(items: readonly R[]): string | undefined | Promise<string | undefined>
  /** Fetches further state of the selected objects, such as their Raft state, before `findBlocker` is called. */
  inspect?(items: readonly R[]): Promise<void>
  /** Waits for the statistics that may disqualify a selected object. Returns whether the objects must be listed again. */
  awaitStatistics?(items: readonly R[]): Promise<boolean>
  /** Waits until the counts of the inspected objects are current. Returns whether they must be listed again. */
  settle?(): Promise<boolean>
  /** Returns a sentence that says why removing these objects needs a further flag, such as --allow-data-loss. */
  findBlocker?(items: readonly R[]): string | undefined
}

/**
 * The objects that existed, and those that --match and --where selected, at one point in time. With --all-vhosts, a
 * name in this file is a key that includes the virtual host.
 */
export interface SelectionSnapshot<R> {
  /** When the listing began, as returned by `clock.now()`. */
  takenAt: number
  /** Whether the snapshot covers only the names passed to `SnapshotSource.take`, instead of a full listing. */
  isPartial: boolean
  /** The names of all objects that were read, whether or not --match and --where select them. */
  names: ReadonlySet<string>
  /** The objects to remove, by name. */
  selected: ReadonlyMap<string, R>
  /** The number of matching objects that are skipped because they are protected or have a reserved name. */
  protectedCount: number
}

export interface RemovalOutcome {
  name: string
  result: 'done' | 'skipped' | 'failed'
  /** Why the object was not removed. */
  reason?: string
  error?: ToolError
}

/** Thrown to keep an object that has changed since it was selected. The message is the reason to print. */
export class RemovalSkipped extends Error {}

/** Lists the objects again during a bulk removal, to check that they still match. */
interface SnapshotSource<R> {
  /** @param names the objects that the snapshot must cover; by default, all */
  take(names?: readonly string[]): Promise<SelectionSnapshot<R>>
  /** Whether the conditions test only the name, so that a selected object cannot stop matching. */
  isByName: boolean
}

/** The maximum age of the snapshot on which a removal relies, unless the listing itself is slow. */
const maxSnapshotAgeMs = 2000
/** The least time for a round of removals before the objects are listed again. */
const minRoundMs = 500

/**
 * Removes the objects in `initial.selected`. One that no longer matches is skipped, and one that no longer exists
 * counts as removed. It lists all objects again between rounds. If that is slow and --where tests more than the name,
 * each round instead tries to fetch only the objects that it is about to remove.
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
  /** The objects that `refresh` reads for the current round; `undefined` for all. */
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

const isSlow = (ageMs: number) => ageMs + minRoundMs > maxSnapshotAgeMs

/** A round lasts about as long as the last listing took, so that listing does not dominate the run time. */
function getRoundMs(ageMs: number): number {
  if (isSlow(ageMs)) return ageMs
  return Math.min(Math.max(minRoundMs, ageMs), maxSnapshotAgeMs - ageMs)
}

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

function toFailure(error: unknown): Omit<RemovalOutcome, 'name'> {
  if (!(error instanceof ToolError)) throw error
  return {result: 'failed', reason: describeFailure(error), error}
}

/** Describes why a removal has failed, as a clause. The output groups the objects by this text. */
function describeFailure(error: ToolError): string {
  if (UnknownOutcome.findInCauses(error)) return 'there was no response, so it may have taken effect'
  const httpError = [error, error.cause].find((each) => each instanceof HttpError)
  const reason = httpError?.reason || error.message
  return toClause(reason)
}
