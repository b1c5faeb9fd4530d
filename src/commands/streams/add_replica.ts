import * as Args from '@oclif/core/args'
import {replicasReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout, vhost} from '../../cli/parser/flags.ts'

export default class AddReplica extends ViaCommand<typeof AddReplica> {
  static override summary = 'Add a replica of a stream on a node'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders events rabbit@mq3']
  static override section = 'Replication'
  static override guides = ['streams']
  static override viaReason = replicasReason
  static override args = {
    stream: Args.string({required: true, description: 'Name of the stream'}),
    node: Args.string({required: true, description: 'Node to put the replica on'}),
  }
  static override flags = {...vhost, ...timeout}
}
