import * as Args from '@oclif/core/args'
import {CheckCommand} from '../cli/base/check.js'
import {repeatable, timeout, vhost} from '../cli/parser/flags.js'
import {type Condition, limitsConsumers, parseSelection, type Selection} from '../cli/views/conditions.js'
import {queueColumns} from '../cli/views/queues.js'
import * as consumers from '../client/api/consumers.js'
import {awaitConsumers} from '../client/api/new_consumers.js'
import type {Queue} from '../client/api/queues/index.js'
import * as queues from '../client/api/queues/index.js'
import {listUnavailable} from '../client/api/queues/unavailable.js'
import {withZeroRates} from '../client/api/statistics.js'
import {ignoreNotFound} from '../client/broker_errors.js'
import {collectionDelayMs} from '../client/data_sources.js'
import {isAddressable} from '../client/http/path.js'
import {clock} from '../lib/clock.js'
import {isNumber} from '../lib/erlang/term.js'
import {countsFromStatistics} from '../model/queue.js'
import {
  countOf,
  describeOutage,
  isAvailable,
  mqttQos0Type,
  totalFields,
  withOutageState,
} from '../model/queue_counts.js'
import {formatCell} from '../output/cell.js'
import type {CheckResult} from '../output/check_result.js'
import {findColumn, readKnownCell} from '../output/columns.js'
import type {Metric, Range} from '../output/nagios.js'

const limitFlag = (summary: string) => repeatable({helpValue: '<column=number>', summary})

const fail = (summary: string): CheckResult => ({
  status: 'CRITICAL',
  summary,
  layout: 'inline',
  object: {result: 'error', message: summary},
})

/**
 * One unresponsive queue blocks the listing of current counts for all queues. Before 3.13.1, the API cannot query a
 * single classic queue, so every classic queue in that listing is a suspect.
 */
const mayBeUnresponsive = (queue: Queue) => queue.type === 'classic' && queue[countsFromStatistics] === 'blocked'

