import * as Args from '@oclif/core/args'
import {BaseCommand} from '../cli/base/base.ts'
import {Connection} from '../cli/connection/connection.ts'
import {printHelp} from '../cli/help/index.ts'
import {parseCommandFlags} from '../cli/parser/command_flags.ts'
import {findWrappedCommand} from '../cli/parser/find_command.ts'
import {hasCommand} from '../cli/parser/invocation.ts'
import {redactCommandName} from '../cli/parser/redact_argv.ts'
import {reportError} from '../cli/parser/report_error.ts'
import {parseGlobalFlags} from '../cli/parser/values.ts'
import {isRepeatable, repeatUntilPassed} from '../cli/runners/repeat.ts'
import {resolveSettings} from '../config/resolve.ts'
import {AlreadyReported, UsageError} from '../lib/errors.ts'

const defaultTimeout = 300

export default class Await extends BaseCommand<typeof Await> {
  static override isExtension = true
  static override wrapsCommand = true
  static override summary = 'Retry a check until it passes'
  static override description =
    'Retry a check until it passes or --timeout expires (default: 300 seconds). Only read-only commands are accepted'
  static override usage = 'await [--timeout <seconds>] <command> [<arguments>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --timeout 60 check_queue orders messages=0',
    '<%= config.bin %> <%= command.id %> diagnostics check_alarms',
  ]
  static override access = 'the permissions that the check needs'
  static override section = 'Monitoring, observability and health checks'
  static override exits = {temporary: 'Timed out before the check passed'}
  static override args = {
    command: Args.string({multiple: true, required: true, description: 'Check with its arguments and options'}),
  }
  static override effect = 'read' as const

  protected override async work() {
    const {context} = this
    const wrapped = await findWrappedCommand(context, this.invocation)
    const {name} = wrapped
    if (!hasCommand(wrapped)) throw new UsageError(`unknown command '${redactCommandName(name, wrapped.rawArgv)}'`)
    try {
      const invocation = await parseCommandFlags(wrapped, context.env)
      if (invocation.options.get('help') === true) return printHelp(this.io, invocation)
      if (!isRepeatable(invocation.command)) throw new UsageError(`await supports only checks and lists, not ${name}`)
      if (invocation.options.has('watch')) throw new UsageError('--watch cannot be used with await')
      const flags = await parseGlobalFlags(invocation.options)
      const parent = this.scope.parent ?? new Connection(await resolveSettings(flags, context))
      const {timeout = defaultTimeout} = parent.share(invocation.options).settings
      let blocker = ''
      const {stdout, stderr} = await this.io.withProgress(
        {kind: 'wait', describe: () => blocker && `Waiting: ${blocker}`},
        () =>
          repeatUntilPassed({invocation, context, parent}, timeout, (reason) => {
            blocker = reason
          }),
      )
      this.io.print(stdout)
      if (stderr !== '') this.io.warn(...stderr.trimEnd().split('\n'))
    } catch (error) {
      throw new AlreadyReported(await reportError(context, error, wrapped))
    }
  }
}
