import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {PluginsCommand} from '../../cli/base/plugins.ts'
import {assertPluginSelection, pluginModeFlags} from '../../cli/flags/node_flags.ts'
import type {Plugin} from '../../client/api/nodes/plugins.ts'

export default class Disable extends PluginsCommand<typeof Disable> {
  static override summary = 'Disable plugins'
  static override description = 'Disable plugins. Without --via, it succeeds only if they are already disabled'
  static override usage = 'disable <plugin1> [ <plugin2>] | --all [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbitmq_shovel']
  static override args = {plugin: Args.string({multiple: true, description: 'Plugins to disable'})}
  static override flags = {all: Flags.boolean({summary: 'Disable all plugins'}), ...pluginModeFlags}

  protected readonly action = 'disable'

  protected override validate() {
    assertPluginSelection(this.args.plugin, this.flags)
  }

  protected isSatisfiedBy(active: readonly Plugin[]) {
    return !active.some(({name}) => this.names.includes(name))
  }
}
