import {dirname} from 'node:path'
import type {Config} from '@oclif/core/config'
import type {Hooks} from '@oclif/core/interfaces'
import {loadConfig} from './cli/oclif/config.ts'
import {findPluginCommand, isPluginTopic, printPluginHelp, runPluginCommand} from './cli/oclif/plugins.ts'
import {runCommand} from './cli/oclif/scope.ts'
import {checkCmdQuotes} from './cli/parser/cmd_quotes.ts'
import {parseCommandFlags} from './cli/parser/command_flags.ts'
import {findCommand} from './cli/parser/find_command.ts'
import {assertLeadingFlags} from './cli/parser/invalid_flags.ts'
import {
  type CommandInvocation,
  getCommandArgv,
  hasCommand,
  type Invocation,
  lastValue,
  parseCommandLine,
} from './cli/parser/invocation.ts'
import {listCommands, readManifest} from './cli/parser/manifest.ts'
import {isNagiosMode} from './cli/parser/nagios_mode.ts'
import {redactCommandName} from './cli/parser/redact_argv.ts'
import {reportError} from './cli/parser/report_error.ts'
import {identifyTool, type Tool} from './cli/parser/tools.ts'
import {describeUnknownCommand} from './cli/parser/usage_errors.ts'
import {dryRunNote, isDryRunByVariable, reportIgnoredVariables} from './cli/parser/variables.ts'
import {getRequestedProfiles, selectsSeveralProfiles} from './cli/runners/fleet/requested_profiles.ts'
import {countDelegations, hasMarkerFlags} from './cli/via/delegation.ts'
import {AlreadyReported, exitCodes, ToolError} from './lib/errors.ts'
import {findClosestMatch} from './lib/suggestion.ts'
import {type Context, createContext, type ProcessLike} from './output/context.ts'
import {Shutdown} from './output/signals.ts'

interface MainOptions {
  /** The name under which rmqctl was invoked. Through a symlink named `rabbitmqctl`, for example, it emulates that tool. */
  program: string
  /** oclif's configuration. By default, it is loaded from the build. */
  config?: Config | undefined
  /** Provides the streams and the environment. Default: this process. */
  runtime?: ProcessLike
  shutdown?: Shutdown
}

/** Loads oclif's configuration for the compiled commands in `dist`. */
export const loadBuildConfig = (): Promise<Config> => loadConfig({root: dirname(import.meta.dirname)})

/** Runs the command line of this process, then exits. */
export async function run(config?: Config): Promise<void> {
  // Node.js warnings are meant for developers, and a script may treat any output on stderr as a failure.
  process.removeAllListeners('warning')
  const shutdown = new Shutdown()
  shutdown.watchOutput()
  const [, program = '', ...argv] = process.argv
  const exitCode = await main(argv, {program, config, shutdown})
  // The command of a plugin may have set `process.exitCode` instead of throwing.
  process.exitCode = exitCode || process.exitCode
  await Promise.all(
    [process.stdout, process.stderr].map((stream) => new Promise((resolve) => stream.write('', resolve))),
  )
  // An error of the last write arrives after its callback.
  await new Promise((resolve) => setImmediate(resolve))
  // Node.js would wait for connections that are still being opened.
  process.exit()
}

/**
 * Runs one command line in a new `Context`, and returns the exit code. It takes the place of oclif's `run`, which
 * expects the name of the command before any flag. `argv` omits the program's name.
 */
export async function main(argv: readonly string[], mainOptions: MainOptions): Promise<number> {
  const {program, config, runtime = process, shutdown = new Shutdown()} = mainOptions
  if (argv.length === 1 && argv[0] === '--auto-complete') return exitCodes.success
  if (argv[0] === '__complete') {
    const {printCompletions} = await import('./cli/completion/complete.ts')
    const context = createContext({isQuiet: true, runtime, shutdown})
    return printCompletions(context, await loadProgram(identifyTool(program), config), argv.slice(1))
  }
  const rawArgv = expandLeadingFlag(argv)
  const commandLine = await parseCommandLine(rawArgv)
  const {options, tokens} = commandLine
  const tool = identifyTool(lastValue(options, 'script-name') ?? program)
  const isQuiet = options.get('quiet') === true || options.get('silent') === true
  const context = createContext({isCompatibilityMode: tool.isCompatibilityMode, isQuiet, runtime, shutdown})
  // The process list would otherwise show the arguments, passwords included.
  runtime.title = tool.name
  let invocation: Invocation | undefined
  try {
    if (process.platform === 'win32') checkCmdQuotes(context.io, argv)
    if (tool.name === 'rabbitmqadmin') return await emulateRabbitmqadmin(context, argv, config)
    if (await passOnIfDelegated(context, tool, argv)) return exitCodes.success
    const loaded = await loadProgram(tool, config)
    if (asksForOwnVersion(tool, argv)) {
      context.io.print(`rmqctl ${loaded.manifest.config.version}\n`)
      return exitCodes.success
    }
    invocation = await findCommand(context, commandLine, loaded)
    // RabbitMQ's CLI tools have no such command, but a link named after one of them can have its own completion script.
    if (!invocation.command && tool.isCompatibilityMode && rawArgv[0] === 'completion' && rawArgv.length === 2)
      return await main([...rawArgv, '--for', tool.name], {...mainOptions, program: 'rmqctl'})
    await dispatch(context, invocation)
    return exitCodes.success
  } catch (error) {
    return await reportError(context, error, invocation ?? {tool, rawArgv, tokens})
  } finally {
    await shutdown.cleanUp()
  }
}

const loadProgram = async (tool: Tool, config: Config | undefined) => ({
  tool,
  manifest: readManifest(config ?? (await loadBuildConfig()), tool),
})

