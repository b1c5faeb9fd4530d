import * as Args from '@oclif/core/args'
import {clusterMembershipReason, ViaCommand} from '../cli/base/via.ts'

export default class DecommissionMqttNode extends ViaCommand<typeof DecommissionMqttNode> {
  static override summary = 'Remove a node from the group that tracks MQTT client IDs'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbit@mq3']
  static override section = 'MQTT plugin'
  static override guides = ['mqtt']
  static override viaReason = clusterMembershipReason
  static override args = {node: Args.string({required: true, description: 'Node to remove'})}
}
