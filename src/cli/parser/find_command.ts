import type {Context} from '../../output/context.js'
import {globals} from './flags.js'
import type {Program} from './invocation.js'
import {type Invocation, lastValue} from './invocation.js'
import {lookUp} from './manifest.js'
import {scan} from './tokenize.js'

/**
 * Finds the command that a command line names, by its own name or by a user's alias. Only the options that every command
 * takes are known so far: `readOptions` reads the others.
 *
 * @throws ConfigError (78) for an alias with a quote that is not closed
 */
export async function findCommand(
  context: Context,
  typed: readonly string[],
  {manifest, tool}: Program,
): Promise<Invocation> {
  const {args, options} = await scan(typed, globals)
  const {rest, ...named} = lookUp(manifest, tool, args)
  const invocation: Invocation = {
    tool,
    manifest,
    typed,
    words: typed,
    ...named,
    nameLength: args.length - rest.length,
    aliasArguments: 0,
    args: rest,
    options,
  }
  const aliases = lastValue(options, 'aliases-file') ?? context.env.RABBITMQ_CLI_ALIASES_FILE
  if (named.command || named.name === '' || aliases === undefined) return invocation
  const {expandAlias} = await import('./aliases.js')
  return (await expandAlias(context.io, invocation, aliases)) ?? invocation
}
