import * as Args from '@oclif/core/args'
import {pluginsFileReason, ViaCommand} from '../../cli/base/via.js'
import {assertSingleMode, pluginModeFlags} from '../../cli/flags/node_flags.js'

export default class SetPlugins extends ViaCommand<typeof SetPlugins> {
  static override summary = 'Enable the given plugins and disable all others'
  static override usage = 'set <plugin1> [ <plugin2>] [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbitmq_management rabbitmq_stream']
  static override section = 'Plugin Management'
  static override guides = ['plugins']
  static override viaReason = pluginsFileReason
  static override args = {plugin: Args.string({multiple: true, description: 'Plugins to enable'})}
  static override flags = pluginModeFlags

  protected override validate() {
    assertSingleMode(this.flags)
  }
}
