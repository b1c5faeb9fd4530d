import {ApiCommand} from '../../cli/base/api.ts'
import * as attempts from '../../client/api/auth_attempts.ts'
import {termMap} from '../../lib/erlang/term.ts'

export default class ResetNodeAuthAttemptMetrics extends ApiCommand<typeof ResetNodeAuthAttemptMetrics> {
  static override summary = "Reset the node's authentication attempt counters"
  static override section = 'Configuration and Environment'
  static override guides = ['access-control', 'monitoring']
  static override access = 'the monitoring tag; from 4.2.7 and 4.3.1 on the administrator tag'
  static override verifyWith = 'list_node_auth_attempt_stats'
  static override effect = 'write' as const
  static override actsOnNode = true

  protected override banner() {
    return `Reset auth attempt metrics on node ${this.flags.node} ...`
  }

  protected override async work() {
    const {node = ''} = this.flags
    await attempts.reset(this.client, node)
    if (this.printer.isObjectFormat) await this.printer.printValue(termMap({node, result: 'ok'}))
  }
}
