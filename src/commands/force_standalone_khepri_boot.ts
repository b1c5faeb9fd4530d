import {nodeFilesReason, ViaCommand} from '../cli/base/via.js'

export default class ForceStandaloneKhepriBoot extends ViaCommand<typeof ForceStandaloneKhepriBoot> {
  static override summary = 'Turn a stopped cluster member into a cluster of its own'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq1']
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override viaReason = nodeFilesReason
}
