import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {BaseCommand} from '../cli/base/base.ts'
import {getHelpPages} from '../cli/help/index.ts'
import {printPaged} from '../cli/help/pager.ts'
import {formatPage} from '../cli/help/rmqctl_pages.ts'
import {findPluginCommand, isPluginTopic, printPluginHelp} from '../cli/oclif/plugins.ts'
import {listDocPages, listPageNames, searchDocPages} from '../cli/parser/doc_pages.ts'
import {listCommands, lookUpCommand} from '../cli/parser/manifest.ts'
import {describeUnknownCommand, suggestOptionsPage} from '../cli/parser/usage_errors.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {findClosestMatch} from '../lib/suggestion.ts'

export default class Help extends BaseCommand<typeof Help> {
  static override summary = 'Show help for a command or for the whole tool'
  static override aliases = ['diagnostics:help', 'queues:help', 'streams:help', 'plugins:help', 'upgrade:help']
  static override usage = 'help (<command> | [--list-commands])'
  static override examples = ['<%= config.bin %> <%= command.id %> list_queues']
  static override section = 'Help'
  static override args = {command: Args.string({multiple: true, description: 'Command to show help for'})}
  static override flags = {'list-commands': Flags.boolean({summary: 'Print only the list of commands'})}
  static override effect = 'read' as const

  /** The arguments, joined if they are the words of a page's name, as in `help exit codes`. */
  get #words(): string[] {
    const words = this.args.command ?? []
    const name = words.join('-')
    const mayBePage = words.length > 1 && !this.invocation.tool.isCompatibilityMode
    return mayBePage && listPageNames(this.invocation).includes(name) ? [name] : words
  }

  get #lookup() {
    const {manifest, tool, topic} = this.invocation
    return lookUpCommand(manifest, topic === tool.topic ? tool : {...tool, topic, subtopics: []}, this.#words)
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
    const {tool} = this.invocation
    const {name, command} = this.#lookup
    if (command) return printPaged(this.context, getHelpPages(tool).formatCommand(tool, command, this.io.stdout))
    if (this.#pluginCommand) return printPluginHelp(this.config, this.#pluginCommand.id)
    if (name === '' && this.args.command?.[0] !== '') return this.#printIndex()
    if (tool.isCompatibilityMode) throw this.#createRabbitmqctlError()
    if (isPluginTopic(this.config, name)) return printPluginHelp(this.config, name)
    await this.#printPage()
  }

  async #printIndex() {
    const pages = getHelpPages(this.invocation.tool)
    const format = this.flags['list-commands'] ? pages.formatCommandList : pages.formatIndex
    await printPaged(this.context, format({...this.invocation, topic: this.#lookup.topic}, this.io.stdout))
    const advice = suggestOptionsPage(this.invocation)
    if (advice && this.io.stdout.isInteractive) this.io.hint(advice)
  }

  /** Prints a group of commands, a guide or a reference page. @throws ToolError (64) if none has the name */
  async #printPage() {
    const {manifest, tool} = this.invocation
    const {topic, name, rest} = this.#lookup
    const page = topic === '' ? await formatPage(this.invocation, name, this.io.stdout) : undefined
    if (page !== undefined) return printPaged(this.context, page)
    const text = describeUnknownCommand({manifest, tool, topic, args: rest, rawArgv: []}, name, name)
    throw ToolError.bare(topic === '' ? `${text}\n${this.#suggestPages(name)}` : text, 'usage')
  }

  /** Creates the error for an unknown command, in the words of rabbitmqctl. */
  #createRabbitmqctlError(): ToolError {
    const {topic, name} = this.#lookup
    const suggestion = findClosestMatch(name, listCommands(this.invocation.manifest, topic).keys())
    const advice = suggestion ? ` \nDid you mean '${suggestion}'? \n` : ''
    return ToolError.block(`\nCommand '${name}' not found.${advice}`, 'usage')
  }
}
