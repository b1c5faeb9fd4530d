import {Config} from '@oclif/core/config'
import type {Logger, Options} from '@oclif/core/interfaces'
import {settings} from '@oclif/core/settings'

const discard = () => {}

/** With DEBUG=*, oclif's own logger prints argv, including passwords. */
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
  const config = await withDefaultShell(() => Config.load({...options, logger, userPlugins: false}))
  // The command of a plugin passes this object as the options to its own copy of oclif.
  return Object.assign(config, {logger})
}

/** A valid shell, in a spelling that tells it from the user's value. */
const defaultShell = '/bin/./sh'

/**
 * Runs a task that loads a `Config`, as `Command.run` does too. Without SHELL, that throws for a user ID that has no
 * passwd entry, as in many containers, and starts PowerShell on Windows.
 */
export function withDefaultShell<T>(task: () => Promise<T>): Promise<T> {
  process.env.SHELL ??= defaultShell
  return task().finally(removeDefaultShell)
}

/** Keeps the default from a command and its child processes. */
export function removeDefaultShell(): void {
  if (process.env.SHELL === defaultShell) delete process.env.SHELL
}
