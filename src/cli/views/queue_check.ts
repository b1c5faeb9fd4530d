import {compareBytes} from '../../lib/byte_order.ts'
import {groupValues} from '../../lib/collections.ts'
import {isNumber, termMap} from '../../lib/erlang/term.ts'
import {formatCount, formatQuantity} from '../../lib/numbers.ts'
import {selectPlural} from '../../lib/text.ts'
import {countsFromStatistics, type Queue} from '../../model/queue.ts'
import {countOf, describeOutage, isAvailable, totalFields, withOutageState} from '../../model/queue_counts.ts'
import {formatCell} from '../../output/cell.ts'
import type {CheckResult} from '../../output/check_result.ts'
import {findColumn, readKnownCell} from '../../output/columns.ts'
import type {Metric, Range} from '../../output/nagios.ts'
import {type Condition, limitsConsumers, parseSelection, type Selection} from './conditions.ts'
import {queueColumns} from './queues.ts'

/** The result of a check for one queue. Unless it is OK, `summary` starts in lower case. */
type Verdict = Pick<CheckResult, 'status' | 'summary'>

/**
 * One unresponsive queue blocks the listing of current counts for all queues. Before 3.13.1, the API cannot query a
 * single classic queue, so every classic queue in that listing is a suspect.
 */
export const mayBeUnresponsive = (queue: Queue): boolean =>
  queue.type === 'classic' && queue[countsFromStatistics] === 'blocked'

/** Parses --min, --max and plain conditions on queues. @throws UsageError */
export function parseLimits(min: string[] = [], max: string[] = [], conditions: string[] = []): Selection {
  const texts = [
    ...conditions,
    ...min.map((text) => text.replace('=', '>=')),
    ...max.map((text) => text.replace('=', '<=')),
  ]
  return parseSelection({where: texts}, queueColumns, 'name')
}

/** The conditions of `check_queue`, and what follows from them for a queue. */
export class QueueLimits {
  readonly conditions: readonly Condition[]
  readonly requiredFields: string[]
  readonly critical: Selection
  readonly warning: Selection

  constructor(critical: Selection, warning: Selection) {
    this.critical = critical
    this.warning = warning
    this.conditions = [...critical.conditions, ...warning.conditions]
    this.requiredFields = [...new Set(['name', ...critical.requiredFields, ...warning.requiredFields])]
  }

  /** A queue that is not running fails, unless a condition tests its state. */
  judge(listed: Queue): Verdict {
    const queue = isAvailable(listed) ? listed : withOutageState(listed)
    const subject = `'${queue.name}' in vhost '${queue.vhost}'`
    if (isAvailable(queue) && mayBeUnresponsive(queue))
      return {status: 'UNKNOWN', summary: `queue ${subject} may be the one that is unresponsive.`}
    if (!isAvailable(queue) && !this.critical.conditions.some(({column}) => column === 'state'))
      return {status: 'CRITICAL', summary: `${describeOutage(queue)}.`}
    const [violations, warnings] = [this.critical, this.warning].map((limits) =>
      limits.listViolations(queue).join('; '),
    )
    if (violations) return {status: 'CRITICAL', summary: `queue ${subject}: ${violations}.`}
    if (warnings) return {status: 'WARNING', summary: `queue ${subject}: ${warnings}.`}
    return {status: 'OK', summary: `Queue ${subject} is as expected.`}
  }

  /** Whether a queue without consumers meets all conditions on them, but might not with consumers that are not listed yet. */
  reliesOnNoConsumers(queue: Queue): boolean {
    const {conditions} = this
    const acceptsZero = ({column, findViolation}: Condition) => column !== 'consumers' || findViolation(0) === undefined
    return countOf(queue, 'consumers') === 0 && conditions.some(limitsConsumers) && conditions.every(acceptsZero)
  }

