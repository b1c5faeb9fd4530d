import {UnsupportedCommand} from '../cli/base/unsupported.js'
import {membership} from '../cli/via/reasons.js'

export default class ForceReset extends UnsupportedCommand<typeof ForceReset> {
  static override summary = 'Reset a stopped node without asking its cluster'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq3']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override viaReason = membership
}
