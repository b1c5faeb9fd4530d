import {clusterMembershipReason, ViaCommand} from '../cli/base/via.ts'

export default class ForceReset extends ViaCommand<typeof ForceReset> {
  static override summary = 'Delete all data on a node without contacting its cluster; run stop_app first'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq3']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override viaReason = clusterMembershipReason
}
