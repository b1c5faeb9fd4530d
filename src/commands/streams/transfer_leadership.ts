import * as Args from '@oclif/core/args'
import {ViaCommand} from '../../cli/base/via.ts'
import {timeout, vhost} from '../../cli/parser/flags.ts'

export default class TransferLeadership extends ViaCommand<typeof TransferLeadership> {
  static override summary = 'Move the leader of a stream to a node'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders events rabbit@mq2']
  static override section = 'Replication'
  static override guides = ['streams']
  static override viaReason = 'the management API can only rebalance the leaders of all queues at once'
  static override args = {
    stream: Args.string({required: true, description: 'Name of the stream'}),
    node: Args.string({required: true, description: 'Node that should become the leader'}),
  }
  static override flags = {...vhost, ...timeout}
}
