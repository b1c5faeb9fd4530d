import {followsNodeReason, ViaCommand} from '../../cli/base/via.ts'
import {durationFlag} from '../../cli/flags/node_flags.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class LogTailStream extends ViaCommand<typeof LogTailStream> {
  static override summary = "Follow the node's log"
  static override usage = 'log_tail_stream [--duration|-d <seconds>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --duration 60']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['logging']
  static override viaReason = followsNodeReason
  static override flags = {...durationFlag, ...timeout}
}
