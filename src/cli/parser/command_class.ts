import type {Command} from '@oclif/core/command'
import type {Config} from '@oclif/core/config'
import type {FormatterName} from '../../output/formatters/index.ts'
import type {Options} from './tokenize.ts'

export interface Runnable extends Command {
  /** Checks the command line without running it. @throws UsageError */
  checkCommandLine(): Promise<void>
  start(): Promise<void>
}

/** Whether a command may change a broker or the configuration file. */
export type Effect = 'read' | 'write'

/** The static members that are read before a command is instantiated. `BaseCommand` documents most. */
export interface CommandClass extends Omit<Command.Class, 'prototype'> {
  defaultFormatter: FormatterName
  supportsNagios?: boolean
  /** The columns that the command can print, or can test with a flag such as --where, by name. */
  columns?: object
  viaReason?: string
  effect: Effect
  /** Whether these options make a `write` command read-only, so that it runs despite RMQCTL_DRY_RUN. */
  readsOnly?: (options: Options) => boolean
  singleClusterReason?: string | undefined
  writesFile?: boolean
  wrapsCommand?: boolean
  new (argv: string[], config: Config): Runnable
}
