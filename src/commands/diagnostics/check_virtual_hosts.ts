import {CheckCommand} from '../../cli/base/check.ts'
import * as health from '../../client/api/health.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckVirtualHosts extends CheckCommand<typeof CheckVirtualHosts> {
  static override summary = 'Fail if a virtual host is down on the node'
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override guides = ['monitoring', 'vhosts']
  static override access =
    'the management tag; the monitoring tag for a node other than the serving node, and from 4.3.9 and 4.4.2 on for any'

  protected override banner() {
    return `Checking if all vhosts are running on node ${this.flags.node} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const node = `${this.flags.node}`
    const down = await ((await this.node.isServing())
      ? health.listDownVhosts(this.client, node)
      : vhosts.listDownOn(this.client, node))
    const metrics = [{label: 'down_vhosts', value: down.length}]
    // With the erlang formatter, rabbitmqctl prints no output when all virtual hosts are running.
    const text = this.printer.formatterName === 'erlang' ? '' : undefined
    if (down.length === 0) return {status: 'OK', summary: `Node ${node} reported all vhosts as running`, text, metrics}
    const summary = [`Some virtual hosts on node ${node} are down:`, ...down].join('\n')
    return {status: 'CRITICAL', summary, layout: 'block', object: {result: 'error', down_vhosts: down}, metrics}
  }
}
