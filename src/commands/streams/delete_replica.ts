import * as Args from '@oclif/core/args'
import {replicasReason, ViaCommand} from '../../cli/base/via.ts'
import {vhost} from '../../cli/parser/flags.ts'

export default class DeleteReplica extends ViaCommand<typeof DeleteReplica> {
  static override summary = 'Remove the replica of a stream from a node'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders events rabbit@mq3']
  static override section = 'Replication'
  static override guides = ['streams']
  static override viaReason = replicasReason
  static override args = {
    queue: Args.string({required: true, description: 'Name of the stream'}),
    node: Args.string({required: true, description: 'Node to remove the replica from'}),
  }
  static override flags = vhost
}
