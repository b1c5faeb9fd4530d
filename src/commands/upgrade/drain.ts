import {maintenanceReason, ViaCommand} from '../../cli/base/via.ts'

export default class Drain extends ViaCommand<typeof Drain> {
  static override summary = 'Put a node into maintenance mode: close its connections and transfer queue leadership'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2']
  static override section = 'Upgrade'
  static override guides = ['upgrade']
  static override viaReason = maintenanceReason
}
