import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../../cli/base/status.ts'
import {timeout} from '../../cli/parser/flags.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import {ToolError} from '../../lib/errors.ts'

export default class LogLocation extends StatusCommand<typeof LogLocation> {
  static override summary = "Print the path of the node's log file"
  static override usage = 'log_location [--all|-a]'
  static override examples = ['<%= config.bin %> <%= command.id %> --all']
  static override section = 'Configuration and Environment'
  static override guides = ['logging']
  static override access = 'the monitoring tag'
  static override flags = {
    all: Flags.boolean({char: 'a', summary: 'Print all log locations, one per line'}),
    ...timeout,
  }

  protected override banner() {
    return `Log file location(s) on node ${this.flags.node} ...`
  }

  protected override async work() {
    const {node, all} = this.flags
    const logs = await nodes.listLogFiles(this.client, node)
    const main = logs.find((log) => !log.startsWith('<')) ?? logs[0]
    if (main === undefined) throw ToolError.block('No log files configured on the node', 'unavailable')
    const paths = all ? logs : [main]
    return this.printer.printMessage(paths.join('\n'), {result: 'ok', node_name: node, paths})
  }
}
