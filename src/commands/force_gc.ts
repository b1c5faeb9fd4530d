import {runsCodeReason, ViaCommand} from '../cli/base/via.js'
import {timeout} from '../cli/parser/flags.js'

export default class ForceGc extends ViaCommand<typeof ForceGc> {
  static override summary = 'Run garbage collection on all processes of the node'
  static override section = 'Operations'
  static override guides = ['memory-use']
  static override viaReason = runsCodeReason
  static override flags = timeout
}
