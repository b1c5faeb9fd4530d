import {builtRegistry} from './cli/parser/built_registry.js'
import {checkCmdQuotes} from './cli/parser/cmd_quotes.js'
import {parseCommandFlags} from './cli/parser/command_flags.js'
import {findCommand} from './cli/parser/find_command.js'
import {type Invocation, lastValue, parseCommandLine} from './cli/parser/invocation.js'
import {createCommand, loadCommand} from './cli/parser/load.js'
import {type Command, listCommands, type Registry, readManifest} from './cli/parser/manifest.js'
import {isNagiosMode} from './cli/parser/nagios_mode.js'
import {redactCommandName} from './cli/parser/redact_argv.js'
import {reportError} from './cli/parser/report_error.js'
import {identifyTool} from './cli/parser/tools.js'
import {dryRunNote, findIgnoredVariables, isDryRunByVariable} from './cli/parser/variables.js'
import {getRequestedProfiles, selectsSeveralProfiles} from './cli/runners/fleet/requested_profiles.js'
import {exitCodes, ToolError} from './lib/errors.js'
import {type Context, createContext} from './output/context.js'
import {Shutdown} from './output/signals.js'

/** Runs the command line of this process, then exits. */
export async function run(program = process.argv[1] ?? '', registry?: Registry): Promise<void> {
  // Node.js warnings are meant for developers, and a script may treat any output on stderr as a failure.
  process.removeAllListeners('warning')
  const shutdown = new Shutdown()
  shutdown.watchOutput()
  process.exitCode = await main(process.argv.slice(2), program, registry, shutdown)
  await Promise.all(
    [process.stdout, process.stderr].map((stream) => new Promise((resolve) => stream.write('', resolve))),
  )
  // An error of the last write arrives after its callback.
  await new Promise((resolve) => setImmediate(resolve))
  // Node.js would wait for connections that are still being opened.
  process.exit()
}

/**
 * Runs one command line in a new `Context`.
 *
 * @param argv the arguments after the program's name
 * @param program how the program was called; a link named after one of RabbitMQ's CLI tools makes it that tool
 * @param registry the command loader and the manifest
 * @returns the exit code
 */
export async function main(
  argv: readonly string[],
  program: string,
  registry: Registry = builtRegistry,
  shutdown = new Shutdown(),
): Promise<number> {
  if (argv.length === 1 && argv[0] === '--auto-complete') return exitCodes.success
  if (argv[0] === '__complete') {
    const {printCompletions} = await import('./cli/completion/complete.js')
    const tool = identifyTool(program)
    const context = createContext({isQuiet: true, shutdown})
    return printCompletions(context, {tool, manifest: readManifest(registry, tool)}, argv.slice(1))
  }
  const rawArgv = expandLeadingFlag(argv)
  const commandLine = await parseCommandLine(rawArgv)
  const {options, tokens} = commandLine
  const tool = identifyTool(lastValue(options, 'script-name') ?? program)
  const isQuiet = options.get('quiet') === true || options.get('silent') === true
  const context = createContext({isCompatibilityMode: tool.isCompatibilityMode, isQuiet, shutdown})
  // The process list would otherwise show the arguments, passwords included.
  process.title = tool.name
  try {
    if (process.platform === 'win32') checkCmdQuotes(context.io, argv)
  } catch (error) {
    return reportError(context, error, {tool, rawArgv, tokens})
  }
  if (tool.name === 'rabbitmqadmin')
    return (await import('./cli/rabbitmqadmin/index.js')).runRabbitmqadmin(context, argv)
  let invocation: Invocation | undefined
  try {
    invocation = await findCommand(context, commandLine, {tool, manifest: readManifest(registry, tool)})
    // RabbitMQ's CLI tools have no such command, but a link named after one of them can have its own completion script.
    if (!invocation.command && tool.isCompatibilityMode && rawArgv[0] === 'completion' && rawArgv.length === 2)
      return await main([...rawArgv, '--for', tool.name], 'rmqctl', registry, shutdown)
    if (!invocation.command) return await printUsage(context, invocation)
    await runCommand(context, invocation, invocation.command)
    return exitCodes.success
  } catch (error) {
    return await reportError(context, error, invocation ?? {tool, rawArgv, tokens})
  }
}

async function runCommand(context: Context, unparsed: Invocation, command: Command): Promise<void> {
  const {io, env} = context
  const Class = await loadCommand(unparsed.manifest, command.id)
  const invocation = await parseCommandFlags(unparsed, Class, env)
  const {options, tool} = invocation
  if (options.get('help') === true) return (await import('./cli/help/index.js')).printHelp(io, invocation)
  for (const name of findIgnoredVariables(env)) io.warn(`Warning: ${name} is ignored: use the option instead.`)
  if (isDryRunByVariable(Class, env)) io.warn(dryRunNote)
  const config = {invocation, context}
  if (!tool.isCompatibilityMode && selectsSeveralProfiles(getRequestedProfiles(invocation, env)))
    return (await import('./cli/runners/fleet/run.js')).runFleet(Class, config)
  await createCommand(Class, config).start()
}

/** Prints the usage of the tool: to stdout if `--help` is the only argument, otherwise as an error. */
async function printUsage(context: Context, invocation: Invocation): Promise<number> {
  const {io} = context
  const {manifest, tool, topic, name, rawArgv} = invocation
  const redactedName = redactCommandName(name, rawArgv)
  if (name !== '' && !tool.isCompatibilityMode) {
    const {describeUnknownCommand} = await import('./cli/parser/usage_errors.js')
    throw ToolError.bare(await describeUnknownCommand(invocation, name, redactedName), 'usage')
  }
  if (isNagiosMode(invocation.tokens)) throw new ToolError('the command line does not specify a health check', 'usage')
  const pages = await (await import('./cli/help/index.js')).loadHelpPages(tool)
  if (name !== '') {
    const {findClosestMatch} = await import('./lib/suggestion.js')
    const suggestion = findClosestMatch(name, listCommands(manifest, topic).keys())
    if (suggestion) io.error(`\nCommand '${redactedName}' not found. \nDid you mean '${suggestion}'? \n`)
    else io.error(`\nCommand '${redactedName}' not found. \n`, await pages.formatOverview(context, invocation))
    return exitCodes.usage
  }
  const isHelp = rawArgv.at(-1) === '--help' || (rawArgv.at(-1) === '-h' && !tool.isCompatibilityMode)
  const isHelpRequest = isHelp && rawArgv.length === (topic === tool.topic ? 1 : 2)
  if (isHelpRequest) io.print(`${pages.formatIndex(invocation, io.stdout)}\n`)
  else io.error('', await pages.formatOverview(context, invocation))
  return isHelpRequest ? exitCodes.success : exitCodes.usage
}

/** Replaces a leading `--version` or `--auto-complete` with the command that it stands for. */
function expandLeadingFlag(argv: readonly string[]): readonly string[] {
  const [first, ...rest] = argv
  if (first === '--version' && rest.length === 0) return ['version']
  return first === '--auto-complete' ? ['autocomplete', ...rest] : argv
}
