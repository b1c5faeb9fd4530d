import type {Context} from '../../output/context.ts'
import {expandAlias} from './aliases.ts'
import {type CommandLine, type Invocation, lastValue, type Program, parseCommandLine} from './invocation.ts'
import {loadCommand, lookUpCommand} from './manifest.ts'

/**
 * Loads the command that a command line names, directly or through an alias. Only the global flags are known yet.
 *
 * @throws ConfigError (78) for an alias that `expandAlias` rejects
 */
export async function findCommand(
  context: Context,
  commandLine: CommandLine,
  {manifest, tool}: Program,
): Promise<Invocation> {
  const {argv, tokens, args, argIndexes, options} = commandLine
  const {rest, command, ...match} = lookUpCommand(manifest, tool, args)
  const invocation: Invocation = {
    tool,
    manifest,
    rawArgv: argv,
    argv,
    tokens,
    ...match,
    ...(command && {command: await loadCommand(command)}),
    nameIndexes: argIndexes.slice(0, args.length - rest.length),
    aliasArgCount: 0,
    args: rest,
    options,
  }
  const aliasesFile = lastValue(options, 'aliases-file') ?? context.env.RABBITMQ_CLI_ALIASES_FILE
  if (command || match.name === '' || aliasesFile === undefined) return invocation
  return (await expandAlias(context.io, invocation, aliasesFile)) ?? invocation
}

/** Finds the command that `await` repeats, such as `ping` in `rmqctl -q await ping`. */
export async function findWrappedCommand(context: Context, wrapper: Invocation): Promise<Invocation> {
  const [nameIndex = 0] = wrapper.nameIndexes
  return findCommand(context, await parseCommandLine(wrapper.argv.toSpliced(nameIndex, 1)), wrapper)
}
