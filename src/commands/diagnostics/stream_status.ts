import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'
import {vhost} from '../../cli/parser/flags.ts'

export default class StreamStatus extends ViaCommand<typeof StreamStatus> {
  static override summary = 'Show the replicas of a stream'
  static override usage = 'stream_status [--vhost <vhost>] [--tracking] <stream>'
  static override aliases = ['queues:stream_status', 'streams:stream_status']
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders events']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['streams']
  static override viaReason = runtimeStateReason
  static override args = {stream: Args.string({required: true, description: 'Name of the stream'})}
  static override flags = {
    tracking: Flags.boolean({summary: 'Show the consumer offsets and publishing IDs that the stream tracks'}),
    ...vhost,
  }
}