const asksForOwnVersion = (tool: Tool, argv: readonly string[]) =>
  !tool.isCompatibilityMode && argv.length === 1 && /^(--version|-v)$/.test(`${argv[0]}`)

async function emulateRabbitmqadmin(
  context: Context,
  argv: readonly string[],
  config: Config | undefined,
): Promise<number> {
  const {runRabbitmqadmin} = await import('./cli/rabbitmqadmin/index.ts')
  const event = {id: 'rabbitmqadmin', argv: [...argv], Command: undefined}
  const loaded = config ?? (await loadBuildConfig())
  return withHooks(loaded, event, () => runRabbitmqadmin(context, argv, loaded))
}

/** Prevents a loop: if --via has started this process through a symlink, this runs the real tool and returns true. */
async function passOnIfDelegated(context: Context, tool: Tool, argv: readonly string[]): Promise<boolean> {
  if (!tool.isCompatibilityMode) return false
  const linkCount = countDelegations() || Number(hasMarkerFlags(tool.name, argv))
  if (linkCount > 0) await (await import('./cli/via/run.ts')).runHiddenTool(context, tool.name, argv, linkCount)
  return linkCount > 0
}

/** Runs a built-in command or that of a plugin, between the `init` and `finally` hooks. */
async function dispatch(context: Context, invocation: Invocation): Promise<void> {
  const {manifest, tool, topic, name, command, rawArgv} = invocation
  const {config} = manifest
  const pluginCommand = command || tool.isCompatibilityMode ? undefined : findPluginCommand(config, rawArgv)
  const loadable = command?.loadable ?? pluginCommand
  const id = loadable?.id ?? [topic, name].filter(Boolean).join(':')
  const argv = pluginCommand ? rawArgv.slice(id.split(':').length) : getCommandArgv(invocation)
  await withHooks(config, {id, argv, Command: loadable}, async () => {
    if (hasCommand(invocation)) return await runBuiltInCommand(context, invocation)
    if (pluginCommand) return await runPluginCommand(config, pluginCommand, argv, context.env)
    const isHandled = name !== '' && (await config.runHook('command_not_found', {id, argv})).successes.length > 0
    if (!isHandled) await printUsage(context, invocation)
  })
}

type HookEvent = Omit<Hooks['finally']['options'], 'error'>

async function withHooks<T>(config: Config, event: HookEvent, task: () => Promise<T>): Promise<T> {
  await config.runHook('init', {id: event.id, argv: event.argv})
  let error: Error | undefined
  try {
    return await task()
  } catch (thrown) {
    error = thrown as Error
    throw thrown
  } finally {
    await config.runHook('finally', {...event, error})
  }
}

async function runBuiltInCommand(context: Context, unparsed: CommandInvocation): Promise<void> {
  const {io, env} = context
  const invocation = await parseCommandFlags(unparsed, env)
  const {options, tool, command} = invocation
  if (options.get('help') === true) return (await import('./cli/help/index.ts')).printHelp(io, invocation)
  reportIgnoredVariables(context, command.entry.id)
  if (isDryRunByVariable(command.Class, options, env)) io.warn(dryRunNote)
  if (!tool.isCompatibilityMode && selectsSeveralProfiles(getRequestedProfiles(invocation, env)))
    return (await import('./cli/runners/fleet/run.ts')).runFleet({invocation, context})
  await runCommand({invocation, context})
}

/** Handles a command line that names no known command. @throws ToolError (64) unless it asks for help */
async function printUsage(context: Context, invocation: Invocation): Promise<void> {
  const {io} = context
  const {manifest, tool, topic, name, rawArgv} = invocation
  const redactedName = redactCommandName(name, rawArgv)
  if (!tool.isCompatibilityMode) await assertLeadingFlags(invocation)
  if (name !== '' && !tool.isCompatibilityMode) return handleUnknownName(invocation, redactedName)
  if (isNagiosMode(invocation.tokens)) throw new ToolError('the command line does not specify a health check', 'usage')
  const pages = (await import('./cli/help/index.ts')).getHelpPages(tool)
  if (name !== '') {
    const suggestion = findClosestMatch(name, listCommands(manifest, topic).keys())
    if (suggestion) io.errorVerbatim(`\nCommand '${redactedName}' not found. \nDid you mean '${suggestion}'? \n`)
    else io.errorVerbatim(`\nCommand '${redactedName}' not found. \n`, await pages.formatOverview(context, invocation))
    throw new AlreadyReported(exitCodes.usage)
  }
  const isHelp = rawArgv.at(-1) === '--help' || (rawArgv.at(-1) === '-h' && !tool.isCompatibilityMode)
  const isHelpRequest = isHelp && rawArgv.length === (topic === tool.topic ? 1 : 2)
  if (isHelpRequest) return io.print(`${pages.formatIndex(invocation, io.stdout)}\n`)
  io.errorVerbatim('', await pages.formatOverview(context, invocation))
  throw new AlreadyReported(exitCodes.usage)
}

async function handleUnknownName(invocation: Invocation, redactedName: string): Promise<void> {
  const {manifest, name, options} = invocation
  if (!isPluginTopic(manifest.config, name))
    throw ToolError.bare(describeUnknownCommand(invocation, name, redactedName), 'usage')
  if (!options.has('help'))
    throw new ToolError(`start the command line with one of the commands in 'rmqctl help ${name}'.`, 'usage')
  await printPluginHelp(manifest.config, name)
}

/** Replaces a lone `--version` or a leading `--auto-complete` with the command that it stands for. */
function expandLeadingFlag(argv: readonly string[]): readonly string[] {
  const [first, ...rest] = argv
  if (first === '--version' && rest.length === 0) return ['version']
  return first === '--auto-complete' ? ['autocomplete', ...rest] : argv
}
