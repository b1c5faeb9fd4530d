import {ToolError, UsageError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import {parseCommandFlags} from './command_flags.js'
import {findCommand} from './find_command.js'
import type {Invocation} from './invocation.js'
import {parseCommandLine} from './invocation.js'
import {type CommandClass, loadCommand} from './load.js'
import {type Registry, readManifest} from './manifest.js'
import {identifyTool} from './tools.js'

interface NestedCommand {
  /** Such as `diagnostics:check_alarms`. */
  id: string
  argv: readonly string[]
  /** Replaces the class of the command, and so its arguments and flags. */
  Class?: CommandClass
}

/** Parses the command line of a command that rmqctl itself runs, as if it had been typed after `rmqctl`. */
export async function parseNested(
  context: Context,
  registry: Registry,
  {id, argv, Class: Replacement}: NestedCommand,
): Promise<{Class: CommandClass; invocation: Invocation}> {
  const tool = identifyTool('rmqctl')
  const commandLine = await parseCommandLine([...id.split(':'), ...argv])
  const unparsed = await findCommand(context, commandLine, {tool, manifest: readManifest(registry, tool)})
  if (!unparsed.command) throw new ToolError(`unknown command '${id}'`, 'usage')
  const Class = Replacement ?? (await loadCommand(unparsed.manifest, unparsed.command.id))
  const invocation = await parseCommandFlags(unparsed, Class, context.env)
  // `main` handles --help before it runs a command.
  if (invocation.options.has('help')) throw new UsageError('--help has no effect here')
  return {Class, invocation}
}

/** Finds the id of a command by its class. */
export async function findId(registry: Registry, Class: CommandClass): Promise<string> {
  for (const id of Object.keys(registry.readNames().names)) if ((await loadCommand({registry}, id)) === Class) return id
  throw new TypeError(`${Class.name} is not a command in this build.`)
}
