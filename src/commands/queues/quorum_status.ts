import * as Args from '@oclif/core/args'
import {StatusCommand} from '../../cli/base/status.ts'
import {vhost} from '../../cli/parser/flags.ts'
import * as overview from '../../client/api/overview.ts'
import * as status from '../../client/api/queues/quorum_status.ts'
import {supportsAllRaftTypes} from '../../client/api/queues/replicas.ts'
import {atom, type Term} from '../../lib/erlang/term.ts'

export default class QuorumStatus extends StatusCommand<typeof QuorumStatus> {
  static override summary = 'Show the Raft state of the replicas of a quorum queue'
  static override aliases = ['diagnostics:quorum_status']
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices']
  static override guides = ['quorum-queues']
  static override limitation =
    'up to 3.13.6, and while a member is down, the API shows only which replicas are online and which one leads; the other columns are empty'
  static override access = 'the management tag and access to the virtual host'
  static override args = {queue: Args.string({required: true, description: 'Name of the quorum queue'})}
  static override flags = vhost
  static override defaultFormatter = 'pretty_table' as const

  /** rabbitmq-queues says "quorum queue" up to RabbitMQ 4.2, and "queue" later. */
  protected override async banner() {
    const noun = (await supportsAllRaftTypes(this.client)) ? 'queue' : 'quorum queue'
    return `Status of ${noun} ${this.args.queue} on node ${this.flags.node} ...`
  }

  protected override async work() {
    const {replicas, isPartial} = await status.get(this.client, this.flags.vhost, this.args.queue)
    if (isPartial) {
      const {rabbitmq_version: version} = await overview.get(this.client)
      await this.via.preferOrWarn(
        `of RabbitMQ ${version} reports only the leader and the online replicas of this queue`,
        '; the other columns are empty',
      )
    }
    const rows = replicas.map((replica) =>
      Object.entries(replica).map(
        ([heading, value]) => [heading, value === '' && this.printer.isPlain ? null : toStatusTerm(value)] as const,
      ),
    )
    await this.printer.printSummary(rows)
  }
}

/** The empty string, which the broker reports for an unreachable node, stays a string. */
const toStatusTerm = (value: string | number | bigint | null): Term =>
  typeof value === 'string' && value !== '' ? atom(value) : value
