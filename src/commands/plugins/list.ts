import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../../cli/base/status.ts'
import {formatPlugins, pluginDelayLimitation, toPluginsTerm} from '../../cli/views/plugins.ts'
import * as plugins from '../../client/api/nodes/plugins.ts'
import {UsageError} from '../../lib/errors.ts'
import {compileFilterPattern} from '../../model/byte_pattern.ts'

export default class List extends StatusCommand<typeof List> {
  static override summary = 'List the plugins that are enabled on a node'
  static override usage = 'list [pattern] [--verbose] [--minimal] [--enabled] [--implicitly-enabled]'
  static override examples = ["<%= config.bin %> <%= command.id %> --implicitly-enabled '^rabbitmq_shovel'"]
  static override section = 'Plugin Management'
  static override guides = ['plugins']
  static override limitation = 'disabled plugins and the dependencies of plugins are not listed'
  static override access = 'the monitoring tag'
  static override args = {
    pattern: Args.string({default: '.*', description: 'Regular expression for the names of the plugins'}),
  }
  static override flags = {
    verbose: Flags.boolean({char: 'v', summary: 'Print the version and the description on separate lines'}),
    minimal: Flags.boolean({char: 'm', summary: 'Print only the names'}),
    enabled: Flags.boolean({
      char: 'E',
      summary: 'Omit implicitly enabled plugins',
    }),
    'implicitly-enabled': Flags.boolean({
      char: 'e',
      summary: 'List only enabled plugins, including those that another plugin needs',
    }),
  }

  protected override validate() {
    const {verbose, minimal} = this.flags
    if (verbose && minimal) throw UsageError.badArgument('Cannot set both verbose and minimal')
  }

  protected override banner() {
    return `Listing plugins with pattern "${this.args.pattern}" ...`
  }

  protected override async work() {
    const {enabled, 'implicitly-enabled': includesImplicit, formatter, node, verbose, minimal} = this.flags
    await this.via.prefer(pluginDelayLimitation)
    const isMatch = compileFilterPattern(this.args.pattern)
    if (!enabled && !includesImplicit)
      await this.via.preferOrWarn('does not list disabled plugins', '; only enabled ones are shown')
    if (verbose) await this.via.preferOrWarn('does not list the dependencies of plugins', '; they are left empty')
    const detail = verbose ? 'verbose' : minimal ? 'minimal' : 'normal'
    const active = await plugins.listActive(this.client, node)
    const matches = active.filter(
      (plugin) => plugins.isPlugin(plugin) && isMatch(plugin.name) && (plugin.isExplicit || !enabled),
    )
    if (formatter !== undefined) return this.printer.printValue(toPluginsTerm(matches, detail))
    for (const line of formatPlugins(matches, detail, node, this.printer.isQuiet)) this.io.logVerbatim(line)
  }
}
