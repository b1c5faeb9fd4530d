import type {Config} from '@oclif/core/config'
import {ToolError, UsageError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import {parseCommandFlags} from './command_flags.js'
import {findCommand} from './find_command.js'
import {type CommandInvocation, hasCommand, parseCommandLine} from './invocation.js'
import {readManifest} from './manifest.js'
import {identifyTool} from './tools.js'

/**
 * Parses the command line of a command that is run by code, as if it had been typed after `rmqctl`.
 *
 * @param id such as `diagnostics:check_alarms`
 * @throws ToolError (64)
 */
export async function parseNested(
  context: Context,
  config: Config,
  id: string,
  argv: readonly string[],
): Promise<CommandInvocation> {
  const tool = identifyTool('rmqctl')
  const commandLine = await parseCommandLine([...id.split(':'), ...argv])
  const unparsed = await findCommand(context, commandLine, {tool, manifest: readManifest(config, tool)})
  if (!hasCommand(unparsed)) throw new ToolError(`unknown command '${id}'`, 'usage')
  const invocation = await parseCommandFlags(unparsed, context.env)
  // `main` handles --help before it runs a command.
  if (invocation.options.has('help')) throw new UsageError('--help has no effect here')
  return invocation
}
