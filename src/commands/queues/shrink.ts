import * as Args from '@oclif/core/args'
import {ListCommand} from '../../cli/base/list.ts'
import {errorsOnlyFlag} from '../../cli/flags/replicas.ts'
import {filterFailedChanges, replicaChangeColumns} from '../../cli/views/replica_changes.ts'
import * as replicas from '../../client/api/queues/replicas.ts'
import {inspect} from '../../lib/erlang/inspect.ts'
import {atom} from '../../lib/erlang/term.ts'
import {ToolError} from '../../lib/errors.ts'

export default class Shrink extends ListCommand<typeof Shrink, replicas.ReplicaChange> {
  static override summary = 'Remove the replicas of all quorum queues from a node'
  static override usage = 'shrink <node> [--errors-only]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbit@three --errors-only']
  static override section = 'Cluster'
  static override guides = ['quorum-queues']
  static override limitation = 'replicas are removed queue by queue, and only from 3.11.19 on'
  static override access = 'the administrator tag'
  static override isForAllVhosts = true
  static override verifyWith = 'queues quorum_status'
  static override args = {node: Args.string({required: true, description: 'Node to remove replicas from'})}
  static override baseFlags = {}
  static override flags = errorsOnlyFlag
  static override columns = replicaChangeColumns
  static override key = ['vhost', 'name']
  static override effect = 'write' as const

  protected readonly listing = undefined

  /** rabbitmq-queues says "quorum queues" up to RabbitMQ 4.2, and "queues" later. */
  protected override async banner() {
    const queues = (await replicas.supportsAllRaftTypes(this.client)) ? 'queues' : 'quorum queues'
    return `Shrinking ${queues} on ${this.args.node}...`
  }

  protected override async items() {
    const {node} = this.args
    if ((await replicas.supportsAllRaftTypes(this.client)) && !(await replicas.isRunning(this.client, node)))
      throw ToolError.block(`{:node_not_running, ${inspect(atom(node))}}`, 'unavailable')
    const changes = await replicas.shrink(this.client, node)
    return this.flags['errors-only'] ? filterFailedChanges(changes) : changes
  }
}
