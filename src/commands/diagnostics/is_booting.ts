import {StatusCommand} from '../../cli/base/status.ts'
import * as cluster from '../../client/api/cluster.ts'
import * as nodes from '../../client/api/nodes/index.ts'

export default class IsBooting extends StatusCommand<typeof IsBooting> {
  static override summary = 'Show whether RabbitMQ is booting on the node'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override guides = ['monitoring']
  static override limitation =
    'a booting node is recognised only once it runs plugins, and a node that is down looks the same as one that was stopped'
  static override access = 'the monitoring tag'

  protected override assertNode(node: string) {
    return nodes.assertMember(this.client, node)
  }

  protected override banner() {
    return `Asking node ${this.flags.node} for its boot status ...`
  }

  protected override async work() {
    const {node} = this.flags
    const result = (await cluster.getBootState(this.client, node)) === 'booting'
    const message = result
      ? `RabbitMQ on node ${node} is booting`
      : `RabbitMQ on node ${node} is fully booted (check with is_running), stopped or has not started booting yet`
    return this.printer.printMessage(message, {result, message})
  }
}
