import type {Command} from '@oclif/core/command'
import {type Context, createContext} from '../../output/context.js'
import type {Connection} from '../connection/connection.js'
import type {Runnable} from '../parser/command_class.js'
import type {CommandInvocation} from '../parser/invocation.js'
import {getCommandArgv} from '../parser/invocation.js'
import {parseNested} from '../parser/parse_nested.js'
import {removeOclifVariables, withOclifVariables} from './config.js'

/** What a command receives from `main`, or from the command that runs it. */
export interface Scope {
  invocation: CommandInvocation
  context: Context
  /** The connection of the command that runs this one, such as `batch`. Its settings and sockets are shared. */
  parent?: Connection | undefined
  /** The command's own connection, if its settings are already resolved. */
  connection?: Connection
}

/** oclif passes only argv and `Config` to a command, so the array identifies its scope. */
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

/** Creates one of many commands. `runCommand` would load the `Config` again for each. */
export function createCommand(scope: Scope): Runnable {
  const {manifest, command} = scope.invocation
  return new command.Class(createArgv(scope), manifest.config)
}

/** Returns the scope of a command. One that a plugin, a hook or `@oclif/test` runs gets that of the process. */
export async function enterScope({id = '', argv, config}: Command): Promise<Scope> {
  removeOclifVariables()
  const scope = scopes.get(argv)
  if (scope) return scope
  const context = createContext()
  return {context, invocation: await parseNested(context, config, id, argv)}
}
