import type {Context} from '../../output/context.js'
import {globals} from './flags.js'
import {type CommandLine, type Invocation, lastValue, type Program, parseCommandLine} from './invocation.js'
import {lookUp} from './manifest.js'
import {parseTokens} from './tokenize.js'

/**
 * Finds the command that a command line names, by its own name or by a user's alias. Only the global flags are known so
 * far: `readOptions` reads the others.
 *
 * @throws ConfigError (78) for an alias with a quote that is not closed
 */
export async function findCommand(
  context: Context,
  commandLine: CommandLine,
  {manifest, tool}: Program,
): Promise<Invocation> {
  const {words, tokens, args, options} = commandLine
  const {rest, ...named} = lookUp(manifest, tool, args)
  const invocation: Invocation = {
    tool,
    manifest,
    typed: words,
    words,
    tokens,
    ...named,
    nameLength: args.length - rest.length,
    aliasArguments: 0,
    args: rest,
    options,
  }
  const aliases = lastValue(options, 'aliases-file') ?? context.env.RABBITMQ_CLI_ALIASES_FILE
  if (named.command || named.name === '' || aliases === undefined) return invocation
  const {expandAlias} = await import('./aliases.js')
  return (await expandAlias(context.io, commandLine, invocation, aliases)) ?? invocation
}

/** Finds the command that `explain` or `await` wraps. Flags may stand before the wrapper's own name. */
export async function findWrappedCommand(context: Context, wrapper: Invocation): Promise<Invocation> {
  const [nameIndex = 0] = (await parseTokens(wrapper.tokens, globals)).argIndexes
  return findCommand(context, await parseCommandLine(wrapper.words.toSpliced(nameIndex, 1)), wrapper)
}
