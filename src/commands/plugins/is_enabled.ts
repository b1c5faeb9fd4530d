import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../../cli/base/status.ts'
import {assertOnlineMode} from '../../cli/flags/node_flags.ts'
import {pluginDelayLimitation} from '../../cli/views/plugins.ts'
import * as plugins from '../../client/api/nodes/plugins.ts'

export default class IsEnabled extends StatusCommand<typeof IsEnabled> {
  static override summary = 'Fail if any of the plugins is not enabled on a node'
  static override usage = 'is_enabled <plugin1> [ <plugin2>] [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> rabbitmq_shovel rabbitmq_stream']
  static override guides = ['plugins']
  static override limitation = 'the API cannot read the enabled plugins file of a stopped node (--offline)'
  static override access = 'the monitoring tag'
  static override args = {plugin: Args.string({required: true, multiple: true, description: 'Plugins to check'})}
  static override flags = {
    offline: Flags.boolean({summary: "Read the node's enabled plugins file; needs --via"}),
    online: Flags.boolean({allowNo: true, summary: 'Query the running node (default)'}),
  }

  protected override validate() {
    assertOnlineMode(this.flags, 'the enabled plugins file')
  }

  protected override banner() {
    return `Asking node ${this.flags.node} if ${describePlugins(this.args.plugin)} enabled...`
  }

  protected override async work() {
    await this.via.prefer(pluginDelayLimitation)
    const {node} = this.flags
    const active = await plugins.listRunning(this.client, node)
    const missing = this.args.plugin.filter((name) => !active.includes(name))
    if (missing.length === 0) {
      const message = capitalize(`${describePlugins(this.args.plugin)} enabled on node ${node}`)
      return this.printer.printMessage(message, {message, result: 'ok'})
    }
    const message = `${capitalize(`${describePlugins(missing)} not enabled on node ${node}. `)}Enabled plugins and dependencies: ${active.join(', ')}`
    throw await this.printer.createError(message, {message, result: 'error'}, 'unavailable')
  }
}

const describePlugins = (names: string[]) =>
  names.length === 1 ? `plugin ${names[0]} is` : `plugins ${names.join(', ')} are`

/** Like rabbitmqctl, converts everything after the first letter to lower case, even the node's name. */
const capitalize = (text: string) => text.slice(0, 1).toUpperCase() + text.slice(1).toLowerCase()
