import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {nodeFilesReason, ViaCommand} from '../cli/base/via.js'
import {timeout} from '../cli/parser/flags.js'
import {UsageError} from '../lib/errors.js'

export default class Wait extends ViaCommand<typeof Wait> {
  static override summary = 'Wait for a node to start, given its PID or PID file'
  static override usage = 'wait [<pidfile>] [--pid|-P <pid>]'
  static override aliases = ['diagnostics:wait']
  static override examples = ['<%= config.bin %> <%= command.id %> /var/lib/rabbitmq/mnesia/rabbit@mq1.pid']
  static override section = 'Nodes'
  static override guides = ['cli']
  static override viaReason = nodeFilesReason
  static override args = {pidfile: Args.string({description: "PID file of the node, on the node's machine"})}
  static override flags = {
    pid: Flags.integer({char: 'P', helpValue: '<pid>', summary: 'Process ID of the node'}),
    ...timeout,
  }

  protected override validate() {
    const {pidfile} = this.args
    const {pid} = this.flags
    if (pid === undefined && pidfile === undefined) throw new UsageError('"No pid or pidfile specified"')
    if (pid !== undefined && pidfile !== undefined) throw new UsageError('"Cannot specify both pid and pidfile"')
  }
}
