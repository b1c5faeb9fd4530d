import type {Command as OclifCommand} from '@oclif/core/command'
import type {Config} from '@oclif/core/config'
import type {CommandClass} from './command_class.ts'
import {describeCommand, type ManifestEntry} from './manifest_entry.ts'
import type {Tool} from './tools.ts'

/** The built-in commands of every topic, from `oclif.manifest.json`. */
export interface Manifest {
  readonly config: Config
  /** The commands by id and by alias, such as `diagnostics:list_queues`. */
  readonly commands: ReadonlyMap<string, OclifCommand.Loadable>
}

/** A command, with the name and the topic by which it was found. */
export interface Command {
  name: string
  topic: string
  id: string
  loadable: OclifCommand.Loadable
  entry: ManifestEntry
}

export interface LoadedCommand extends Command {
  Class: CommandClass
}

/** Collects the built-in commands from oclif's manifest, without the extensions in compatibility mode. */
export function readManifest(config: Config, tool: Tool): Manifest {
  const commands = new Map<string, OclifCommand.Loadable>()
  for (const command of config.plugins.get(config.name)?.commands ?? []) {
    if (tool.isCompatibilityMode && command.isExtension) continue
    for (const name of [command.id, ...command.aliases, ...command.hiddenAliases]) commands.set(name, command)
  }
  return {config, commands}
}

/** Has oclif load the file of a command. */
export const loadCommand = async (command: Command): Promise<LoadedCommand> => ({
  ...command,
  Class: (await command.loadable.load()) as OclifCommand.Class & CommandClass,
})

/** The visible commands of one topic by name. rabbitmqctl's commands have the topic ''. */
export function listCommands(manifest: Manifest, topic: string): Map<string, Command> {
  const prefix = topic === '' ? '' : `${topic}:`
  const commands = [...manifest.commands]
    .filter(([name]) => name.startsWith(prefix) && !name.slice(prefix.length).includes(':'))
    .filter(([name, {hidden, hiddenAliases}]) => !hidden && !hiddenAliases.includes(name))
    .map(([name, loadable]) => toCommand(loadable, topic, name.slice(prefix.length)))
  return new Map(commands.map((command) => [command.name, command]))
}

/** Caches the result of `describeCommand`, which a batch would otherwise compute for each line. */
const entryCache = new WeakMap<OclifCommand.Loadable, ManifestEntry>()

function toCommand(loadable: OclifCommand.Loadable, topic: string, name: string): Command {
  const entry = entryCache.get(loadable) ?? describeCommand(loadable)
  entryCache.set(loadable, entry)
  return {id: loadable.id, topic, name, loadable, entry}
}

export interface Lookup {
  /** The command's topic: `diagnostics` for both `rmqctl diagnostics status` and `rabbitmq-diagnostics status`. */
  topic: string
  /** The command name as it was typed, even if no such command exists; '' if the command line has none. */
  name: string
  command?: Command
  /** The positional arguments that follow the command's name. */
  rest: string[]
}

/** Finds the command that `args` start with: `list_queues …`, or in rmqctl also `diagnostics check_alarms …`. */
export function lookUpCommand(manifest: Manifest, tool: Tool, args: readonly string[]): Lookup {
  const [topic = '', ...afterTopic] = tool.subtopics.includes(args[0] ?? '') ? args : [tool.topic, ...args]
  const [name = '', ...rest] = afterTopic
  const fullName = topic ? `${topic}:${name}` : name
  const isNamed = name !== '' && !name.includes(':')
  const loadable = isNamed && manifest.commands.get(fullName)
  return {topic, name, rest, ...(loadable && {command: toCommand(loadable, topic, name)})}
}
