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
   * @returns `undefined` if the endpoint for a single object cannot supply `fields`, so that the caller must use `list`
   */
  listNamed?(fields: string[], names: readonly string[]): Promise<R[] | undefined>
  /**
   * Returns a key, such as the queue type, by which a bulk removal groups the objects. Each call of `listNamed` gets
   * the names of one group only. A group that `listNamed` cannot read then does not force the others to use the slower
   * `list`.
   */
  groupOf?(item: R): string
  /**
   * Removes one object.
   *
   * @param client checks again that the object matches --match and --where, if a retry or a rate limiter delays the request
   * @throws RemovalSkipped if the object no longer qualifies, and is kept
   */
  remove(item: R, client: HttpClient): Promise<unknown>
  /**
   * Whether a bulk removal must skip the object even if --match and --where select it. Exclusive queues are an example.
   */
  isProtected?(item: R): boolean
  /** Describes the data that removing these objects would destroy, such as `2 of them hold 30 messages.` */
  describeLoss?(items: readonly R[]): string | undefined | Promise<string | undefined>
  /**
   * Fetches further state of the selected objects, such as the Raft state of quorum queues, before `findBlocker` is called.
   */
  inspect?(items: readonly R[]): Promise<void>
  /**
   * Waits until the broker's lagging counts have caught up for the objects that were passed to `inspect`.
   *
   * @returns whether the objects must be listed again before any is removed
   */
  settle?(): Promise<boolean>
  /**
   * Returns a sentence that says why removing these objects needs a further flag, such as --allow-data-loss for queues with
   * stale message counts; `undefined` if they may be removed.
   */
  findBlocker?(items: readonly R[]): string | undefined
}

/** The objects that existed, and those that --match and --where selected, at one point in time. */
export interface SelectionSnapshot<R> {
  /** When the listing began, as returned by `clock.now()`. */
  takenAt: number
  /** Whether the snapshot covers only the names passed to `SnapshotSource.take`, instead of a full listing. */
  isPartial: boolean
  /** The names of all objects that were read, whether or not --match and --where select them. */
  names: ReadonlySet<string>
  /** The objects to remove, by name. */
  selected: ReadonlyMap<string, R>
  /**
   * The number of objects that --match and --where select, but that are skipped because of a reserved name, such as
   * `amq.direct`, or because of `RemovalTargets.isProtected`.
   */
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

/**
 * Thrown to keep one object of a bulk removal that has changed since it was selected, such as a queue that no longer matches
 * --where. The message is the reason to print.
 */
export class RemovalSkipped extends Error {}

/** Lists the objects again during a bulk removal, to check that they still match. */
interface SnapshotSource<R> {
  /**
   * Reads the current state of the objects, such as the queues of a virtual host, and applies --match and --where.
   *
   * @param names the objects that the snapshot must cover; by default, all
   */
  take(names?: readonly string[]): Promise<SelectionSnapshot<R>>
  /** Whether --match and --where test only the name, so that a selected object cannot stop matching before it is removed. */
  isByName: boolean
}

/**
 * The maximum age of the listing (`SelectionSnapshot`) that a bulk removal relies on to decide that an object still
 * matches --match and --where. The age counts from the start of the listing. A slow listing may be used for longer (see
 * `getRoundMs`).
 */
const maxSnapshotAgeMs = 2000
/** The least time that a bulk removal allows for a round of removals before it lists the objects again. */
const minRoundMs = 500

/**
 * Removes the objects in `initial.selected`, checking as it goes that they still match --match and --where. An object
 * that no longer matches is skipped. One that no longer exists counts as removed.
 *
 * It works in rounds, and lists all objects again between rounds. If that takes too long (see `isSlow`) and --where
 * tests more than the name, each round instead tries to fetch only the few objects that it is about to remove.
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
  /**
   * The names of the objects that `refresh` reads for the current round of removals; `undefined` to list all objects.
   */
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

/**
 * Whether a listing of objects that began `ageMs` ago is too old for a round of removals. A round lasts at least
 * `minRoundMs`, and must end before the listing is `maxSnapshotAgeMs` old.
 */
const isSlow = (ageMs: number) => ageMs + minRoundMs > maxSnapshotAgeMs

/**
 * Returns how long a bulk removal keeps removing objects before it lists them again. Such a round lasts as long as the
 * last listing took, so that listing does not dominate the run time, and at least `minRoundMs`. It ends earlier if the
 * listing would get older than `maxSnapshotAgeMs`. That cap does not apply to a slow listing (see `isSlow`).
 *
 * @param ageMs the time since the last listing began
 */
function getRoundMs(ageMs: number): number {
  if (isSlow(ageMs)) return ageMs
  return Math.min(Math.max(minRoundMs, ageMs), maxSnapshotAgeMs - ageMs)
}

/**
 * Returns the named object from a `SelectionSnapshot`, to confirm that it is still to be removed.
 *
 * @throws AlreadyApplied if the object no longer exists; RemovalSkipped if it no longer matches --match and --where, or if
 *   `findBlocker` now rejects it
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

/** Converts a ToolError from removing an object to a failed `RemovalOutcome`. Any other error is a bug, and is rethrown. */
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
