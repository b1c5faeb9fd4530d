import {Config} from '@oclif/core/config'
import type {Logger, Options} from '@oclif/core/interfaces'
import {settings} from '@oclif/core/settings'

const discard = () => {}

/** A logger that prints nothing. With DEBUG=*, oclif's own logger prints argv, including passwords. */
const logger: Logger = {
  namespace: 'oclif',
  child: () => logger,
  debug: discard,
  error: discard,
  info: discard,
  trace: discard,
  warn: discard,
}

/**
 * Loads oclif's configuration: package.json, the manifest, and the plugins and hooks that package.json names.
 *
 * @see https://oclif.io/docs/configuring_your_cli
 */
export async function loadConfig(options: Options): Promise<Config> {
  // oclif would look for TypeScript files if NODE_ENV is `test` or `development`.
  settings.enableAutoTranspile = false
  // With user plugins, whoever can write to the data directory could run code with the user's credentials.
  const config = await withOclifVariables(() => Config.load({...options, logger, userPlugins: false}))
  // The command of a plugin passes this object as the options to its own copy of oclif.
  return Object.assign(config, {logger})
}

const oclifVariables = {
  // Without it, oclif throws for a user ID that has no passwd entry, as in many containers, and starts PowerShell on
  // Windows. The spelling tells it from the user's value.
  SHELL: '/bin/./sh',
  // rmqctl has no themes, but an invalid theme.json would fail every command.
  RMQCTL_DISABLE_THEME: 'true',
}

/** Runs a task that loads oclif's `Config`, such as `Command.run`, with `oclifVariables` as defaults. */
export function withOclifVariables<T>(task: () => Promise<T>): Promise<T> {
  for (const [name, value] of Object.entries(oclifVariables)) process.env[name] ??= value
  return task().finally(removeOclifVariables)
}

/** Removes the defaults that `withOclifVariables` has set, so that commands and their child processes do not see them. */
export function removeOclifVariables(): void {
  for (const [name, value] of Object.entries(oclifVariables)) if (process.env[name] === value) delete process.env[name]
}
