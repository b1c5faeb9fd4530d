import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {pluginsFileReason, ViaCommand} from '../../cli/base/via.js'
import {assertPluginSelection, pluginModeFlags} from '../../cli/flags/node_flags.js'

export default class Disable extends ViaCommand<typeof Disable> {
  static override summary = 'Disable plugins'
  static override usage = 'disable <plugin1> [ <plugin2>] | --all [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbitmq_shovel']
  static override section = 'Plugin Management'
  static override guides = ['plugins']
  static override viaReason = pluginsFileReason
  static override args = {plugin: Args.string({multiple: true, description: 'Plugins to disable'})}
  static override flags = {all: Flags.boolean({summary: 'Disable all plugins'}), ...pluginModeFlags}

  protected override validate() {
    assertPluginSelection(this.args.plugin, this.flags)
  }
}
