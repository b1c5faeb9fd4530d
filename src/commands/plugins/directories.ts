import {ViaCommand} from '../../cli/base/via.js'
import {expectOneMode, pluginModes} from '../../cli/flags/node_options.js'
import {pluginsFile} from '../../cli/via/reasons.js'
import {UsageError} from '../../lib/errors.js'

export default class Directories extends ViaCommand<typeof Directories> {
  static override summary = 'Show the plugin directories and the enabled plugins file'
  static override usage = 'directories [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> --offline']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['plugins']
  static override viaReason = pluginsFile
  static override flags = pluginModes

  protected override validate() {
    super.validate()
    expectOneMode(this.flags)
    if (this.flags.online === false && !this.flags.offline)
      throw UsageError.badArgument('Cannot set online and offline to false')
  }
}
