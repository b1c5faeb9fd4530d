import {UnsupportedCommand} from '../../cli/base/unsupported.js'
import {maintenance} from '../../cli/via/reasons.js'

export default class Revive extends UnsupportedCommand<typeof Revive> {
  static override summary = 'Take a node out of maintenance mode'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2']
  static override section = 'Upgrade'
  static override guides = ['upgrade']
  static override viaReason = maintenance
}
