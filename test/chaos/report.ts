import {defaultScale, type FaultName, faultNames, type OperationName, operationNames} from './plan.ts'
import type {FaultReport} from './round.ts'

/** Numbers of messages. Except for the losses, they describe only the tested virtual host. */
export interface MessageCounts {
  confirmed: number
  /** The losses that the control virtual host does not explain, and that are therefore attributed to rmqctl. */
  lost: number
  /** The other losses in both virtual hosts. */
  lostByBroker: number
  unreachable: number
  duplicated: number
}

export interface RoundResult extends FaultReport {
  /** The RabbitMQ version. */
  broker: string
  round: number
  nodeCount: number
  /** The planned rate of each publisher, in messages per second. */
  publishRate: number
  /** The median rate of the slowest publisher, in confirms per second. */
  measuredRate: number
  operation: OperationName
  /** The planned faults. */
  faults: FaultName[]
  /** Absent if the round ended before the messages were counted. */
  counts?: MessageCounts
  /** Empty if the round has passed. */
  problems: string[]
  seconds: number
}

/** Formats a result as one line, and one more for each problem. */
export function formatResult(result: RoundResult): string {
  const {round, operation, faults, faultsHit, wasSplit, exitCodes, counts, measuredRate, problems, seconds} = result
  const notes = [`${faultsHit.length} of ${faults.length} hit`, ...(wasSplit ? ['split brain'] : [])]
  const parts = [
    `${operation}, ${faults.join(' and ')} (${notes.join(', ')})`,
    `exit ${exitCodes.map((code) => code ?? 'killed').join(', ')}`,
    counts ? formatCounts(counts) : 'not counted',
    `${measuredRate} messages/s`,
    `${seconds} s`,
  ]
  const line = `round ${round} ${problems.length === 0 ? 'ok' : 'FAILED'}: ${parts.join('; ')}`
  return [line, ...problems.map((problem) => `  ${problem}`)].join('\n')
}

const formatCounts = ({confirmed, lost, lostByBroker, unreachable, duplicated}: MessageCounts) =>
  `${confirmed} confirmed, ${lost} lost, ${lostByBroker} lost by RabbitMQ, ${unreachable} unreachable, ${duplicated} duplicated`

type Row = [label: string, isSelected: (result: RoundResult) => boolean]

/** A round counts for a fault only if the fault hit, and for a rate only if its publishers reached 90% of it. */
function listRows(results: readonly RoundResult[]): Row[] {
  const listValues = <T>(read: (result: RoundResult) => T) => [...new Set(results.map(read))].sort()
  const highRates = listValues(({publishRate}) => publishRate).filter((rate) => rate !== defaultScale.publishRate)
  return [
    ...listValues(({broker}) => broker).map((version): Row => [`RabbitMQ ${version}`, (it) => it.broker === version]),
    ...listValues(({nodeCount}) => nodeCount).map((count): Row => [`${count} nodes`, (it) => it.nodeCount === count]),
    ['No fault hit', (it) => it.faultsHit.length === 0],
    ['One fault', (it) => it.faultsHit.length === 1],
    ['Two faults', (it) => it.faultsHit.length === 2],
    ...highRates.map(
      (rate): Row => [`${rate} messages a second`, (it) => it.publishRate === rate && it.measuredRate >= 0.9 * rate],
    ),
    ...operationNames.map((name): Row => [`\`${name}\``, (it) => it.operation === name]),
    ...faultNames.map((name): Row => [`\`${name}\``, (it) => it.faultsHit.includes(name)]),
    ['**Total**', () => true],
  ]
}

const columns: Record<string, (result: RoundResult) => number> = {
  Rounds: () => 1,
  Failed: ({problems}) => Number(problems.length > 0),
  'Not counted': ({counts}) => Number(!counts),
  Confirmed: ({counts}) => counts?.confirmed ?? 0,
  'Lost by rmqctl': ({counts}) => counts?.lost ?? 0,
  'Lost by RabbitMQ': ({counts}) => counts?.lostByBroker ?? 0,
  Unreachable: ({counts}) => counts?.unreachable ?? 0,
  Duplicated: ({counts}) => counts?.duplicated ?? 0,
}

/** Formats the totals by version, size, operation and fault as a Markdown table. Rows without rounds are omitted. */
export function formatSummary(results: readonly RoundResult[]): string {
  const rows = listRows(results).flatMap(([label, isSelected]) => {
    const selected = results.filter(isSelected)
    const sums = Object.values(columns).map((count) => selected.reduce((sum, result) => sum + count(result), 0))
    return selected.length > 0 ? [[label, ...sums.map((sum) => sum.toLocaleString('en-GB'))]] : []
  })
  const titles = Object.keys(columns)
  return [['Rounds with', ...titles], ['---', ...titles.map(() => '---:')], ...rows]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n')
}
