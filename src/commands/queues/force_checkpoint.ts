import {runsCodeReason, ViaCommand} from '../../cli/base/via.ts'
import {errorsOnlyFlag, patternFlags} from '../../cli/flags/replicas.ts'

export default class ForceCheckpoint extends ViaCommand<typeof ForceCheckpoint> {
  static override summary = 'Write a checkpoint for every matching quorum queue'
  static override usage = 'force_checkpoint [--vhost-pattern <pattern>] [--queue-pattern <pattern>]'
  static override examples = ["<%= config.bin %> <%= command.id %> --queue-pattern '^orders'"]
  static override section = 'Replication'
  static override guides = ['quorum-queues']
  static override viaReason = runsCodeReason
  static override flags = {...patternFlags, ...errorsOnlyFlag}
}
