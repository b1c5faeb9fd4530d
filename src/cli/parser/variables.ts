import {parseBoolean} from '../../config/layers.js'
import type {Io} from '../../output/io.js'
import type {CommandClass} from './command_class.js'
import type {CommandInvocation} from './invocation.js'
import type {Options} from './tokenize.js'

/** The global flags that have no `RMQCTL_…` variable. docs/reference/configuration.md lists them. */
export const flagsWithoutVariable = [
  'quiet',
  'silent',
  'formatter',
  'print-stacktrace',
  'help',
  'script-name',
  'yes',
] as const

const toVariableName = (flag: string) => `RMQCTL_${flag.toUpperCase().replaceAll('-', '_')}`

/** Whether RMQCTL_DRY_RUN is on. @throws ConfigError (78) for an invalid value */
export function isDryRunSet(env: NodeJS.ProcessEnv): boolean {
  return parseBoolean('RMQCTL_DRY_RUN', env.RMQCTL_DRY_RUN ?? '')
}

/**
 * Whether RMQCTL_DRY_RUN adds --dry-run to a command. Read-only commands still run: a skipped health check would look like
 * success, and a skipped list like an empty one.
 *
 * @throws ConfigError as `isDryRunSet` does
 */
export const isDryRunByVariable = (Class: CommandClass, options: Options, env: NodeJS.ProcessEnv): boolean =>
  isDryRunSet(env) && (Class.effect === 'write' || Class.writesFile === true) && !Class.readsOnly?.(options)

export const dryRunNote = 'Note: this is a dry run, because RMQCTL_DRY_RUN is set.'

/** rabbitmqctl prints only the banner, which for a change looks like the real run. */
export function reportDryRun(io: Io, {tool, command: {Class, entry}}: CommandInvocation): void {
  const isReported = Class.effect === 'write' || Class.writesFile || entry.isExtension
  if (isReported && !tool.isCompatibilityMode) io.warn('Dry run: nothing was changed.')
}

/** The variables that are set and named after a flag, but have no effect. */
export const findIgnoredVariables = (env: NodeJS.ProcessEnv): string[] =>
  [...flagsWithoutVariable, 'allow-data-loss', 'node', 'aliases-file'].map(toVariableName).filter((name) => env[name])
