import fs from 'node:fs'
import os from 'node:os'
import {isAbsolute, join} from 'node:path'

/**
 * Returns the directory to use as `HOME`, or `undefined` if the current one is usable. A daemon such as Icinga keeps the
 * `HOME` of root when it changes its user, and a container may run with a user ID that has no home directory at all.
 */
export function findFallbackHome(): string | undefined {
  if (isHomeUsable()) return undefined
  try {
    return os.userInfo().homedir
  } catch {
    // The user ID has no passwd entry.
    return '/nonexistent'
  }
}

function isHomeUsable(): boolean {
  try {
    fs.accessSync(os.homedir(), fs.constants.X_OK)
    return true
  } catch (error) {
    // A command may create a missing directory.
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}

/** Returns the directory in an XDG variable if it is absolute, or else `fallback` in the home directory. */
export function locateXdgDirectory(env: NodeJS.ProcessEnv, variable: string, fallback: string): string {
  const directory = env[variable]
  return directory && isAbsolute(directory) ? directory : join(env.HOME || os.homedir(), fallback)
}
