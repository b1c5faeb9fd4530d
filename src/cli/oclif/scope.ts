import type {Command} from '@oclif/core/command'
import type {Config} from '@oclif/core/config'
import type {Facts} from '../../client/http/client.ts'
import type {ConnectionFlags} from '../../config/layers.ts'
import {ToolError, UsageError} from '../../lib/errors.ts'
import {type Context, createContext} from '../../output/context.ts'
import type {Connection} from '../connection/connection.ts'
import type {Runnable} from '../parser/command_class.ts'
import {parseCommandFlags} from '../parser/command_flags.ts'
import {findCommand} from '../parser/find_command.ts'
import {type CommandInvocation, getCommandArgv, hasCommand, parseCommandLine} from '../parser/invocation.ts'
import {readManifest} from '../parser/manifest.ts'
import {identifyTool} from '../parser/tools.ts'
import {removeOclifVariables, withOclifVariables} from './config.ts'

/** What a command receives from `main`, or from an enclosing command such as `batch`. */
export interface Scope {
  invocation: CommandInvocation
  context: Context
  /** The connection of the enclosing command, which is shared unless the inner one has connection flags. */
  parent?: Connection | undefined
  /** For a line of a batch: the connection flags of `batch` itself, parsed and as words of argv. */
  inherited?: {flags: ConnectionFlags; args: string[]}
  /** For a line of a batch: what other lines have read about the user and the cluster, and cannot have changed since. */
  facts?: Facts | undefined
  /** A connection that the caller has prepared, so that the command does not resolve the settings itself. */
  connection?: Connection
  /** Set by `await`, which repeats a check until it has passed for its `stableSeconds`. */
  isRepeated?: boolean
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

/** Instantiates a command without running it. Unlike `runCommand`, this does not reload oclif's `Config`. */
export function createCommand(scope: Scope): Runnable {
  const {manifest, command} = scope.invocation
  return new command.Class(createArgv(scope), manifest.config)
}

/**
 * Returns a command's `Scope`. A command started by a plugin, a hook or `@oclif/test` has none, and gets a new one with
 * the real standard streams and environment.
 */
export async function enterScope({id = '', argv, config}: Command): Promise<Scope> {
  removeOclifVariables()
  const scope = scopes.get(argv)
  if (scope) return scope
  const context = createContext()
  return {context, invocation: await parseNested(context, config, id, argv)}
}

/** Parses the command line of a command that code runs, such as `diagnostics:check_alarms`. @throws ToolError (64) */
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
