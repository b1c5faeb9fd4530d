import {CheckCommand} from '../../cli/base/check.ts'
import {createQueuesResult, createSingleNodeResult} from '../../cli/views/checks.ts'
import * as health from '../../client/api/health.ts'
import {nodeSupports} from '../../client/api/versions.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckIfNodeIsQuorumCritical extends CheckCommand<typeof CheckIfNodeIsQuorumCritical> {
  static override summary = 'Fail if queues or streams would lose their quorum without the node'
  static override aliases = ['queues:check_if_node_is_quorum_critical']
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override guides = ['quorum-queues', 'upgrade']
  static override limitation = 'the check fails for a node in maintenance mode, because such a node does not respond'
  static override access =
    'the management tag; from 4.3.7 on the administrator tag, or the monitoring tag and access to all virtual hosts'

  protected override async banner() {
    const subject = (await nodeSupports(this.client, 'cliChecksStreams')) ? 'queues/streams' : 'quorum queues'
    return `Checking if node ${this.flags.node} is critical for quorum of any ${subject} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    await this.node.assertServing('the queues with a minimum quorum')
    const {node = ''} = this.flags
    const {passed, queues, reason} = await health.checkQuorum(this.client)
    const metrics = [{label: 'critical_queues', value: passed ? 0 : queues.length}]
    if (passed && reason) return {...createSingleNodeResult(node), metrics}
    const hasStreams = await nodeSupports(this.client, 'cliChecksStreams')
    const subject = hasStreams ? 'queues/streams' : 'quorum queues'
    if (passed) return {status: 'OK', summary: `Node ${node} reported no ${subject} with minimum quorum`, metrics}
    const consequence = hasStreams
      ? `will become unavailable if node ${node} stops`
      : `would lose quorum if node ${node} is stopped`
    const message = `Node ${node} reported local queues with minimum online quorum`
    return {...createQueuesResult(queues, consequence, message), metrics}
  }
}
