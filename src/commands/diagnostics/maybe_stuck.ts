import {runsCodeReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class MaybeStuck extends ViaCommand<typeof MaybeStuck> {
  static override summary = 'Find processes on the node that may be stuck'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['runtime']
  static override viaReason = runsCodeReason
  static override flags = timeout
}
