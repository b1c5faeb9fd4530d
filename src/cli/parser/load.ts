import type {ArgInput, Config} from '@oclif/core/interfaces'
import type {Context} from '../../output/context.js'
import type {FormatterName} from '../../output/formatters/index.js'
import type {Invocation} from './invocation.js'
import type {Manifest} from './manifest.js'
import type {FlagDefinitions} from './tokenize.js'

/** A command that is ready to run. */
export interface Runnable {
  /** Checks the command line without running it. @throws UsageError */
  checkCommandLine(): Promise<void>
  /** Runs the command. */
  start(): Promise<void>
}

/** Whether a command may change a broker or the configuration file. */
export type Effect = 'read' | 'write'

export interface CommandClass {
  /** Set when the class is loaded. */
  id?: string
  args: ArgInput
  flags: FlagDefinitions
  /** Flags that all commands of its kind take, such as all lists. */
  sharedFlags?: FlagDefinitions
  /** Flags that are not available in compatibility mode. */
  extensionFlags?: FlagDefinitions
  defaultFormatter: FormatterName
  supportsNagios?: boolean
  /** The columns that a list can print, by name. */
  columns?: object
  /** Why the management API cannot serve it, if it cannot. */
  viaReason?: string
  effect: Effect
  /** Why it works with one cluster at a time, as a clause; `undefined` if it can run on several. */
  singleClusterReason?: string | undefined
  /** Whether its first argument is a file that it writes. */
  writesFile?: boolean
  /** Whether all arguments and flags after its name belong to another command. */
  wrapsCommand?: boolean
  /** Whether it ignores its arguments. */
  ignoresExtraArgs?: boolean
  new (argv: string[], config: Config): Runnable
}

/** What a command is created with. It stands in for oclif's `Config`, which takes longer to load than everything else. */
export interface CommandConfig {
  invocation: Invocation
  context: Context
}

export async function loadCommand({registry}: Pick<Manifest, 'registry'>, id: string): Promise<CommandClass> {
  const Class = (await registry.importCommand(id))?.default as CommandClass
  Class.id = id
  return Class
}

export const createCommand = <C extends CommandConfig>(Class: CommandClass, config: C): Runnable =>
  new Class([...config.invocation.args], config as unknown as Config)
