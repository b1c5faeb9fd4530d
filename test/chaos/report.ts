import {countLost, type Tally} from './check.js'
import {faultNames, operationNames, type RoundPlan} from './plan.js'
import type {FaultReport} from './round.js'

export interface RoundResult extends FaultReport {
  plan: RoundPlan
  /** Absent if the round ended before the messages were counted. */
  tallies?: {tested: Tally; control: Tally}
  /** Empty if the round has passed. */
  problems: string[]
  seconds: number
}

/** Formats a result as one line, and one more for each problem. */
export function formatResult({plan, hasHit, wasSplit, exitCodes, tallies, problems, seconds}: RoundResult): string {
  const {name, timing, isLong} = plan.fault
  const notes = [timing, isLong ? 'long' : 'short', ...(hasHit ? [] : ['MISSED']), ...(wasSplit ? ['split brain'] : [])]
  const counts = tallies
    ? `${tallies.tested.confirmed} confirmed, ${countLost(tallies.tested)} lost, ${tallies.tested.unreachable} unreachable, ${tallies.tested.duplicated} duplicated; control: ${countLost(tallies.control)} lost`
    : 'not counted'
  const exits = exitCodes.map((code) => code ?? 'killed').join(', ')
  const status = problems.length === 0 ? 'ok' : 'FAILED'
  const line = `round ${plan.round} ${status}: ${plan.operation}, ${name} (${notes.join(', ')}); exit ${exits}; ${counts}; ${seconds} s`
  return [line, ...problems.map((problem) => `  ${problem}`)].join('\n')
}

/** Formats the totals for each operation and each fault as a Markdown table. */
export function formatSummary(results: readonly RoundResult[]): string {
  const formatRow = (label: string, selected: readonly RoundResult[]) => {
    const tallies = selected.flatMap((result) => result.tallies ?? [])
    const sum = (count: (item: (typeof tallies)[number]) => number) =>
      tallies.reduce((total, item) => total + count(item), 0)
    const cells = [
      selected.length,
      selected.filter(({hasHit}) => hasHit).length,
      selected.filter(({problems}) => problems.length > 0).length,
      sum(({tested}) => tested.confirmed),
      sum(({tested}) => countLost(tested)),
      sum(({tested}) => tested.unreachable),
      sum(({tested}) => tested.duplicated),
      sum(({control}) => countLost(control)),
    ]
    return `| ${label} | ${cells.join(' | ')} |`
  }
  return [
    '| | rounds | fault hit | failed | confirmed | lost | unreachable | duplicated | lost in control queues |',
    `|${' --- |'.repeat(9)}`,
    ...operationNames.map((name) =>
      formatRow(
        name,
        results.filter(({plan}) => plan.operation === name),
      ),
    ),
    ...faultNames.map((name) =>
      formatRow(
        name,
        results.filter(({plan}) => plan.fault.name === name),
      ),
    ),
    formatRow('all', results),
  ].join('\n')
}