export default class CheckQueue extends CheckCommand<typeof CheckQueue> {
  static override isExtension = true
  static override summary = 'Fail unless a queue is running and meets the given conditions'
  static override description =
    'Fail unless a queue is running and meets the given conditions on list_queues columns. Combine it with await to wait until it passes. Before RabbitMQ 3.13.1, one unresponsive queue makes it fail for all classic queues of the virtual host'
  static override usage =
    'check_queue <queue> [<condition> ...] [--min <column>=<number>] [--max <column>=<number>] [--vhost <vhost>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> -p orders invoices state=running --max messages=1000',
    '<%= config.bin %> <%= command.id %> jobs --warn-max messages=9 --max messages=99 -o nagios',
  ]
  static override limitation =
    'counts can be a few seconds old; with await, they must hold for six seconds; it waits 5.5 seconds before it passes on zero consumers'
  static override ignoresDryRun = true
  static override guides = ['queues']
  static override access = 'the management tag and access to the virtual host'
  static override args = {
    queue: Args.string({required: true, description: 'Name of the queue'}),
    condition: Args.string({
      multiple: true,
      description: "Condition on a column, such as messages=0 or 'memory<100MB'",
    }),
  }
  static override flags = {
    ...vhost,
    min: limitFlag('Minimum value of a column; can be repeated'),
    max: limitFlag('Maximum value of a column; can be repeated'),
    'warn-min': limitFlag('Like --min, but only warn'),
    'warn-max': limitFlag('Like --max, but only warn'),
    ...timeout,
  }
  static columns = queueColumns

  #critical = parseLimits()
  #warning = parseLimits()

  protected override validate() {
    const {min, max, 'warn-min': warnMin, 'warn-max': warnMax} = this.flags
    this.#critical = parseLimits(min, max, this.args.condition as string[] | undefined)
    this.#warning = parseLimits(warnMin, warnMax)
  }

  /** A condition on a number must hold for longer than the tick of a quorum queue. */
  override get stableSeconds() {
    return this.#critical.conditions.some(({isNumeric}) => isNumeric) ? 6 : 0
  }

  protected override async probe(): Promise<CheckResult> {
    const dueAt = clock.now() + collectionDelayMs
    const {reliesOnNoConsumers, ...result} = await this.#check()
    if (!reliesOnNoConsumers || this.scope.isRepeated) return result
    return (await awaitConsumers(this.client, {kind: 'client', vhost: this.flags.vhost, dueAt}))
      ? this.#check()
      : result
  }

  async #check(): Promise<CheckResult & {reliesOnNoConsumers?: boolean}> {
    const {client} = this
    const critical = this.#critical
    const warning = this.#warning
    const {vhost} = this.flags
    const name = this.args.queue
    const subject = `'${name}' in vhost '${vhost}'`
    const fields = [...new Set(['name', ...critical.requiredFields, ...warning.requiredFields])]
    const [[found], [outage]] = await Promise.all([
      queues.list(client, vhost, fields, {name}).then((listed) => withZeroRates(client, listed, fields, 'consumers')),
      listUnavailable(client, vhost, [name], mayBeUnresponsive),
    ])
    if (!found) return fail(`there is no queue ${subject}.`)
    if (outage && isAvailable(outage))
      return {...fail(`queue ${subject} may be the one that is unresponsive.`), status: 'UNKNOWN'}
    const queue = outage ? withOutageState({...found, ...outage}) : await this.#withListedConsumers(found, fields)
    const metrics = async () => {
      const totals = outage ? undefined : await queues.find(client, vhost, name, totalFields)
      return toQueueMetrics(queue, totals, warning, critical)
    }
    if (outage && !critical.conditions.some(({column}) => column === 'state'))
      return {...fail(`${describeOutage(outage)}.`), metrics}
    const [violations, warnings] = [critical, warning].map((limits) => limits.listViolations(queue).join('; '))
    if (violations) return {...fail(`queue ${subject}: ${violations}.`), metrics}
    const reliesOnNoConsumers = reliesOnZero(queue, [...critical.conditions, ...warning.conditions])
    if (!warnings) return {status: 'OK', summary: `Queue ${subject} is as expected.`, metrics, reliesOnNoConsumers}
    const summary = `queue ${subject}: ${warnings}.`
    const text = `Warning: ${summary}`
    return {status: 'WARNING', summary, metrics, text, object: {result: 'ok', message: text}, reliesOnNoConsumers}
  }

  async #withListedConsumers(queue: Queue, fields: string[]): Promise<Queue> {
    if (!fields.includes('consumers') || queue.type === mqttQos0Type) return queue
    const {vhost} = this.flags
    if (![vhost, queue.name].every(isAddressable)) return (await consumers.fetchListedCounts(this.client, vhost))(queue)
    const listed = await ignoreNotFound(consumers.listOfQueue(this.client, {vhost, name: queue.name}))
    return consumers.withListedCount(queue, listed?.length)
  }
}

/** Whether a queue without consumers meets all conditions on them, but might not with consumers that are not listed yet. */
function reliesOnZero(queue: Queue, conditions: Condition[]): boolean {
  const acceptsZero = ({column, findViolation}: Condition) => column !== 'consumers' || findViolation(0) === undefined
  return countOf(queue, 'consumers') === 0 && conditions.some(limitsConsumers) && conditions.every(acceptsZero)
}

function parseLimits(min: string[] = [], max: string[] = [], conditions: string[] = []): Selection {
  const texts = [
    ...conditions,
    ...min.map((text) => text.replace('=', '>=')),
    ...max.map((text) => text.replace('=', '<=')),
  ]
  return parseSelection({where: texts}, queueColumns, 'name')
}

/** @param totals `queue` with its message counts, or `undefined` if they are unknown */
function toQueueMetrics(queue: Queue, totals: Queue | undefined, warning: Selection, critical: Selection): Metric[] {
  const values = new Map<string, Metric['value']>()
  for (const column of totalFields) values.set(column, totals ? countOf(totals, column) : 'unknown')
  for (const {column, isNumeric} of [...critical.conditions, ...warning.conditions]) {
    const value = readKnownCell(findColumn(queueColumns, column), queue)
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
