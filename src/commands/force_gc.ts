import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'
import {timeout} from '../cli/parser/flags.ts'

export default class ForceGc extends ViaCommand<typeof ForceGc> {
  static override summary = 'Run garbage collection on all processes of the node'
  static override section = 'Operations'
  static override guides = ['memory-use']
  static override viaReason = runsCodeReason
  static override flags = timeout
}
