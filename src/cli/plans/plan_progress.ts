import {clock} from '../../lib/clock.ts'
import {formatApproximateDuration} from '../../lib/numbers.ts'
import {concurrency} from '../../lib/parallel.ts'
import {pluralize} from '../../lib/text.ts'
import {describeItem} from '../../operations/definitions/load/naming.ts'
import type {Outcomes} from '../../operations/definitions/plan/outcomes.ts'
import type {Change} from '../../operations/definitions/plan/plan.ts'

/** How long to observe replacements before estimating the time left from their rate. */
const minSampleMs = 3000

/** Describes how far a plan has been applied, for the progress line. */
export class PlanProgress {
  /** When a replacement was first seen, and how many were done by then. */
  #start: {time: number; doneCount: number} | undefined

  /** Returns a line such as `3 of 7 changes done, about 20 seconds left, now queue "orders"`; '' without changes. */
  describe(changes: readonly Change[], outcomes: Outcomes): string {
    if (changes.length === 0) return ''
    const doneCount = changes.filter((change) => !outcomes.isPending(change)).length
    const parts = [`${doneCount} of ${pluralize(changes.length, 'change')} done`]
    const replacements = changes.filter(({action}) => action === 'replace')
    const remainingMs = this.#estimateRemainingMs(replacements, outcomes)
    if (remainingMs !== undefined) parts.push(`about ${formatApproximateDuration(remainingMs)} left`)
    const [first, ...others] = changes.filter((change) => outcomes.inFlight.has(change))
    if (first)
      parts.push(
        `now ${others.length < concurrency ? describeItem(first) : `${others.length + 1} ${first.kind.plural}`}`,
      )
    return parts.join(', ')
  }

  /** Only replacements count, since the other changes are much faster. */
  #estimateRemainingMs(replacements: readonly Change[], {shares, isPending}: Outcomes): number | undefined {
    if (shares.size === 0) return undefined
    const doneCount = replacements.reduce((sum, change) => sum + (isPending(change) ? (shares.get(change) ?? 0) : 1), 0)
    this.#start ??= {time: clock.now(), doneCount}
    const [elapsedMs, advance] = [clock.now() - this.#start.time, doneCount - this.#start.doneCount]
    if (elapsedMs < minSampleMs || advance <= 0 || doneCount >= replacements.length) return undefined
    return (elapsedMs * (replacements.length - doneCount)) / advance
  }
}
