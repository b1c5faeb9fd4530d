import {isDryRunSet, settingKeys, settingSpecs} from '../../config/layers.ts'
import type {Context} from '../../output/context.ts'
import type {Io} from '../../output/io.ts'
import type {CommandClass} from './command_class.ts'
import type {CommandInvocation} from './invocation.ts'
import type {Options} from './tokenize.ts'
import {suggestVariable} from './variable_suggestions.ts'

/** The global flags that the help lists as having no environment variable. */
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

/**
 * Whether RMQCTL_DRY_RUN adds --dry-run to a command. Read-only commands still run, because a skipped health check
 * would look like success, and a skipped list like an empty one. A command with `writesFile` counts as a write.
 *
 * @throws ConfigError (78) if RMQCTL_DRY_RUN has an invalid value
 */
export const isDryRunByVariable = (Class: CommandClass, options: Options, env: NodeJS.ProcessEnv): boolean =>
  isDryRunSet(env) && (Class.effect === 'write' || Class.writesFile === true) && !Class.readsOnly?.(options)

export const dryRunNote = 'Note: this is a dry run, because RMQCTL_DRY_RUN is set.'

/**
 * A dry run still prints the banner, such as `Adding user …`, which alone would suggest a real change. In compatibility
 * mode this notice is omitted, as in rabbitmqctl.
 */
export function reportDryRun(io: Io, {tool, command: {Class, entry}}: CommandInvocation): void {
  const isReported = Class.effect === 'write' || Class.writesFile || entry.isExtension
  if (isReported && !tool.isCompatibilityMode) io.warn('Dry run: nothing was changed.')
}

/** The commands with which users look for a mistake in their settings. */
const diagnosticCommands = ['config:show', 'config:check', 'doctor']

/** Matches the variables that completion, oclif and the tests use internally. */
const internalVariablePattern = /^RMQCTL_(TAB_|TEST_|BINPATH$|REDIRECTED$)/

/**
 * Warns of `RMQCTL_…` variables that have no effect, without printing their values. Scripts may define their own, so
 * most commands report an unknown name only if it resembles a supported variable that is unset.
 */
export function reportIgnoredVariables({io, env}: Context, commandId: string): void {
  const optionOnly = [...flagsWithoutVariable, 'allow-data-loss', 'node', 'aliases-file'].map(toVariableName)
  const profileOnly = settingKeys.filter((key) => settingSpecs[key].kind === 'words').map(toVariableName)
  const known = [...settingKeys, 'config', 'profile', 'dry-run', 'trace-http']
    .map(toVariableName)
    .filter((name) => !optionOnly.includes(name) && !profileOnly.includes(name))
  for (const name of optionOnly) if (env[name]) io.warn(`Warning: ${name} is ignored: use the option instead.`)
  for (const name of profileOnly) if (env[name]) io.hint(`Warning: ${name} is ignored: set it in a profile instead.`)
  const recognized = new Set([...known, ...optionOnly, ...profileOnly])
  for (const name of Object.keys(env)) {
    if (!name.startsWith('RMQCTL_') || !env[name] || recognized.has(name) || internalVariablePattern.test(name))
      continue
    const intended = suggestVariable(name, known)
    if (intended && !env[intended]) io.hint(`Warning: ${name} is ignored. Did you mean ${intended}?`)
    else if (diagnosticCommands.includes(commandId)) io.hint(`Note: ${name} is not a setting of rmqctl.`)
  }
}
