import * as Args from '@oclif/core/args'
import {ApiCommand} from '../cli/base/api.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {notFoundErrorWithHint} from '../client/api/queues/index.ts'
import {prependCommandFlags} from '../operations/diagnostics/finding.ts'
import {describeQueue} from '../operations/diagnostics/queue.ts'
import {takeQueueSnapshot} from '../operations/diagnostics/queue_snapshot.ts'
import {formatQueueDescription, queueDescriptionToJson} from '../operations/diagnostics/queue_text.ts'
import {createFindingStyle} from '../operations/diagnostics/text.ts'
import {fromJson} from '../output/columns.ts'
import {bold} from '../output/io.ts'

export default class DescribeQueue extends ApiCommand<typeof DescribeQueue> {
  static override isExtension = true
  static override summary = "Show a queue's policies, bindings, consumers and problems"
  static override description =
    "Show a queue's state, replicas, messages, limits and their use, owner, effective and overridden policies, bindings, consuming applications, dead-letter route and doctor findings"
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['queues']
  static override access =
    'the management tag and access to the virtual host; the monitoring tag to see all applications'
  static override args = {queue: Args.string({required: true, description: 'Name of the queue'})}
  static override flags = {...vhost, ...timeout}
  static override effect = 'read' as const

  protected override async work() {
    const {vhost} = this.flags
    const found = await takeQueueSnapshot(this.client, vhost, this.args.queue)
    if (!found) throw await notFoundErrorWithHint(this.client, vhost, this.args.queue)
    const {details, snapshot} = found
    const description = describeQueue(snapshot, details)
    const report = {...description, findings: prependCommandFlags(description.findings, this.connectionArgs)}
    const object = queueDescriptionToJson(report)
    await this.printer.printResult({
      lines: formatQueueDescription(report, {...createFindingStyle(this.io.stdout, true), bold: bold(this.io.stdout)}),
      object: fromJson(object),
      rows: [Object.entries(object).map(([name, value]) => [name, fromJson(value)])],
    })
    if (snapshot.hidden.length > 0)
      this.io.warn('', `Not checked (insufficient permissions): ${snapshot.hidden.join(', ')}.`)
  }
}
