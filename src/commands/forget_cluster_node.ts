import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {clusterMembershipReason, ViaCommand} from '../cli/base/via.ts'

export default class ForgetClusterNode extends ViaCommand<typeof ForgetClusterNode> {
  static override summary = 'Remove a stopped node from the cluster'
  static override usage = 'forget_cluster_node [--offline] <existing_cluster_member_node>'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq1 rabbit@mq2']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override viaReason = clusterMembershipReason
  static override args = {node: Args.string({required: true, description: 'Node to remove'})}
  static override flags = {offline: Flags.boolean({summary: 'Update the cluster state of a stopped --node'})}
}
