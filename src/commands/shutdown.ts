import * as Flags from '@oclif/core/flags'
import {nodeLifecycleReason, ViaCommand} from '../cli/base/via.ts'
import {timeout} from '../cli/parser/flags.ts'

export default class Shutdown extends ViaCommand<typeof Shutdown> {
  static override summary = 'Stop the node and its runtime, and wait until the process has ended'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2']
  static override section = 'Nodes'
  static override guides = ['cli']
  static override viaReason = nodeLifecycleReason
  static override flags = {
    wait: Flags.boolean({
      allowNo: true,
      default: true,
      summary: "Wait until the process has ended; works only on the node's machine",
    }),
    ...timeout,
  }
}
