import * as Args from '@oclif/core/args'
import {clusterMembershipReason, ViaCommand} from '../cli/base/via.ts'
import {UsageError} from '../lib/errors.ts'

export default class ChangeClusterNodeType extends ViaCommand<typeof ChangeClusterNodeType> {
  static override summary = 'Change a stopped cluster member to a disc or RAM node'
  static override usage = 'change_cluster_node_type <disc | ram>'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2 disc']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override viaReason = clusterMembershipReason
  static override args = {type: Args.string({required: true, description: 'Type of the node: disc or ram'})}

  protected override validate() {
    if (!['disc', 'disk', 'ram'].includes(this.args.type))
      throw UsageError.badArgument('The node type must be either disc or ram.')
  }
}
