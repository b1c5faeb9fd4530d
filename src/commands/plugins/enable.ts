import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {PluginsCommand} from '../../cli/base/plugins.ts'
import {assertPluginSelection, pluginModeFlags} from '../../cli/flags/node_flags.ts'
import {type Plugin, staysEnabled} from '../../client/api/nodes/plugins.ts'

export default class Enable extends PluginsCommand<typeof Enable> {
  static override summary = 'Enable plugins'
  static override description =
    'Enable plugins. Without --via, it succeeds only if they are already enabled and running'
  static override usage = 'enable <plugin1> [ <plugin2>] | --all [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbitmq_shovel rabbitmq_shovel_management']
  static override args = {plugin: Args.string({multiple: true, description: 'Plugins to enable'})}
  static override flags = {all: Flags.boolean({summary: 'Enable all plugins'}), ...pluginModeFlags}

  protected readonly action = 'enable'

  protected override validate() {
    assertPluginSelection(this.args.plugin, this.flags)
  }

  protected isSatisfiedBy(active: readonly Plugin[]) {
    const running = active.filter(({version}) => version !== undefined).map(({name}) => name)
    return this.names.every((name) => running.includes(name) && staysEnabled(name, active))
  }
}
