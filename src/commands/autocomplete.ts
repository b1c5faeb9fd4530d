import * as Args from '@oclif/core/args'
import {BaseCommand} from '../cli/base/base.ts'
import {globalFlags, timeout} from '../cli/parser/flags.ts'
import {listCommands} from '../cli/parser/manifest.ts'
import {compareBytes} from '../lib/byte_order.ts'
import {UsageError} from '../lib/errors.ts'
import {machineReadableFormatters} from '../output/formatters/index.ts'

export default class Autocomplete extends BaseCommand<typeof Autocomplete> {
  static override summary = 'Print the commands or options that start with a prefix'
  static override aliases = [
    'diagnostics:autocomplete',
    'plugins:autocomplete',
    'queues:autocomplete',
    'streams:autocomplete',
    'upgrade:autocomplete',
  ]
  static override usage = 'autocomplete [prefix]'
  static override examples = ['<%= config.bin %> <%= command.id %> list_q']
  static override section = 'Help'
  static override guides = ['cli']
  static override args = {
    prefix: Args.string({
      required: true,
      multiple: true,
      description: 'Prefix of a command or option name, optionally preceded by a topic',
    }),
  }
  static override flags = timeout
  static override effect = 'read' as const

  get #query(): {topic: string; prefix: string} {
    const {tool, topic} = this.invocation
    const args = this.args.prefix
    const [first = '', second] = args
    const isTopic = topic === tool.topic && tool.subtopics.includes(first) && second !== undefined
    if (args.length > (isTopic ? 2 : 1)) throw UsageError.tooManyArguments()
    return isTopic ? {topic: first, prefix: second} : {topic, prefix: first}
  }

  protected override validate() {
    void this.#query
  }

  protected override async work() {
    const {manifest, tool} = this.invocation
    const {topic, prefix} = this.#query
    const commands = [...listCommands(manifest, topic).keys()]
    const names =
      prefix === '' || prefix.startsWith('-')
        ? Object.keys(globalFlags).map((name) => `--${name}`)
        : [...commands, ...(topic === tool.topic ? tool.subtopics : [])]
    const matches = names.filter((name) => name.startsWith(prefix)).sort(compareBytes)
    await this.#printNames(commands.includes(prefix) ? [] : matches)
  }

  async #printNames(names: string[]) {
    if (machineReadableFormatters.has(this.printer.formatterName))
      return this.printer.printRows(names.map((name) => [['message', name]]))
    await this.printer.printGroups(names)
  }
}
