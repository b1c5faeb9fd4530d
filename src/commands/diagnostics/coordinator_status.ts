import {UnsupportedCommand} from '../../cli/base/unsupported.js'
import {runtime} from '../../cli/via/reasons.js'

export default class CoordinatorStatus extends UnsupportedCommand<typeof CoordinatorStatus> {
  static override summary = 'Show the Raft state of the stream coordinator'
  static override aliases = ['streams:coordinator_status']
  static override examples = ['<%= config.bin %> <%= command.id %>']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['streams', 'monitoring']
  static override viaReason = runtime
}
