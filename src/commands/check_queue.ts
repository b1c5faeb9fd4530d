import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {CheckCommand} from '../cli/base/check.ts'
import {assertComplete, listInAllVhosts} from '../cli/lists/all_vhosts.ts'
import {listQueueItems} from '../cli/lists/queue_items.ts'
import {extensionFlags, repeatable, timeout, vhost} from '../cli/parser/flags.ts'
import {parseSelection, type Selection} from '../cli/views/conditions.ts'
import {checkQueues, mayBeUnresponsive, parseLimits, QueueLimits, toCheckResult} from '../cli/views/queue_check.ts'
import {queueColumns} from '../cli/views/queues.ts'
import * as consumers from '../client/api/consumers.ts'
import {awaitConsumers} from '../client/api/new_consumers.ts'
import type {Queue} from '../client/api/queues/index.ts'
import * as queues from '../client/api/queues/index.ts'
import {listUnavailable, withoutDrainedMembers} from '../client/api/queues/unavailable.ts'
import {withZeroRates} from '../client/api/statistics.ts'
import {ignoreNotFound} from '../client/broker_errors.ts'
import {collectionDelayMs, statisticsDelayMs} from '../client/data_sources.ts'
import {isAddressable} from '../client/http/path.ts'
import {clock} from '../lib/clock.ts'
import {UsageError} from '../lib/errors.ts'
import {toExactPattern} from '../model/byte_pattern.ts'
import {mqttQos0Type, totalFields} from '../model/queue_counts.ts'
import {type CheckResult, hasPassed} from '../output/check_result.ts'

const limitFlag = (summary: string) => repeatable({helpValue: '<column=number>', summary})

interface Outcome {
  result: CheckResult
  checked: Queue[]
}

const fail = (summary: string): Outcome => ({result: toCheckResult({status: 'CRITICAL', summary}), checked: []})

