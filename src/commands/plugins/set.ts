import {isDeepStrictEqual} from 'node:util'
import * as Args from '@oclif/core/args'
import {PluginsCommand} from '../../cli/base/plugins.ts'
import {assertSingleMode, pluginModeFlags} from '../../cli/flags/node_flags.ts'
import type {Plugin} from '../../client/api/nodes/plugins.ts'

export default class SetPlugins extends PluginsCommand<typeof SetPlugins> {
  static override summary = 'Enable the given plugins and disable all others'
  static override description =
    'Enable the given plugins and disable all others. Without --via, it succeeds only if that is already so'
  static override usage = 'set <plugin1> [ <plugin2>] [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbitmq_management rabbitmq_stream']
  static override args = {plugin: Args.string({multiple: true, description: 'Plugins to enable'})}
  static override flags = pluginModeFlags

  protected readonly action = 'set'

  protected override validate() {
    assertSingleMode(this.flags)
  }

  protected isSatisfiedBy(active: readonly Plugin[]) {
    const explicit = active.filter(({isExplicit}) => isExplicit)
    const areRunning = explicit.every(({version}) => version !== undefined)
    return areRunning && isDeepStrictEqual(new Set(explicit.map(({name}) => name)), new Set(this.names))
  }
}
