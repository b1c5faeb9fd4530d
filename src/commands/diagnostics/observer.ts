import * as Flags from '@oclif/core/flags'
import {runsCodeReason, ViaCommand} from '../../cli/base/via.ts'

export default class Observer extends ViaCommand<typeof Observer> {
  static override summary = 'Monitor the node interactively in the terminal'
  static override examples = ['<%= config.bin %> <%= command.id %> --interval 10']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['runtime']
  static override viaReason = runsCodeReason
  static override flags = {
    interval: Flags.integer({char: 'i', helpValue: '<seconds>', summary: 'Refresh interval in seconds'}),
  }

  protected override get toolReadsStdin() {
    return true
  }
}
