import {StatusCommand} from '../../cli/base/status.ts'
import {assertOnlineMode, pluginModeFlags} from '../../cli/flags/node_flags.ts'
import * as environment from '../../client/api/nodes/environment.ts'
import {getProplistValue, parseTerm, termToString} from '../../lib/erlang/parse.ts'
import {MissingFromApi} from '../../lib/errors.ts'

const labels = {
  plugins_dir: 'Plugin archives directory',
  plugins_expand_dir: 'Plugin expansion directory',
  enabled_plugins_file: 'Enabled plugins file',
}

export default class Directories extends StatusCommand<typeof Directories> {
  static override summary = 'Show the plugin directories and the enabled plugins file'
  static override usage = 'directories [--offline] [--online]'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override guides = ['plugins']
  static override limitation = 'the API reports the directories only for the serving node, and not with --offline'
  static override access = 'the administrator tag'
  static override flags = pluginModeFlags

  protected override validate() {
    assertOnlineMode(this.flags, 'the environment of a stopped node')
  }

  protected override banner() {
    return `Listing plugin directories used by node ${this.flags.node}`
  }

  protected override async work() {
    await this.node.assertServing('the plugin directories')
    const settings = parseTerm(await environment.getText(this.client))
    const paths: Record<string, string> = {}
    for (const key of Object.keys(labels)) {
      const path = termToString(getProplistValue(settings, 'rabbit', key))
      if (path === undefined) throw new MissingFromApi(`the management API does not report ${key}`)
      paths[key] = path
    }
    const lines = Object.entries(labels).map(([key, label]) => `${label}: ${paths[key]}`)
    await this.printer.printMessage(lines.join('\n'), paths)
  }
}
