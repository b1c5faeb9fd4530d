import {nodeFilesReason, ViaCommand} from '../cli/base/via.ts'

export default class ForceBoot extends ViaCommand<typeof ForceBoot> {
  static override summary = 'Let a node start next time without waiting for the other members'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq1']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override viaReason = nodeFilesReason
}
