import {built} from './cli/parser/built.js'
import {findCommand} from './cli/parser/find_command.js'
import {type Invocation, lastValue, parseCommandLine} from './cli/parser/invocation.js'
import {createCommand, loadCommand} from './cli/parser/load.js'
import {type Command, commandsOf, type Registry, readManifest} from './cli/parser/manifest.js'
import {nameWithoutSecrets} from './cli/parser/masking.js'
import {readOptions} from './cli/parser/read_options.js'
import {reportError} from './cli/parser/report_error.js'
import {toolNamed} from './cli/parser/tools.js'
import {dryRunNote, findIgnoredVariables, isDryRunByVariable} from './cli/parser/variables.js'
import {areSeveral, askedProfiles} from './cli/runners/fleet/requested_profiles.js'
import {exitCodes} from './lib/errors.js'
import {type Context, createContext} from './output/context.js'
import {Shutdown} from './output/signals.js'

/** Runs the command line of this process, and ends the process. */
export async function run(program = process.argv[1] ?? '', registry?: Registry): Promise<void> {
  // Node.js warns developers. To a script, any text on stderr may mean a failure.
  process.removeAllListeners('warning')
  const shutdown = new Shutdown()
  shutdown.watchOutput()
  process.exitCode = await main(process.argv.slice(2), program, registry, shutdown)
  await Promise.all([process.stdout, process.stderr].map((stream) => new Promise((done) => stream.write('', done))))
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
  registry: Registry = built,
  shutdown = new Shutdown(),
): Promise<number> {
  if (argv.length === 1 && argv[0] === '--auto-complete') return exitCodes.success
  if (argv[0] === '__complete') {
    const {printCompletions} = await import('./cli/completion/complete.js')
    const tool = toolNamed(program)
    const context = createContext({isQuiet: true, shutdown})
    return printCompletions(context, {tool, manifest: readManifest(registry, tool)}, argv.slice(1))
  }
  const typed = withCommandFirst(argv)
  const commandLine = await parseCommandLine(typed)
  const {options} = commandLine
  const tool = toolNamed(lastValue(options, 'script-name') ?? program)
  const isQuiet = options.get('quiet') === true || options.get('silent') === true
  const context = createContext({isCompatibilityMode: tool.isCompatibilityMode, isQuiet, shutdown})
  // The kernel shows a process with its arguments, passwords included, for as long as it runs.
  process.title = tool.name
  if (tool.name === 'rabbitmqadmin')
    return (await import('./cli/rabbitmqadmin/index.js')).runRabbitmqadmin(context, argv)
  let invocation: Invocation | undefined
  try {
    invocation = await findCommand(context, commandLine, {tool, manifest: readManifest(registry, tool)})
    // RabbitMQ's tools have no such command, but a link with their name can have its own script.
    if (!invocation.command && tool.isCompatibilityMode && typed[0] === 'completion' && typed.length === 2)
      return await main([...typed, '--for', tool.name], 'rmqctl', registry, shutdown)
    if (!invocation.command) return await printUsage(context, invocation)
    await runCommand(context, invocation, invocation.command)
    return exitCodes.success
  } catch (error) {
    return await reportError(context, error, invocation ?? {tool, typed})
  }
}

async function runCommand(context: Context, found: Invocation, command: Command): Promise<void> {
  const {io, env} = context
  const Class = await loadCommand(found.manifest, command.id)
  const invocation = await readOptions(found, Class, env)
  const {options, tool} = invocation
  if (options.get('help') === true) return (await import('./cli/help/index.js')).printHelp(io, invocation)
  for (const name of findIgnoredVariables(env)) io.warn(`Warning: ${name} is ignored: use the option instead.`)
  if (isDryRunByVariable(Class, env)) io.warn(dryRunNote)
  const config = {invocation, context}
  if (!tool.isCompatibilityMode && areSeveral(askedProfiles(invocation, env)))
    return (await import('./cli/runners/fleet/run.js')).runFleet(Class, config)
  if (options.get('print-curl') === true)
    return (await import('./cli/runners/explain/curl.js')).printCurl(Class, config)
  await createCommand(Class, config).start()
}

/** Prints the usage of the tool: to stdout if `--help` is all that was typed, else as an error. */
async function printUsage(context: Context, invocation: Invocation): Promise<number> {
  const {io} = context
  const {manifest, tool, topic, name, typed} = invocation
  const shown = nameWithoutSecrets(name, typed)
  if (name !== '' && !tool.isCompatibilityMode) {
    const {describeUnknown} = await import('./cli/parser/usage_errors.js')
    io.error(await describeUnknown(invocation, name, shown))
    return exitCodes.usage
  }
  const pages = await (await import('./cli/help/index.js')).loadHelpPages(tool)
  if (name !== '') {
    const {findClosestMatch} = await import('./lib/suggestion.js')
    const near = findClosestMatch(name, commandsOf(manifest, topic).keys())
    if (near) io.error(`\nCommand '${shown}' not found. \nDid you mean '${near}'? \n`)
    else io.error(`\nCommand '${shown}' not found. \n`, await pages.formatOverview(context, invocation))
    return exitCodes.usage
  }
  const isHelp = typed.at(-1) === '--help' || (typed.at(-1) === '-h' && !tool.isCompatibilityMode)
  const isHelpWanted = isHelp && typed.length === (topic === tool.topic ? 1 : 2)
  if (isHelpWanted) io.print(`${pages.formatIndex(invocation, io.stdout)}\n`)
  else io.error('', await pages.formatOverview(context, invocation))
  return isHelpWanted ? exitCodes.success : exitCodes.usage
}

/** Two options stand for a command if they come first. */
function withCommandFirst(argv: readonly string[]): readonly string[] {
  const [first, ...rest] = argv
  if (first === '--version' && rest.length === 0) return ['version']
  return first === '--auto-complete' ? ['autocomplete', ...rest] : argv
}
