import * as Args from '@oclif/core/args'
import {ActionCommand} from '../../cli/base/action.ts'
import {ifExistsFlag, vhost} from '../../cli/parser/flags.ts'
import * as replicas from '../../client/api/queues/replicas.ts'

export default class DeleteMember extends ActionCommand<typeof DeleteMember> {
  static override summary = 'Remove the replica of a quorum queue from a node'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices rabbit@three']
  static override section = 'Replication'
  static override guides = ['quorum-queues']
  static override access = 'the administrator tag'
  static override verifyWith = 'queues quorum_status'
  static override args = {
    queue: Args.string({required: true, description: 'Name of the quorum queue'}),
    node: Args.string({required: true, description: 'Node to remove the replica from'}),
  }
  static override flags = {...vhost, ...ifExistsFlag}

  protected override banner() {
    return `Removing a replica of queue ${this.args.queue} on node ${this.args.node}...`
  }

  protected override perform() {
    return replicas.remove(this.client, this.flags.vhost, this.args.queue, this.args.node)
  }
}
