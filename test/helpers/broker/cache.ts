import {existsSync, mkdirSync, readdirSync, rmSync, symlinkSync} from 'node:fs'
import {basename, dirname, join} from 'node:path'

import {SourceUnavailable} from './machine.js'

function isRunning(pid: number) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** Removes what interrupted installations have left, including any of an earlier process with this process ID. */
function removeIncomplete(entry: string) {
  const prefix = `${basename(entry)}@`
  for (const name of readdirSync(dirname(entry)).filter((each) => each.startsWith(prefix))) {
    const pid = Number(name.slice(prefix.length))
    if (pid === process.pid || !isRunning(pid)) rmSync(join(dirname(entry), name), {recursive: true, force: true})
  }
}

/**
 * Creates an entry of the cache unless it exists. The entry is a symbolic link that appears when its directory is complete,
 * because Erlang and conda write their own path into their files and cannot be moved. Processes may do this at the same time.
 *
 * @param install fills an empty directory
 * @throws SourceUnavailable if the path has whitespace, which RabbitMQ's scripts do not quote
 */
export function installOnce(entry: string, install: (directory: string) => void): void {
  if (/\s/.test(entry)) throw new SourceUnavailable(`the path '${dirname(entry)}' has a space, so set XDG_CACHE_HOME`)
  if (existsSync(entry)) return
  mkdirSync(dirname(entry), {recursive: true})
  removeIncomplete(entry)
  // The user may have deleted the directory, but not the link.
  if (!existsSync(entry)) rmSync(entry, {force: true})
  const directory = `${entry}@${process.pid}`
  mkdirSync(directory)
  try {
    install(directory)
    symlinkSync(directory, entry, 'junction')
  } catch (error) {
    rmSync(directory, {recursive: true, force: true})
    if (!existsSync(entry)) throw error
  }
}
