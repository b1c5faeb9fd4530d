import * as Args from '@oclif/core/args'
import {ActionCommand} from '../../cli/base/action.ts'
import {assertMembership, membershipFlag} from '../../cli/flags/replicas.ts'
import {timeout, vhost} from '../../cli/parser/flags.ts'
import * as replicas from '../../client/api/queues/replicas.ts'

export default class AddMember extends ActionCommand<typeof AddMember> {
  static override summary = 'Add a replica of a quorum queue on a node'
  static override usage = 'add_member [--vhost <vhost>] <queue> <node> [--membership <promotable|voter>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices rabbit@three']
  static override section = 'Replication'
  static override guides = ['quorum-queues']
  static override access = 'the administrator tag'
  static override verifyWith = 'queues quorum_status'
  static override args = {
    queue: Args.string({required: true, description: 'Name of the quorum queue'}),
    node: Args.string({required: true, description: 'Node to put the new replica on'}),
  }
  static override flags = {...vhost, ...membershipFlag, ...timeout}

  protected override validate() {
    assertMembership(this.flags.membership)
  }

  protected override async prepare() {
    await super.prepare()
    await replicas.assertRunningMember(this.client, this.args.node)
  }

  /** rabbitmq-queues says "replica" up to RabbitMQ 4.2, and "member" later. */
  protected override async banner() {
    const noun = (await replicas.supportsAllRaftTypes(this.client)) ? 'member' : 'replica'
    return `Adding a ${noun} for queue ${this.args.queue} on node ${this.args.node}...`
  }

  protected override perform() {
    const {queue, node} = this.args
    return replicas.add(this.client, this.flags.vhost, queue, node, this.flags.membership)
  }
}
