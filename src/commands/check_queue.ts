import * as Args from '@oclif/core/args'
import {CheckCommand} from '../cli/base/check.js'
import {repeatable, timeout, vhost} from '../cli/parser/flags.js'
import {parseCondition, Selection} from '../cli/views/conditions.js'
import {queueColumns} from '../cli/views/queues.js'
import {ignoreNotFound} from '../client/api/broker_errors.js'
import {describeOutage, withOutageState} from '../client/api/queue_counts.js'
import * as queues from '../client/api/queues.js'
import {listUnavailable} from '../client/api/unavailable_queues.js'

const limitFlag = (summary: string) => repeatable({helpValue: '<column=number>', summary})

const fail = (message: string) => ({passed: false, message: `Error: ${message}`, object: {result: 'error', message}})

export default class CheckQueue extends CheckCommand<typeof CheckQueue> {
  static override isExtension = true
  static override summary = 'Fail unless a queue is running and its columns have certain values'
  static override description =
    'Fail unless a queue exists and its columns have certain values. The columns are those of list_queues. Repeat it with await until it passes'
  static override usage =
    'check_queue <queue> [<condition> ...] [--min <column>=<number>] [--max <column>=<number>] [--vhost <vhost>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> -p orders invoices state=running --max messages=1000',
  ]
  static override limitation = 'counts can be a few seconds old; with await, they must hold for six seconds'
  static override ignoresDryRun = true
  static override guides = ['queues']
  static override access = 'the management tag and access to the virtual host'
  static override args = {
    queue: Args.string({required: true, description: 'Name of the queue'}),
    condition: Args.string({
      multiple: true,
      description: "What must be true of a column, such as messages=0 or 'memory<100MB'",
    }),
  }
  static override flags = {
    ...vhost,
    min: limitFlag('Column and the least number it may have; can be repeated'),
    max: limitFlag('Column and the greatest number it may have; can be repeated'),
    ...timeout,
  }
  static columns = queueColumns

  private expected = new Selection([], queueColumns)

  protected override validate() {
    const {min = [], max = []} = this.flags
    const conditions = [
      ...((this.args.condition as string[] | undefined) ?? []),
      ...min.map((text) => text.replace('=', '>=')),
      ...max.map((text) => text.replace('=', '<=')),
    ].map((text) => parseCondition(text, queueColumns))
    this.expected = new Selection(conditions, queueColumns)
  }

  /** A quorum queue reports its counts every five seconds. */
  override get stableSeconds() {
    return this.expected.conditions.some(({isNumeric}) => isNumeric) ? 6 : 0
  }

  protected override async probe() {
    const {vhost} = this.flags
    const name = this.args.queue
    const fields = [...new Set(['name', ...this.expected.requiredFields])]
    const queue = await ignoreNotFound(queues.find(this.client, vhost, name, fields))
    if (!queue) return fail(`there is no queue '${name}' in vhost '${vhost}'.`)
    const outage = (await listUnavailable(this.client, vhost)).find((each) => each.name === name)
    if (outage && !fields.includes('state')) return fail(`${describeOutage(outage)}.`)
    const violations = this.expected.listViolations(outage ? withOutageState(outage) : queue)
    return violations.length > 0
      ? fail(`queue '${name}' in vhost '${vhost}': ${violations.join('; ')}.`)
      : {passed: true, message: `Queue '${name}' in vhost '${vhost}' is as expected.`}
  }
}
