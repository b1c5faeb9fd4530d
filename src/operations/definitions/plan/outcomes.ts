import {MissingPermission} from '../../../client/http/missing_permission.ts'
import {HttpError, ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import type {PendingCount, ResourceRef} from '../../state/counts.ts'
import type {Change} from './plan.ts'

export type Outcome = Readonly<{result: 'done' | 'failed' | 'skipped'; error?: string}>

/** The progress and the results of applying the changes of a plan, which itself never changes. */
export class Outcomes {
  readonly inFlight = new Set<Change>()
  /** The estimated share of the work that is done, from 0 to 1, for each queue whose replacement has begun. */
  readonly shares = new Map<Change, number>()
  /**
   * The limits of each virtual host whose change is half applied: raised, but not yet lowered. The later step expects
   * the broker to have these values instead of `Change.live`.
   */
  readonly interimItems = new Map<Change, JsonObject>()
  /** The replaced quorum queues whose counts, which lag by seconds, may still lack the messages moved back. */
  readonly pendingCounts = new Map<ResourceRef, PendingCount>()
  /** The first refusal of a change for a missing permission. */
  missingPermission: MissingPermission | undefined
  readonly #outcomes = new Map<Change, Outcome>()

  get = (change: Change): Outcome => this.#outcomes.get(change) ?? {result: 'skipped'}
  isPending = (change: Change): boolean => !this.#outcomes.has(change)
  isDone = (change: Change): boolean => this.get(change).result === 'done'
  hasFailed = (change: Change): boolean => this.get(change).result === 'failed'

  complete(change: Change): void {
    this.#outcomes.set(change, {result: 'done'})
  }

  fail(change: Change, error: string): void {
    this.#outcomes.set(change, {result: 'failed', error})
  }

  /** Marks a change as failed. Rethrows any error other than a ToolError, because that is a bug. */
  failWith(change: Change, error: unknown): void {
    if (!(error instanceof ToolError)) throw error
    this.missingPermission ??= MissingPermission.findInCauses(error)
    // The broker's reason is more specific than the request, which may have included other objects.
    this.fail(change, error instanceof HttpError && error.reason !== '' ? error.reason : error.message)
  }
}
