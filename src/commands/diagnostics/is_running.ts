import {StatusCommand} from '../../cli/base/status.ts'
import {formatRunningState} from '../../cli/views/checks.ts'
import * as cluster from '../../client/api/cluster.ts'
import * as nodes from '../../client/api/nodes/index.ts'

export default class IsRunning extends StatusCommand<typeof IsRunning> {
  static override summary = 'Show whether RabbitMQ is fully booted on the node'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override guides = ['monitoring']
  static override limitation = 'a node that is down looks the same as a node on which only RabbitMQ was stopped'
  static override access = 'the monitoring tag'

  protected override assertNode(node: string) {
    return nodes.assertMember(this.client, node)
  }

  protected override banner() {
    return `Asking node ${this.flags.node} for its status ...`
  }

  protected override async work() {
    const {node} = this.flags
    const result = (await cluster.getBootState(this.client, node)) === 'booted'
    const message = formatRunningState(node, result)
    return this.printer.printMessage(message, {result, message})
  }
}
