import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {nodeLifecycleReason, ViaCommand} from '../cli/base/via.ts'

export default class Stop extends ViaCommand<typeof Stop> {
  static override summary = 'Stop the node and its runtime'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2']
  static override section = 'Nodes'
  static override guides = ['cli']
  static override viaReason = nodeLifecycleReason
  static override args = {
    pidfile: Args.string({
      description: "PID file on the node's machine; the command waits until that process has ended",
    }),
  }
  static override flags = {idempotent: Flags.boolean({summary: 'Succeed even if the node is not running'})}
}
