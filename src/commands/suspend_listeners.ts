import {UnsupportedCommand} from '../cli/base/unsupported.js'
import {listeners} from '../cli/via/reasons.js'

export default class SuspendListeners extends UnsupportedCommand<typeof SuspendListeners> {
  static override summary = 'Stop accepting client connections'
  static override examples = ['<%= config.bin %> <%= command.id %>']
  static override section = 'Operations'
  static override guides = ['networking']
  static override viaReason = listeners
}
