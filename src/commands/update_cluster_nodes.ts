import * as Args from '@oclif/core/args'
import {clusterMembershipReason, ViaCommand} from '../cli/base/via.ts'

export default class UpdateClusterNodes extends ViaCommand<typeof UpdateClusterNodes> {
  static override summary = "Update the node's list of cluster members from a running member (before RabbitMQ 4.0)"
  static override usage = 'update_cluster_nodes <seed_node>'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2 rabbit@mq1']
  static override section = 'Deprecated'
  static override guides = ['clustering']
  static override viaReason = clusterMembershipReason
  static override args = {node: Args.string({required: true, description: 'Running cluster member to contact'})}
}
