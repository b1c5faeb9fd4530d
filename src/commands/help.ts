import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {BaseCommand} from '../cli/base/base.js'
import {getHelpPages} from '../cli/help/index.js'
import {printPaged} from '../cli/help/pager.js'
import {formatPage} from '../cli/help/rmqctl_pages.js'
import {findPluginCommand, isPluginTopic, printPluginHelp} from '../cli/oclif/plugins.js'
import {listDocPages, searchDocPages} from '../cli/parser/doc_pages.js'
import {listCommands, lookUpCommand} from '../cli/parser/manifest.js'
import {describeUnknownCommand, suggestOptionsPage} from '../cli/parser/usage_errors.js'
import {ToolError, UsageError} from '../lib/errors.js'
import {findClosestMatch} from '../lib/suggestion.js'

export default class Help extends BaseCommand<typeof Help> {
  static override summary = 'Show help for a command or for the whole tool'
  static override aliases = ['diagnostics:help', 'queues:help', 'streams:help', 'plugins:help', 'upgrade:help']
  static override usage = 'help (<command> | [--list-commands])'
  static override examples = ['<%= config.bin %> <%= command.id %> list_queues']
  static override section = 'Help'
  static override args = {command: Args.string({multiple: true, description: 'Command to show help for'})}
  static override flags = {'list-commands': Flags.boolean({summary: 'Print only the list of commands'})}
  static override effect = 'read' as const

  get #lookup() {
    const {manifest, tool, topic} = this.invocation
    const args = this.args.command ?? []
    return lookUpCommand(manifest, topic === tool.topic ? tool : {...tool, topic, subtopics: []}, args)
  }

  get #pluginCommand() {
    const {isCompatibilityMode} = this.invocation.tool
    return isCompatibilityMode ? undefined : findPluginCommand(this.config, this.args.command ?? [])
  }

  protected override validate() {
    if (this.#lookup.rest.length > 0 && !this.#pluginCommand) throw UsageError.tooManyArguments()
  }

  #suggestPages(word: string): string {
    const names = searchDocPages(listDocPages(this.invocation), word).map(({name}) => name)
    if (names.length === 0) return "Run 'rmqctl help guides' to see all guides."
    return `These pages of 'rmqctl help' mention it: ${names.join(', ')}.`
  }

  protected override async work() {
    const {manifest, tool} = this.invocation
    const {topic, name, command, rest} = this.#lookup
    const pages = getHelpPages(tool)
    if (command) return printPaged(this.context, pages.formatCommand(tool, command, this.io.stdout))
    if (this.#pluginCommand) return printPluginHelp(this.config, this.#pluginCommand.id)
    if (name === '' && this.args.command?.[0] !== '') {
      const page = this.flags['list-commands'] ? pages.formatCommandList : pages.formatIndex
      await printPaged(this.context, page({...this.invocation, topic}, this.io.stdout))
      const advice = suggestOptionsPage(this.invocation)
      if (advice && this.io.stdout.isInteractive) this.io.hint(advice)
      return
    }
    if (!tool.isCompatibilityMode) {
      if (isPluginTopic(this.config, name)) return printPluginHelp(this.config, name)
      const page = topic === '' ? await formatPage(this.invocation, name, this.io.stdout) : undefined
      if (page !== undefined) return printPaged(this.context, page)
      const text = describeUnknownCommand({manifest, tool, topic, args: rest, rawArgv: []}, name, name)
      throw ToolError.bare(topic === '' ? `${text}\n${this.#suggestPages(name)}` : text, 'usage')
    }
    const suggestion = findClosestMatch(name, listCommands(manifest, topic).keys())
    const advice = suggestion ? ` \nDid you mean '${suggestion}'? \n` : ''
    throw ToolError.block(`\nCommand '${name}' not found.${advice}`, 'usage')
  }
}