export default class CheckQueue extends CheckCommand<typeof CheckQueue> {
  static override isExtension = true
  static override summary = 'Fail unless a queue is running and meets the given conditions'
  static override description =
    'Fail unless a queue is running and meets the given conditions on list_queues columns. Combine it with await to wait until it passes. Before RabbitMQ 3.13.1, one unresponsive queue makes it fail for all classic queues of the virtual host'
  static override usage =
    'check_queue <queue>|--match <regexp> [<condition> ...] [--min <column>=<number>] [--max <column>=<number>] [--vhost <vhost>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> -p orders invoices state=running --max messages=1000',
    '<%= config.bin %> <%= command.id %> jobs --warn-max messages=9 --max messages=99 -o nagios',
    "<%= config.bin %> <%= command.id %> --all-vhosts --match '[.]dlq$' --max messages=100",
  ]
  static override limitation =
    'counts can be a few seconds old; with await, they must hold for six seconds, and sizes for eleven; it waits 5.5 seconds before it passes on zero consumers'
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
    ...extensionFlags({
      match: Flags.string({
        helpValue: '<regexp>',
        summary: 'Check all queues whose name matches, instead of <queue>; fails if none does',
      }),
      'all-vhosts': Flags.boolean({summary: 'Check the queues of all virtual hosts', exclusive: ['vhost']}),
    }),
    where: repeatable({
      helpValue: '<condition>',
      summary: 'With --match: apply the limits only to the queues that meet this, such as consumers=0; can be repeated',
      dependsOn: ['match'],
    }),
    min: limitFlag('Minimum value of a column; can be repeated'),
    max: limitFlag('Maximum value of a column; can be repeated'),
    'warn-min': limitFlag('Like --min, but only warn'),
    'warn-max': limitFlag('Like --max, but only warn'),
    ...timeout,
  }
  static columns = queueColumns

  #limits!: QueueLimits
  /** Selects the queues of --match or --all-vhosts; `undefined` for a single queue. */
  #selection: Selection | undefined
  /** The conditions of --where. */
  #filter!: Selection

  protected override validate() {
    const {min, max, 'warn-min': warnMin, 'warn-max': warnMax, 'all-vhosts': isAllVhosts} = this.flags
    const conditions = this.args.condition as string[] | undefined
    this.#limits = new QueueLimits(parseLimits(min, max, conditions), parseLimits(warnMin, warnMax))
    this.#filter = parseLimits([], [], this.flags.where)
    // Otherwise the queues that --where finds would pass.
    if (this.flags.where && this.#limits.conditions.length === 0)
      throw new UsageError('--where only selects queues: add what they must meet, such as --max messages=0')
    const match = this.flags.match ?? (isAllVhosts ? toExactPattern(this.args.queue) : undefined)
    this.#selection = match === undefined ? undefined : parseSelection({match}, queueColumns, 'name')
  }

  /** A condition on a number must hold for longer than the tick of a quorum queue, and on a size, than the statistics lag. */
  override get stableSeconds() {
    const numeric = this.#limits.critical.conditions.filter(({isNumeric}) => isNumeric)
    if (numeric.some(({column}) => column.startsWith('message_bytes'))) return Math.ceil(statisticsDelayMs / 1000)
    return numeric.length > 0 ? 6 : 0
  }

  /** The virtual host to check; `undefined` for all. */
  get #vhost() {
    return this.flags['all-vhosts'] ? undefined : this.flags.vhost
  }

  protected override async probe(): Promise<CheckResult> {
    const dueAt = clock.now() + collectionDelayMs
    const check = () => (this.#selection ? this.#checkMatching(this.#selection) : this.#checkNamed())
    const {result, checked} = await check()
    const mayChange = hasPassed(result) && checked.some((queue) => this.#limits.reliesOnNoConsumers(queue))
    if (!mayChange || this.scope.isRepeated) return result
    return (await awaitConsumers(this.client, {kind: 'client', vhost: this.#vhost, dueAt}))
      ? (await check()).result
      : result
  }

  async #checkNamed(): Promise<Outcome> {
    const {client} = this
    const {vhost} = this.flags
    const name = this.args.queue
    const fields = this.#limits.requiredFields
    const [[found], [outage]] = await Promise.all([
      queues.list(client, vhost, fields, {name}).then((listed) => withZeroRates(client, listed, fields, 'consumers')),
      listUnavailable(client, vhost, [name], mayBeUnresponsive),
    ])
    if (!found) return fail(`there is no queue '${name}' in vhost '${vhost}'.`)
    const queue = {...(outage ? {...found, ...outage} : await this.#withListedConsumers(found, fields)), vhost}
    const metrics = async () =>
      this.#limits.toMetrics(queue, outage ? undefined : await queues.find(client, vhost, name, totalFields))
    return {result: {...toCheckResult(this.#limits.judge(queue)), metrics}, checked: [queue]}
  }

  async #checkMatching(selection: Selection): Promise<Outcome> {
    const {client} = this
    const fields = [...new Set([...this.#limits.requiredFields, ...this.#filter.requiredFields, ...totalFields])]
    const list = async (vhost: string | undefined) => {
      const listed = await listQueueItems(client, vhost, fields, (all, options) =>
        queues.list(client, vhost, all, options),
      )
      return listed.filter((queue) => selection.includes(queue))
    }
    let hidden: string[] = []
    const onOmitted = (vhosts: string[]) => (hidden = vhosts)
    const vhost = this.#vhost
    const batches =
      vhost === undefined
        ? listInAllVhosts(client, {list, growsWithTopology: true, conditions: [], onOmitted})
        : [list(vhost)]
    const matching = await withoutDrainedMembers(client, (await Array.fromAsync(batches)).flat())
    const checked = matching.filter((queue) => this.#filter.includes(queue) || this.#filter.findUnknown(queue))
    const result = checkQueues(this.#limits, checked)
    if (hasPassed(result)) await assertComplete(client, hidden, 'check', 'noPermission')
    if (matching.length > 0) return {result, checked}
    const pattern = this.flags.match ?? this.args.queue
    return fail(`no queue in ${vhost === undefined ? 'any virtual host' : `vhost '${vhost}'`} matches '${pattern}'.`)
  }

  async #withListedConsumers(queue: Queue, fields: string[]): Promise<Queue> {
    if (!fields.includes('consumers') || queue.type === mqttQos0Type) return queue
    const {vhost} = this.flags
    if (![vhost, queue.name].every(isAddressable)) return (await consumers.fetchListedCounts(this.client, vhost))(queue)
    const listed = await ignoreNotFound(consumers.listOfQueue(this.client, {vhost, name: queue.name}))
    return consumers.withListedCount(queue, listed?.length)
  }
}
