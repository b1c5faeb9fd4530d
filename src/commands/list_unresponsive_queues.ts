import * as Flags from '@oclif/core/flags'
import {columnArgs, ListCommand} from '../cli/base/list.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {queueColumns} from '../cli/views/queues.ts'
import * as queues from '../client/api/queues/index.ts'
import {queueTimeoutMs} from '../client/api/queues/single.ts'
import {selectUnresponsive} from '../client/api/queues/unresponsive.ts'
import {assertSupported} from '../client/api/versions.ts'
import {UsageError} from '../lib/errors.ts'
import {needsQuorum} from '../model/queue.ts'
import {availabilityFields} from '../model/queue_counts.ts'
import {unavailable} from '../output/columns.ts'

const {name, type, durable, auto_delete, pid} = queueColumns

const replicaLimitation = 'shows whether a quorum queue or stream is available, but not whether its leader responds'

export default class ListUnresponsiveQueues extends ListCommand<typeof ListUnresponsiveQueues, queues.Queue> {
  static override summary = 'List the queues that do not respond in time'
  static override usage =
    'list_unresponsive_queues [--local] [--queue-timeout <seconds>] [<column> ...] [--no-table-headers]'
  static override aliases = ['diagnostics:list_unresponsive_queues']
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders name']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['queues', 'monitoring']
  static override limitation =
    `the API ${replicaLimitation}; before 3.13.1, it cannot name an unresponsive classic queue`
  static override access = 'the management tag and access to the virtual host'
  static override args = columnArgs
  static override flags = {
    local: Flags.boolean({summary: 'Check only the queues on the node itself'}),
    'queue-timeout': Flags.integer({helpValue: '<seconds>', summary: 'How long to wait for each queue (default: 15)'}),
    ...vhost,
    ...timeout,
  }
  static override printsRowByRow = true
  static override columns = {
    name,
    type,
    durable,
    auto_delete,
    arguments: queueColumns.arguments,
    pid,
    ...unavailable({recoverable_slaves: 'pid', recoverable_mirrors: 'pid'}),
  }
  static override defaultColumns = ['name']

  protected get listing() {
    return {subject: 'unresponsive queues', vhost: this.flags.vhost}
  }

  get #queueTimeoutMs() {
    const seconds = this.flags['queue-timeout']
    return seconds === undefined ? queueTimeoutMs : seconds * 1000
  }

  protected override async prepare() {
    await super.prepare()
    await this.via.prefer(replicaLimitation)
    if (this.#queueTimeoutMs <= 0) throw new UsageError('--queue-timeout must be at least 1')
  }

  protected override async items(requiredFields: string[], vhost: string | undefined) {
    const fields = [...requiredFields, 'vhost', 'leader', ...availabilityFields]
    const [records] = await Promise.all([
      queues.list(this.client, vhost, fields, {source: 'metadata'}),
      assertSupported(this.client, ['currentCounts']),
    ])
    const node = this.flags.local ? await this.node.getName() : undefined
    const candidates = records.filter((queue) => node === undefined || (queue.leader ?? queue.node) === node)
    const unresponsive = await selectUnresponsive(this.client, candidates, this.#queueTimeoutMs)
    if (candidates.some(needsQuorum))
      this.io.warnOnce(`Note: the management API ${replicaLimitation}. To test that, use --via.`)
    return unresponsive
  }
}
