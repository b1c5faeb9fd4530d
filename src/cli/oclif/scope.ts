import type {Command} from '@oclif/core/command'
import type {Config} from '@oclif/core/config'
import type {ConnectionFlags} from '../../config/layers.js'
import {ToolError, UsageError} from '../../lib/errors.js'
import {type Context, createContext} from '../../output/context.js'
import type {Connection} from '../connection/connection.js'
import type {Runnable} from '../parser/command_class.js'
import {parseCommandFlags} from '../parser/command_flags.js'
import {findCommand} from '../parser/find_command.js'
import {type CommandInvocation, getCommandArgv, hasCommand, parseCommandLine} from '../parser/invocation.js'
import {readManifest} from '../parser/manifest.js'
import {identifyTool} from '../parser/tools.js'
import {removeOclifVariables, withOclifVariables} from './config.js'

/**
 * The parsed command line, the context and any connection that a command receives from `main`, or from a command such as
 * `batch`.
 */
export interface Scope {
  invocation: CommandInvocation
  context: Context
  /**
   * The connection of the enclosing command, such as `batch`. The inner command reuses that connection's settings and
   * sockets, unless it has connection flags of its own.
   */
  parent?: Connection | undefined
  /**
   * For a line of a batch: the connection flags given to `batch` itself, as parsed values (`flags`) and as words of argv
   * (`args`).
   */
  inherited?: {flags: ConnectionFlags; args: string[]}
  /**
   * A connection that the caller has prepared for this command, which then does not resolve the URL and credentials itself.
   */
  connection?: Connection
}

/** The `Scope` of each command, keyed by the identity of its argv array, because oclif gives a command only argv and `Config`. */
const scopes = new WeakMap<string[], Scope>()

function createArgv(scope: Scope): string[] {
  const argv = getCommandArgv(scope.invocation)
  scopes.set(argv, scope)
  return argv
}

/** Has oclif run a command, with the `prerun` and `postrun` hooks. */
export async function runCommand(scope: Scope): Promise<void> {
  const {manifest, command} = scope.invocation
  await withOclifVariables(() => manifest.config.runCommand(command.id, createArgv(scope), command.loadable))
}

/**
 * Instantiates a command without running it, for callers that start many, such as `batch`. This avoids `runCommand`, which
 * would reload oclif's `Config` for every command.
 */
export function createCommand(scope: Scope): Runnable {
  const {manifest, command} = scope.invocation
  return new command.Class(createArgv(scope), manifest.config)
}

/**
 * Returns the `Scope` (parsed command line and `Context`) that rmqctl has registered for a command. A command started by a
 * plugin, a hook or `@oclif/test` has none, and gets a new one with the real standard streams and the real environment.
 */
export async function enterScope({id = '', argv, config}: Command): Promise<Scope> {
  removeOclifVariables()
  const scope = scopes.get(argv)
  if (scope) return scope
  const context = createContext()
  return {context, invocation: await parseNested(context, config, id, argv)}
}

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
