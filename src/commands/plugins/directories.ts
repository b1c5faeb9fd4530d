import {pluginsFileReason, ViaCommand} from '../../cli/base/via.js'
import {assertSingleMode, pluginModeFlags} from '../../cli/flags/node_flags.js'
import {UsageError} from '../../lib/errors.js'

export default class Directories extends ViaCommand<typeof Directories> {
  static override summary = 'Show the plugin directories and the enabled plugins file'
  static override usage = 'directories [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> --offline']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['plugins']
  static override viaReason = pluginsFileReason
  static override flags = pluginModeFlags

  protected override validate() {
    assertSingleMode(this.flags)
    if (this.flags.online === false && !this.flags.offline)
      throw UsageError.badArgument('Cannot set online and offline to false')
  }
}
