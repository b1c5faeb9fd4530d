import * as Args from '@oclif/core/args'
import {BaseCommand} from '../cli/base/base.js'
import {printHelp} from '../cli/help/index.js'
import {parseCommandFlags} from '../cli/parser/command_flags.js'
import {findWrappedCommand} from '../cli/parser/find_command.js'
import {loadCommand} from '../cli/parser/load.js'
import {redactCommandName} from '../cli/parser/redact_argv.js'
import {reportError} from '../cli/parser/report_error.js'
import {dryRunNote, isDryRunByVariable} from '../cli/parser/variables.js'
import {formatExplanation} from '../cli/runners/explain/explanation.js'
import {recordCommand} from '../cli/runners/explain/record.js'
import {AlreadyReported, ToolError} from '../lib/errors.js'

export default class Explain extends BaseCommand<typeof Explain> {
  static override isExtension = true
  static override wrapsCommand = true
  static override summary = 'Show what a command would do without changing anything'
  static override description =
    'Show the management API requests or the node CLI command that a command would run. Read-only requests are sent, because later requests depend on their responses. Nothing is changed, and secrets are redacted'
  static override usage = 'explain <command> [<arguments>]'
  static override examples = ["<%= config.bin %> <%= command.id %> set_permissions -p orders alice '^orders' '.*' '.*'"]
  static override access = 'the permissions that the command needs'
  static override section = 'Help'
  static override args = {
    command: Args.string({multiple: true, required: true, description: 'Command with its arguments and options'}),
  }
  static override effect = 'read' as const

  protected override async work() {
    const {context} = this
    const wrapped = await findWrappedCommand(context, this.invocation)
    const {command, name} = wrapped
    if (!command) throw new ToolError(`unknown command '${redactCommandName(name, wrapped.rawArgv)}'.`, 'usage')
    try {
      const Class = await loadCommand(wrapped.manifest, command.id)
      const invocation = await parseCommandFlags(wrapped, Class, context.env)
      if (isDryRunByVariable(Class, context.env)) this.io.warn(dryRunNote)
      if (invocation.options.get('help') === true) return await printHelp(this.io, invocation)
      const {error, ...recording} = await recordCommand(Class, {invocation, context, parent: this.parent})
      if (recording.recorder.requests.length > 0 || recording.call || !error)
        this.io.log(formatExplanation(name, command.entry, recording, this.io.requestRedactor))
      if (error) throw error
    } catch (error) {
      throw new AlreadyReported(await reportError(context, error, wrapped))
    }
  }
}
