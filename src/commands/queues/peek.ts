import * as Args from '@oclif/core/args'
import {ViaCommand} from '../../cli/base/via.ts'
import {timeout, vhost} from '../../cli/parser/flags.ts'
import {UsageError} from '../../lib/errors.ts'

export default class Peek extends ViaCommand<typeof Peek> {
  static override summary = 'Show the message at a position in a quorum queue without removing it'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices 1']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['quorum-queues']
  static override viaReason = 'the management API can only fetch and requeue a message, which counts as a delivery'
  static override args = {
    queue: Args.string({required: true, description: 'Name of the queue'}),
    position: Args.string({required: true, description: 'Position of the message, starting at 1'}),
  }
  static override flags = {...vhost, ...timeout}

  protected override validate() {
    if (!(Number.parseInt(this.args.position, 10) > 0))
      throw new UsageError('"position value must be a positive integer"')
  }
}