  /** @param totals `queue` with its message counts, or `undefined` if they are unknown */
  toMetrics(queue: Queue, totals: Queue | undefined): Metric[] {
    const values = new Map<string, Metric['value']>()
    for (const column of totalFields) values.set(column, totals ? countOf(totals, column) : 'unknown')
    for (const {column, isNumeric} of this.conditions) {
      const value = readKnownCell(findColumn(queueColumns, column), queue)
      if (isNumeric) values.set(column, isNumber(value) ? Number(formatCell(value)) : 'unknown')
    }
    return [...values].map(([label, value]) => ({
      label,
      value,
      unit: /^(memory|message_bytes)/.test(label) ? 'B' : undefined,
      warning: findRange(this.warning, label),
      critical: findRange(this.critical, label),
    }))
  }

  /**
   * Returns the highest value of each metric, and the lowest if it has a lower bound. One label for each queue would
   * exceed what NRPE passes on, and change with the queues.
   */
  toExtremeMetrics(queues: readonly Queue[]): Metric[] {
    const metrics = queues.flatMap((queue) => this.toMetrics(queue, queue))
    return groupValues(metrics, ({label}) => label).flatMap((group) => {
      const [{label, ...metric}] = group
      const values = group
        .map(({value}) => value)
        .filter((value) => value !== 'unknown')
        .sort((a, b) => a - b)
      const [min = 'unknown', max = 'unknown'] = values.length < group.length ? [] : [values[0], values.at(-1)]
      const highest: Metric = {...metric, label: `max_${label}`, value: max}
      const hasLowerBound = this.conditions.some(
        ({column, findViolation}) => column === label && findViolation(-Number.MAX_SAFE_INTEGER),
      )
      return hasLowerBound ? [{...highest, label: `min_${label}`, value: min}, highest] : [highest]
    })
  }
}

function findRange({conditions}: Selection, column: string): Range {
  const relevant = conditions.filter((condition) => condition.column === column)
  return {
    min: Math.max(...relevant.flatMap(({min}) => min ?? [])),
    max: Math.min(...relevant.flatMap(({max}) => max ?? [])),
  }
}

/** Adds the text and the object to the verdict on a queue, or on several. */
export function toCheckResult({status, summary}: Verdict, details: CheckResult['object'] = {}): CheckResult {
  if (status === 'OK') return {status, summary, object: {result: 'ok', ...details}}
  if (status !== 'WARNING')
    return {status, summary, layout: 'inline', object: {result: 'error', message: summary, ...details}}
  const text = `Warning: ${summary}`
  return {status, summary, text, object: {result: 'ok', message: text, ...details}}
}

/** Checks several queues. The result has the worst status, and names the queues that are not OK, worst first. */
export function checkQueues(limits: QueueLimits, queues: readonly Queue[]): CheckResult {
  const verdicts = queues
    .toSorted((a, b) => compareBytes(a.vhost, b.vhost) || compareBytes(a.name, b.name))
    .map((queue) => ({queue, ...limits.judge(queue)}))
  const faults = ['CRITICAL', 'UNKNOWN', 'WARNING'].flatMap((status) =>
    verdicts.filter((each) => each.status === status),
  )
  const warningCount = faults.filter(({status}) => status === 'WARNING').length
  const total = formatQuantity(queues.length, 'matching queue')
  const summary =
    faults.length === 0
      ? `${total} ${selectPlural(queues, 'is', 'are')} as expected.`
      : `${formatCount(faults.length)} of ${total} ${selectPlural(faults, 'is', 'are')} not as expected.`
  const result = toCheckResult(
    {status: faults[0]?.status ?? 'OK', summary},
    {
      checked: queues.length,
      queues: faults.map(({queue: {vhost, name}, status, summary: message}) => termMap({vhost, name, status, message})),
    },
  )
  const counts = [
    {label: 'queues', value: queues.length},
    {label: 'failed', value: faults.length - warningCount},
    {label: 'warnings', value: warningCount},
  ]
  return {
    ...result,
    details: faults.map(({summary}) => `  ${summary}`),
    metrics: async () => [...counts, ...limits.toExtremeMetrics(queues)],
  }
}
