import {CheckCommand} from '../cli/base/check.ts'
import * as health from '../client/api/health.ts'
import type {CheckResult} from '../output/check_result.ts'

export default class HasReachedTargetClusterSize extends CheckCommand<typeof HasReachedTargetClusterSize> {
  static override summary = 'Fail if the cluster has not reached its target size'
  static override aliases = ['diagnostics:has_reached_target_cluster_size', 'upgrade:has_reached_target_cluster_size']
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override section = 'Upgrade'
  static override guides = ['upgrade', 'cluster-formation']
  static override access = 'the management tag'

  protected override banner() {
    return `Checking if target cluster size has been reached on node ${this.flags.node} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    await this.node.assertServing('the target cluster size')
    const {node} = this.flags
    const {passed, online, target} = await health.checkClusterSize(this.client)
    if (passed) return {status: 'OK', summary: `Target cluster size has been reached on node ${node}`}
    const message = `Target cluster size on node ${node} has not been reached: ${online} of ${target} nodes are online`
    return {status: 'CRITICAL', summary: message, layout: 'block', object: {result: 'error', message, online, target}}
  }
}
