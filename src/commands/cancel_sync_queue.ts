import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as mirrors from '../client/api/queues/mirrors.ts'
import {atom} from '../lib/erlang/term.ts'

export default class CancelSyncQueue extends ActionCommand<typeof CancelSyncQueue> {
  static override summary = 'Stop synchronising the mirrors of a classic queue (up to RabbitMQ 3.13)'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices']
  static override section = 'Replication'
  static override guides = ['ha']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_queues name synchronised_slave_nodes'
  static override args = {queue: Args.string({required: true, description: 'Queue to stop synchronising'})}
  static override flags = vhost

  protected override banner() {
    return `Stopping synchronising queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async perform() {
    if (await mirrors.cancel(this.client, this.flags.vhost, this.args.queue)) return undefined
    return this.node.wrapResult(atom('not_syncing'))
  }
}
