import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {replicasReason, ViaCommand} from '../../cli/base/via.ts'
import {vhost} from '../../cli/parser/flags.ts'

export default class RestartStream extends ViaCommand<typeof RestartStream> {
  static override summary = 'Elect a new leader for a stream'
  static override usage = 'restart_stream [--vhost <vhost>] <stream> [--preferred-leader-node <node>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders events']
  static override section = 'Replication'
  static override guides = ['streams']
  static override viaReason = replicasReason
  static override args = {stream: Args.string({required: true, description: 'Name of the stream'})}
  static override flags = {
    'preferred-leader-node': Flags.string({helpValue: '<node>', summary: 'Preferred node for the new leader'}),
    ...vhost,
  }
}
