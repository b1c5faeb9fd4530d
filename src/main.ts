import {findCommand} from './cli/parser/find_command.js'
import {globals} from './cli/parser/flags.js'
import {type Invocation, lastValue} from './cli/parser/invocation.js'
import {createCommand, loadCommand} from './cli/parser/load.js'
import {type Command, commandsOf, type Registry, readManifest, setRegistry} from './cli/parser/manifest.js'
import {nameWithoutSecrets} from './cli/parser/masking.js'
import {readOptions} from './cli/parser/read_options.js'
import {reportError} from './cli/parser/report_error.js'
import {scan} from './cli/parser/tokenize.js'
import {toolNamed} from './cli/parser/tools.js'
import {findIgnoredVariables, isDryRunByVariable} from './cli/parser/variables.js'
import {areSeveral, askedProfiles} from './cli/runners/fleet/requested_profiles.js'
import {exitCodes} from './lib/errors.js'
import {guardOutput} from './output/signals.js'
import {complain, flush, print, remark, speakAs, stderr, stdout} from './output/streams.js'

/** Runs the command line of this process, and ends the process. */
export async function run(program?: string, registry?: Registry): Promise<void> {
  // Node.js warns developers. To a script, any word on stderr may mean a failure.
  process.removeAllListeners('warning')
  process.exitCode = await main(process.argv.slice(2), program, registry)
  await flush()
  // Node.js would wait for connections that are still being opened.
  process.exit()
}

/**
 * Runs one command line.
 *
 * @param argv the words after the program's name
 * @param program how the program was called; a link named after one of RabbitMQ's six tools makes it that tool
 * @param registry the command loader and the manifest; those of the build by default
 * @returns the exit code
 */
export async function main(
  argv = process.argv.slice(2),
  program = process.argv[1] ?? '',
  registry?: Registry,
): Promise<number> {
  if (registry) setRegistry(registry)
  guardOutput()
  if (argv.length === 1 && argv[0] === '--auto-complete') return exitCodes.success
  if (argv[0] === '__complete')
    return (await import('./cli/completion/complete.js')).answerShell(argv.slice(1), program)
  const typed = withCommandFirst(argv)
  const {options} = await scan(typed, globals)
  const tool = toolNamed(lastValue(options, 'script-name') ?? program)
  speakAs(tool, options.get('quiet') === true || options.get('silent') === true)
  // The kernel shows a process with its arguments, passwords included, for as long as it runs.
  process.title = tool.name
  if (tool.name === 'rabbitmqadmin') return (await import('./cli/rabbitmqadmin/index.js')).runRabbitmqadmin(argv)
  let invocation: Invocation | undefined
  try {
    invocation = await findCommand(typed, {tool, manifest: readManifest(tool)})
    if (!invocation.command) return await answerWithoutCommand(invocation)
    await runCommand(invocation, invocation.command)
    return exitCodes.success
  } catch (error) {
    return await reportError(error, invocation ?? {tool, typed})
  }
}

async function runCommand(found: Invocation, command: Command): Promise<void> {
  const Class = await loadCommand(command.id)
  const invocation = await readOptions(found, Class)
  if (invocation.options.get('help') === true) return (await import('./cli/help/index.js')).printHelp(invocation)
  for (const name of findIgnoredVariables(process.env)) remark(`Warning: ${name} is ignored: use the option instead.`)
  if (isDryRunByVariable(Class, process.env)) remark('Note: this is a dry run, because RMQCTL_DRY_RUN is set.')
  if (!invocation.tool.isOriginal && areSeveral(askedProfiles(invocation, process.env)))
    return (await import('./cli/runners/fleet/run.js')).runFleet(Class, invocation)
  const runnable = createCommand(Class, invocation)
  if (invocation.options.get('print-curl') !== true) return runnable.start()
  const {printCurl} = await import('./cli/runners/explain/curl.js')
  await printCurl(command.name, runnable)
}

/** Prints the usage of the tool: to stdout if `--help` is all that was typed, else as an error. */
async function answerWithoutCommand(invocation: Invocation): Promise<number> {
  const {manifest, tool, topic, name, typed} = invocation
  // The original tools have no such command, but a link with their name can have its own script.
  if (tool.isOriginal && typed[0] === 'completion' && typed.length === 2)
    return main([...typed, '--for', tool.name], 'rmqctl')
  const shown = nameWithoutSecrets(name, typed)
  if (name !== '' && !tool.isOriginal) {
    const {describeUnknown} = await import('./cli/parser/usage_errors.js')
    complain(await describeUnknown(invocation, name, shown))
    return exitCodes.usage
  }
  const pages = await (await import('./cli/help/index.js')).pagesOf(tool)
  if (name !== '') {
    const {suggestion} = await import('./lib/suggestion.js')
    const near = suggestion(name, commandsOf(manifest, topic).keys())
    if (near) complain(`\nCommand '${shown}' not found. \nDid you mean '${near}'? \n`)
    else complain(`\nCommand '${shown}' not found. \n`, await pages.start(invocation, stderr()))
    return exitCodes.usage
  }
  const isHelp = typed.at(-1) === '--help' || (typed.at(-1) === '-h' && !tool.isOriginal)
  const isHelpWanted = isHelp && typed.length === (topic === tool.topic ? 1 : 2)
  if (isHelpWanted) print(`${pages.commands(invocation, stdout())}\n`)
  else complain('', await pages.start(invocation, stderr()))
  return isHelpWanted ? exitCodes.success : exitCodes.usage
}

/** Two options stand for a command if they come first. */
function withCommandFirst(argv: readonly string[]): readonly string[] {
  const [first, ...rest] = argv
  if (first === '--version' && rest.length === 0) return ['version']
  return first === '--auto-complete' ? ['autocomplete', ...rest] : argv
}
