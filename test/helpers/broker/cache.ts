import {existsSync, mkdirSync, readdirSync, rmSync, symlinkSync} from 'node:fs'
import {basename, dirname, join} from 'node:path'

import {SourceUnavailable} from './machine.ts'

function isRunning(pid: number) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** Removes the leftovers of interrupted installations, including those of an earlier process with the same PID. */
function removeIncomplete(entry: string) {
  const prefix = `${basename(entry)}@`
  for (const name of readdirSync(dirname(entry)).filter((candidate) => candidate.startsWith(prefix))) {
    const pid = Number(name.slice(prefix.length))
    if (pid === process.pid || !isRunning(pid)) rmSync(join(dirname(entry), name), {recursive: true, force: true})
  }
}

/**
 * Creates a cache entry unless it exists. The entry is a symbolic link that is created once its directory is complete,
 * because Erlang and conda embed their path in their files and cannot be relocated. Safe to call from concurrent
 * processes.
 *
 * @param install populates an empty directory
 * @throws SourceUnavailable if the path contains whitespace, which RabbitMQ's scripts do not quote
 */
export function installOnce(entry: string, install: (directory: string) => void): void {
  if (/\s/.test(entry)) throw new SourceUnavailable(`the path '${dirname(entry)}' has a space, so set XDG_CACHE_HOME`)
  if (existsSync(entry)) return
  mkdirSync(dirname(entry), {recursive: true})
  removeIncomplete(entry)
  // The link is dangling if the user has deleted its directory.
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
