import {exitCodes, rabbitmqadminExitCodes, ToolError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import type {Context} from '../../output/context.js'
import type {Io} from '../../output/io.js'
import {isDryRunSet} from '../parser/variables.js'
import {Broker} from './broker.js'
import {commands} from './commands.js'
import {completionScript} from './completion.js'
import {configure, isOn} from './configuration.js'
import {withOwnOptions} from './explain_failure.js'
import {Failure, Refusal} from './failures.js'
import {help, optionHelp} from './help.js'
import {parseCommandLine} from './options.js'

/** The release of RabbitMQ whose rabbitmqadmin this is. */
const version = '4.0.5'

/**
 * Runs a command line of rabbitmqadmin, version 1.
 * @returns the exit code
 */
export async function runRabbitmqadmin(context: Context, argv: readonly string[]): Promise<number> {
  try {
    await run(context, argv)
    return exitCodes.success
  } catch (error) {
    return reportFailure(context.io, error)
  }
}

async function run(context: Context, argv: readonly string[]): Promise<void> {
  const {io, env} = context
  const {values: typed, words} = parseCommandLine(withoutScriptName(argv))
  if (typed.help) return io.print(optionHelp())
  if (typed.version) return io.print(`rabbitmqadmin ${version}\n`)
  const configuration = configure(typed, env)
  if (isOn(configuration.values.bash_completion)) return io.print(completionScript(Object.keys(commands)))
  const [verb, ...rest] = words
  if (verb === undefined) throw new Refusal('Action not specified')
  if (verb === 'help') return io.print(help(rest))
  const command = Object.hasOwn(commands, verb) ? commands[verb] : undefined
  if (!command) throw new Refusal(`Action ${verb} not understood`)
  if (isDryRunSet(env) && verb !== 'list' && verb !== 'show')
    throw new Failure(`RMQCTL_DRY_RUN is set, and rabbitmqadmin has no dry run: ${verb} was not run.`)
  const broker = await Broker.connect(configuration, context)
  try {
    await command(broker, rest)
  } finally {
    await broker.client.close()
  }
}

/** Leaves out `--script-name rabbitmqadmin`, which has done its work. */
function withoutScriptName(argv: readonly string[]): string[] {
  const at = argv.findIndex((word) => /^--script-name(=|$)/.test(word))
  const length = argv[at] === '--script-name' ? 2 : 1
  return argv.filter((_, i) => at === -1 || i < at || i >= at + length)
}

function reportFailure(io: Io, error: unknown): number {
  if (error instanceof Refusal || error instanceof Failure) {
    io.error(redactSecrets(error.report))
    return error.exitCode
  }
  const message = error instanceof Error ? error.message : String(error)
  const isOurs = !(error instanceof ToolError)
  io.error(
    redactSecrets(new Failure(isOurs ? `This is a fault of rmqctl: ${message}` : withOwnOptions(message)).report),
  )
  return rabbitmqadminExitCodes.failure
}
