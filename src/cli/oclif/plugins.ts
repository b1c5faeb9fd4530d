import type {Command} from '@oclif/core/command'
import type {Config} from '@oclif/core/config'
import * as Flags from '@oclif/core/flags'
import {loadHelpClass} from '@oclif/core/help'
import {parse} from '@oclif/core/parser'
import {isDryRunSet} from '../../config/layers.ts'
import {UsageError} from '../../lib/errors.ts'
import {removeOclifVariables, withOclifVariables} from './config.ts'

/** The commands of the oclif plugins that package.json names. A built-in command of the same name wins. */
export const listPluginCommands = (config: Config): Command.Loadable[] =>
  config.commands.filter(
    ({id, pluginName}) => pluginName !== config.name && !config.plugins.get(config.name)?.commandIDs.includes(id),
  )

/** Finds the command of a plugin that argv starts with. The longest name wins. */
export const findPluginCommand = (config: Config, argv: readonly string[]): Command.Loadable | undefined =>
  listPluginCommands(config)
    .filter(({id}) => id.split(':').every((part, index) => argv[index] === part))
    .sort((a, b) => b.id.length - a.id.length)[0]

export const isPluginTopic = (config: Config, name: string): boolean =>
  listPluginCommands(config).some(({id}) => id.startsWith(`${name}:`))

/** Prints the help of a plugin's command or topic with the configured help class. */
export async function printPluginHelp(config: Config, id: string): Promise<void> {
  const Help = await loadHelpClass(config)
  await new Help(config).showHelp([id])
}

/**
 * Runs the command of a plugin, which parses its own command line. `argv` omits the command's name.
 *
 * @throws UsageError under RMQCTL_DRY_RUN, unless the command declares `static effect = 'read'`
 */
export async function runPluginCommand(
  config: Config,
  command: Command.Loadable,
  argv: string[],
  env: NodeJS.ProcessEnv,
): Promise<void> {
  if (argv.find((arg) => arg === '--help' || arg === '--') === '--help') return printPluginHelp(config, command.id)
  if (isDryRunSet(env) && command.effect !== 'read')
    throw new UsageError(`RMQCTL_DRY_RUN is set, but the plugin ${command.pluginName} may make changes.`)
  // With --json, oclif itself prints an error of its parser, with all arguments in it.
  if (command.enableJsonFlag) {
    const {args, baseFlags, flags, strict, constraints = []} = await command.load()
    await parse(argv, {args, flags: {json: Flags.boolean(), ...baseFlags, ...flags}, strict, constraints})
  }
  const LoadedCommand = await command.load()
  abstract class PluginCommand extends LoadedCommand {
    protected override init() {
      removeOclifVariables()
      return super.init()
    }
  }
  await withOclifVariables(() => config.runCommand(command.id, argv, {...command, load: async () => PluginCommand}))
}
