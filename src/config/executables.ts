import {access, constants, stat} from 'node:fs/promises'
import {delimiter, join} from 'node:path'
import {ConfigError} from '../lib/errors.js'

/**
 * Checks that a program can be run. A name without a slash is looked up in PATH.
 *
 * @param program the name for the message
 * @param source the setting that names it
 * @throws ConfigError (78)
 */
export async function checkExecutable(
  env: NodeJS.ProcessEnv,
  program: string,
  path: string,
  source: string,
): Promise<void> {
  const directories = path.includes('/') ? [''] : (env.PATH ?? '').split(delimiter)
  for (const directory of directories) if (await isExecutable(directory ? join(directory, path) : path)) return
  throw new ConfigError(`${program} of ${source} is not a program that this machine can run.`)
}

async function isExecutable(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK)
    return (await stat(path)).isFile()
  } catch {
    return false
  }
}
