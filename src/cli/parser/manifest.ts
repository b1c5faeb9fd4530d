import type {ExitName} from '../../lib/errors.js'
import type {Tool} from './tools.js'

/** A command in the manifest. It is enough to find the command and to print its help, without loading its file. */
export interface ManifestEntry {
  id: string
  aliases: string[]
  summary: string
  description?: string
  usage: string
  section: string
  effect: 'read' | 'write'
  examples: string[]
  guides: string[]
  limitation?: string
  access?: string
  /** Why the management API cannot serve it; `undefined` if it can. */
  viaReason?: string
  /** The meanings of exit codes that are particular to it, by their names in `exitCodes`. */
  exits?: Partial<Record<ExitName, string>>
  /** Whether the command exists only in rmqctl, not in RabbitMQ's CLI tools. */
  isExtension?: true
  supportsNagios?: true
  args: Record<
    string,
    {name: string; description?: string; required?: boolean; multiple?: boolean; secret?: 'all' | 'value'}
  >
  flags: Record<
    string,
    {
      name: string
      char?: string
      helpValue?: string
      summary?: string
      hidden?: boolean
      type: string
      /** Whether the flag is unavailable in compatibility mode. */
      isExtension?: true
    }
  >
  /** The columns that it prints, or that its conditions refer to. */
  columns?: string[]
}

/** A command, with the name and the topic by which it was found. */
export interface Command {
  name: string
  topic: string
  id: string
  readonly entry: ManifestEntry
}

/** All commands, as the build has listed them. */
export interface Manifest {
  readonly registry: Registry
  readonly version: string
  readonly commands: Record<string, ManifestEntry>
  /** The aliases of each command by its id. */
  readonly names: Record<string, string[]>
}

/** Where the program finds its commands: in the build, or in the sources for tests and `bin/dev.js`. */
export interface Registry {
  /** Reads the aliases of each command by its id, and the ids that only rmqctl has. The caller may change the result. */
  readNames(): {names: Manifest['names']; extensions: string[]}
  /** Reads the whole manifest, which is much larger than the names. */
  readManifest(): Pick<Manifest, 'version' | 'commands'>
  /** Loads the file of a command. */
  importCommand(id: string): Promise<{default: unknown}> | undefined
}

/**
 * Reads the list of a tool's commands. RabbitMQ's tools lack those that only rmqctl has. To run a command, only the names are
 * needed: the rest is read when it is first used.
 */
export function readManifest(registry: Registry, tool: Tool): Manifest {
  const {names, extensions} = registry.readNames()
  if (tool.isCompatibilityMode) for (const id of extensions) delete names[id]
  let manifest: Pick<Manifest, 'version' | 'commands'> | undefined
  const readAll = () => (manifest ??= registry.readManifest())
  return {
    registry,
    names,
    get version() {
      return readAll().version
    },
    get commands() {
      return readAll().commands
    },
  }
}

/** The commands of one topic by name. rabbitmqctl's commands have the topic ''. */
export function listCommands(manifest: Manifest, topic: string): Map<string, Command> {
  const prefix = topic === '' ? '' : `${topic}:`
  const commands = Object.entries(manifest.names).flatMap(([id, aliases]) =>
    [id, ...aliases]
      .filter((name) => name.startsWith(prefix) && !name.slice(prefix.length).includes(':'))
      .map((name) => command(manifest, id, topic, name.slice(prefix.length))),
  )
  return new Map(commands.map((command) => [command.name, command]))
}

const command = (manifest: Manifest, id: string, topic: string, name: string): Command => ({
  id,
  topic,
  name,
  get entry() {
    return manifest.commands[id] as ManifestEntry
  },
})

/** The command that the arguments of a tool begin with. */
export interface Lookup {
  /** The topic that the first argument names, or else that of the tool. */
  topic: string
  /** The name of the command, also if there is no such command; '' if there are no more arguments. */
  name: string
  command?: Command
  /** The arguments after the name. */
  rest: string[]
}

/** Finds the id of a command by its full name or by an alias. */
const findCommandId = ({names}: Manifest, fullName: string) =>
  Object.hasOwn(names, fullName) ? fullName : Object.keys(names).find((id) => names[id]?.includes(fullName))

/** Finds the command that `args` start with: `list_queues …`, or in rmqctl also `diagnostics check_alarms …`. */
export function lookUpCommand(manifest: Manifest, tool: Tool, args: readonly string[]): Lookup {
  const [topic, ...afterTopic] = tool.subtopics.includes(args[0] ?? '') ? args : [tool.topic, ...args]
  const [name = '', ...rest] = afterTopic
  const fullName = topic ? `${topic}:${name}` : name
  const isNamed = name !== '' && !name.includes(':')
  const id = isNamed && findCommandId(manifest, fullName)
  return {topic: topic ?? '', name, rest, ...(id && {command: command(manifest, id, topic ?? '', name)})}
}
