import {CheckCommand} from '../../cli/base/check.ts'
import {formatRunningState} from '../../cli/views/checks.ts'
import * as cluster from '../../client/api/cluster.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckRunning extends CheckCommand<typeof CheckRunning> {
  static override summary = 'Fail if RabbitMQ is not fully booted on the node'
  static override guides = ['monitoring']
  static override limitation = 'a node that is down looks the same as a node on which only RabbitMQ was stopped'
  static override access = 'the monitoring tag'

  protected override assertNode(node: string) {
    return nodes.assertMember(this.client, node)
  }

  protected override banner() {
    return `Checking if RabbitMQ is running on node ${this.flags.node} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node = ''} = this.flags
    const passed = (await cluster.getBootState(this.client, node)) === 'booted'
    const message = formatRunningState(node, passed)
    return {
      status: passed ? 'OK' : 'CRITICAL',
      summary: message,
      layout: 'block',
      ignoresSilent: true,
      object: {message},
    }
  }
}
