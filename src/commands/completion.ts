import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'

import {BaseCommand} from '../cli/base/base.ts'
import {completionScripts, type Shell} from '../cli/completion/scripts.ts'
import {identifyTool} from '../cli/parser/tools.ts'
import {UsageError} from '../lib/errors.ts'

export default class Completion extends BaseCommand<typeof Completion> {
  static override isExtension = true
  static override summary = 'Print a shell completion script'
  static override description =
    'Print a shell completion script for commands, options and the names of queues, users and other broker objects'
  static override usage = 'completion <shell>'
  static override examples = [
    '<%= config.bin %> <%= command.id %> bash > ~/.local/share/bash-completion/completions/rmqctl',
  ]
  static override access = 'no broker'
  static override section = 'Help'
  static override args = {
    shell: Args.string({
      options: Object.keys(completionScripts),
      required: true,
      description: 'Shell: bash, zsh, fish or powershell',
    }),
  }
  static override flags = {
    for: Flags.string({helpValue: '<tool>', summary: 'Name of the rmqctl symlink to complete, such as rabbitmqctl'}),
  }
  static override effect = 'read' as const

  protected override validate() {
    const {for: link = 'rmqctl'} = this.flags
    if (identifyTool(link).name !== link)
      throw new UsageError(
        `'${link}' is not a supported symlink name: use the name of a RabbitMQ CLI tool, such as rabbitmqctl`,
      )
  }

  protected override async work() {
    this.io.print(completionScripts[this.args.shell as Shell](this.flags.for ?? 'rmqctl'))
  }
}
