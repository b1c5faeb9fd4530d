import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {pluginsFileReason, ViaCommand} from '../../cli/base/via.js'
import {assertPluginSelection, pluginModeFlags} from '../../cli/flags/node_flags.js'

export default class Enable extends ViaCommand<typeof Enable> {
  static override summary = 'Enable plugins'
  static override usage = 'enable <plugin1> [ <plugin2>] | --all [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbitmq_shovel rabbitmq_shovel_management']
  static override section = 'Plugin Management'
  static override guides = ['plugins']
  static override viaReason = pluginsFileReason
  static override args = {plugin: Args.string({multiple: true, description: 'Plugins to enable'})}
  static override flags = {all: Flags.boolean({summary: 'Enable all plugins'}), ...pluginModeFlags}

  protected override validate() {
    assertPluginSelection(this.args.plugin, this.flags)
  }
}
