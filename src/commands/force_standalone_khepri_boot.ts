import {nodeFilesReason, ViaCommand} from '../cli/base/via.ts'

export default class ForceStandaloneKhepriBoot extends ViaCommand<typeof ForceStandaloneKhepriBoot> {
  static override summary = 'Boot a stopped cluster member as a standalone node'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq1']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override viaReason = nodeFilesReason
}
