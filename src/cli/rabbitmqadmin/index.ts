import type {Config} from '@oclif/core/config'
import {isDryRunSet} from '../../config/layers.js'
import {exitCodes, isPartialFailure, ToolError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import type {Context} from '../../output/context.js'
import type {Io} from '../../output/io.js'
import {commands} from './commands.js'
import {generateCompletionScript} from './completion.js'
import {isEnabled, loadConfiguration} from './configuration.js'
import {AdminCommandError, AdminUsageError, IncompleteResultError, translateFlagNames} from './errors.js'
import {parseAdminCommandLine} from './flags.js'
import {formatFlagHelp, formatHelp} from './help.js'
import {AdminSession} from './session.js'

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
    const {describeVersion2} = await import('./version_2.js')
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
