import {CheckCommand} from '../../cli/base/check.ts'
import {createQueuesResult, createSingleNodeResult} from '../../cli/views/checks.ts'
import * as health from '../../client/api/health.ts'
import {nodeSupports} from '../../client/api/versions.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckIfNodeIsMirrorSyncCritical extends CheckCommand<typeof CheckIfNodeIsMirrorSyncCritical> {
  static override summary = 'Fail if the node has the only synchronised copy of a mirrored queue'
  static override description =
    'Fail if the node has the only synchronised copy of a mirrored queue; never fails from 4.0 on, where queues have no mirrors'
  static override aliases = ['queues:check_if_node_is_mirror_sync_critical']
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override section = 'Deprecated'
  static override guides = ['upgrade']
  static override access = 'the management tag'

  protected override async banner() {
    if (!(await nodeSupports(this.client, 'mirroring')))
      return 'This command is DEPRECATED and is a no-op. It will be removed in a future version.'
    return `Checking if node ${this.flags.node} is critical for data safety of any classic mirrored queues ...`
  }

  protected override async probe(): Promise<CheckResult> {
    if (!(await nodeSupports(this.client, 'mirroring'))) return {status: 'OK', summary: 'ok', ignoresSilent: true}
    await this.node.assertServing('the synchronised mirrors')
    const {node = ''} = this.flags
    const {passed, queues, reason} = await health.checkMirrors(this.client)
    const metrics = [{label: 'critical_queues', value: passed ? 0 : queues.length}]
    if (passed && reason) return {...createSingleNodeResult(node), metrics}
    const subject = 'classic mirrored queues without online synchronised mirrors'
    if (passed) return {status: 'OK', summary: `Node ${node} reported no ${subject}`, metrics}
    const message = `Node ${node} reported local ${subject}`
    const consequence = `would lose its only synchronised replica (master) if node ${node} is stopped`
    return {...createQueuesResult(queues, consequence, message), metrics}
  }
}
