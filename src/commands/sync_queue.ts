import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {vhost} from '../cli/parser/flags.ts'
import * as mirrors from '../client/api/queues/mirrors.ts'

export default class SyncQueue extends ActionCommand<typeof SyncQueue> {
  static override summary = 'Synchronise the mirrors of a classic queue (up to RabbitMQ 3.13)'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices']
  static override section = 'Replication'
  static override guides = ['ha']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_queues name synchronised_slave_nodes'
  static override args = {queue: Args.string({required: true, description: 'Queue to synchronise'})}
  static override flags = vhost

  protected override banner() {
    return `Synchronising queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`
  }

  protected override perform() {
    return mirrors.synchronise(this.client, this.flags.vhost, this.args.queue)
  }
}
