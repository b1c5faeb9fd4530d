import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {clusterMembershipReason, ViaCommand} from '../cli/base/via.ts'
import {UsageError} from '../lib/errors.ts'

export default class JoinCluster extends ViaCommand<typeof JoinCluster> {
  static override summary = 'Join a node to a cluster'
  static override usage = 'join_cluster [--disc] <existing_cluster_member>'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2 rabbit@mq1']
  static override section = 'Cluster'
  static override guides = ['clustering', 'cluster-formation']
  static override viaReason = clusterMembershipReason
  static override args = {node: Args.string({required: true, description: 'Any member of the cluster'})}
  static override flags = {
    disc: Flags.boolean({summary: 'Join as a disc node (default)'}),
    ram: Flags.boolean({summary: 'Join as a RAM node (before RabbitMQ 4.3)'}),
  }

  protected override validate() {
    if (this.flags.disc && this.flags.ram) throw UsageError.badArgument('The node type must be either disc or ram.')
  }
}
