import {clusterMembershipReason, ViaCommand} from '../cli/base/via.ts'

export default class Reset extends ViaCommand<typeof Reset> {
  static override summary = 'Delete all data on a node and remove it from its cluster; run stop_app first'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq3']
  static override section = 'Nodes'
  static override guides = ['clustering']
  static override viaReason = clusterMembershipReason
}
