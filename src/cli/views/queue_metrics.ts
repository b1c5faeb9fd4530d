import type {Queue} from '../../client/api/queues/index.js'
import {isNumber} from '../../lib/erlang/term.js'
import {countOf} from '../../model/queue_counts.js'
import {formatCell} from '../../output/cell.js'
import type {Columns} from '../../output/columns.js'
import type {Metric, Range} from '../../output/nagios.js'
import type {Selection} from './conditions.js'
import {queueColumns} from './queues.js'

const countColumns = ['messages', 'messages_ready', 'messages_unacknowledged'] as const

/**
 * The performance data of `check_queue`: the message counts, and each column that is compared with a number.
 *
 * @param queue has the fields that the conditions read
 * @param totals has the message counts
 */
export function toQueueMetrics(
  queue: Queue,
  totals: Queue | undefined,
  warning: Selection,
  critical: Selection,
): Metric[] {
  const values = new Map<string, Metric['value']>()
  for (const column of countColumns) values.set(column, totals ? countOf(totals, column) : 'unknown')
  for (const {column, isNumeric} of [...critical.conditions, ...warning.conditions]) {
    const value = (queueColumns as Columns<Queue>)[column]?.read(queue) ?? null
    if (isNumeric) values.set(column, isNumber(value) ? Number(formatCell(value)) : 'unknown')
  }
  return [...values].map(([label, value]) => ({
    label,
    value,
    unit: /^(memory|message_bytes)/.test(label) ? 'B' : undefined,
    warning: findRange(warning, label),
    critical: findRange(critical, label),
  }))
}

function findRange({conditions}: Selection, column: string): Range {
  const relevant = conditions.filter((condition) => condition.column === column)
  return {
    min: Math.max(...relevant.flatMap(({min}) => min ?? [])),
    max: Math.min(...relevant.flatMap(({max}) => max ?? [])),
  }
}
