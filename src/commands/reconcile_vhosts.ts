import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'
import {timeout} from '../cli/parser/flags.ts'

export default class ReconcileVhosts extends ViaCommand<typeof ReconcileVhosts> {
  static override summary = 'Start virtual hosts on all nodes where they are not running'
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override viaReason = runsCodeReason
  static override flags = timeout
}
