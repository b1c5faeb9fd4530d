import * as Flags from '@oclif/core/flags'
import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'

export default class RuntimeThreadStats extends ViaCommand<typeof RuntimeThreadStats> {
  static override summary = "Measure the activity of the node's runtime threads"
  static override usage = 'runtime_thread_stats [--sample-interval <interval>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --sample-interval 10']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['runtime']
  static override viaReason = runtimeStateReason
  static override flags = {
    'sample-interval': Flags.integer({char: 'i', helpValue: '<seconds>', summary: 'How long to measure'}),
  }
}
