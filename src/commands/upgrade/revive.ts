import {maintenanceReason, ViaCommand} from '../../cli/base/via.ts'

export default class Revive extends ViaCommand<typeof Revive> {
  static override summary = 'Take a node out of maintenance mode'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2']
  static override section = 'Upgrade'
  static override guides = ['upgrade']
  static override viaReason = maintenanceReason
}
