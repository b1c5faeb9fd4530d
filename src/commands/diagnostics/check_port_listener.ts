import * as Args from '@oclif/core/args'
import {CheckCommand} from '../../cli/base/check.ts'
import {formatPorts, sortListeners, toListenerMap} from '../../cli/views/listeners.ts'
import * as cluster from '../../client/api/cluster.ts'
import {UsageError} from '../../lib/errors.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckPortListener extends CheckCommand<typeof CheckPortListener> {
  static override summary = 'Fail if the node does not listen on a port'
  static override examples = ['<%= config.bin %> <%= command.id %> 5672']
  static override guides = ['monitoring', 'networking']
  static override access = 'the management tag; the monitoring tag for another node or the details of a failure'
  static override args = {port: Args.string({required: true, description: 'Port to check'})}

  /** Checks that the port begins with a positive integer. Like rabbitmqctl, it accepts any text after the number. */
  protected override validate() {
    if (!(Number.parseInt(this.args.port, 10) >= 1)) throw UsageError.badArgument('Argument must be a positive integer')
  }

  protected override banner() {
    return `Asking node ${this.flags.node} if there's an active listener on port ${this.args.port} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node = ''} = this.flags
    const {port} = this.args
    const found = await cluster.findListener(
      this.client,
      node,
      'port',
      /^[1-9]\d{0,4}$/.test(port) ? Number(port) : 0,
      this.printer.isObjectFormat,
    )
    const listeners = sortListeners(found.listeners ?? [])
    const ports = found.listeners ? listeners.map((listener) => listener.port) : found.values
    if (ports.map(String).includes(port)) {
      const summary = `A listener for port ${port} is running on node ${node}.`
      return {status: 'OK', summary, ignoresSilent: true, object: {result: 'ok', node, port}}
    }
    const summary = `No listener for port ${port} is active on node ${node}. Found listeners that use the following ports: ${formatPorts(ports)}`
    const object = {
      result: 'error',
      missing: port,
      ports,
      ...(found.listeners && {listeners: listeners.map(toListenerMap)}),
    }
    return {status: 'CRITICAL', summary, ignoresSilent: true, object}
  }
}
