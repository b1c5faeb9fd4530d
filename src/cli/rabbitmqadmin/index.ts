import type {Config} from '@oclif/core/config'
import {isDryRunSet} from '../../config/layers.ts'
import {exitCodes, isPartialFailure, ToolError} from '../../lib/errors.ts'
import {redactSecrets} from '../../lib/redact.ts'
import type {Context} from '../../output/context.ts'
import type {Io} from '../../output/io.ts'
import {commands} from './commands.ts'
import {generateCompletionScript} from './completion.ts'
import {isEnabled, loadConfiguration} from './configuration.ts'
import {AdminCommandError, AdminUsageError, IncompleteResultError, translateFlagNames} from './errors.ts'
import {parseAdminCommandLine} from './flags.ts'
import {formatFlagHelp, formatHelp} from './help.ts'
import {AdminSession} from './session.ts'

/** The RabbitMQ version whose rabbitmqadmin is emulated. */
const version = '4.0.5'

/** Runs a command line of rabbitmqadmin v1, and returns the exit code. */
export async function runRabbitmqadmin(context: Context, argv: readonly string[], config: Config): Promise<number> {
  try {
    await run(context, argv)
    return exitCodes.success
  } catch (error) {
    const exitCode = reportFailure(context.io, error)
    if (!(error instanceof AdminUsageError)) return exitCode
    const {describeVersion2} = await import('./version_2.ts')
    const note = describeVersion2(removeScriptName(argv), config)
    if (note) context.io.errorVerbatim(note)
    return exitCode
  }
}

async function run(context: Context, argv: readonly string[]): Promise<void> {
  const {io, env} = context
  const {values: flagValues, args} = parseAdminCommandLine(removeScriptName(argv))
  if (flagValues.help) return io.print(formatFlagHelp())
  if (flagValues.version) return io.print(`rabbitmqadmin ${version}\n`)
  const configuration = loadConfiguration(flagValues, env)
  if (isEnabled(configuration.values.bash_completion)) return io.print(generateCompletionScript(Object.keys(commands)))
  const [verb, ...commandArgs] = args
  if (verb === undefined) throw new AdminUsageError('Action not specified')
  if (verb === 'help') return io.print(formatHelp(commandArgs))
  const command = Object.hasOwn(commands, verb) ? commands[verb] : undefined
  if (!command) throw new AdminUsageError(`Action ${verb} not understood`)
  if (isDryRunSet(env) && verb !== 'list' && verb !== 'show')
    throw new AdminCommandError(`RMQCTL_DRY_RUN is set, and rabbitmqadmin has no dry run: ${verb} was not run.`)
  const session = await AdminSession.connect(configuration, context)
  try {
    await command(session, commandArgs)
  } finally {
    await session.client.close()
  }
}

/** Removes `--script-name rabbitmqadmin`, which only selects this tool. */
function removeScriptName(argv: readonly string[]): string[] {
  const index = argv.findIndex((token) => /^--script-name(=|$)/.test(token))
  return index === -1 ? [...argv] : argv.toSpliced(index, argv[index] === '--script-name' ? 2 : 1)
}

function reportFailure(io: Io, error: unknown): number {
  const message = error instanceof Error ? error.message : String(error)
  const description = error instanceof ToolError ? translateFlagNames(message) : `This is a bug in rmqctl: ${message}`
  const Failure = isPartialFailure(error) ? IncompleteResultError : AdminCommandError
  const {report, exitCode} = error instanceof AdminCommandError ? error : new Failure(description)
  io.errorVerbatim(redactSecrets(report))
  return exitCode
}
