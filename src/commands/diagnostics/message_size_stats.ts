import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class MessageSizeStats extends ViaCommand<typeof MessageSizeStats> {
  static override summary = 'Show the distribution of message sizes'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['monitoring']
  static override viaReason = runtimeStateReason
  static override flags = timeout
}
