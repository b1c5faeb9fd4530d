import {randomUUID} from 'node:crypto'
import {rmSync} from 'node:fs'
import {lstat, mkdir, open, readdir, readlink, realpath, rename, rm, rmdir, stat} from 'node:fs/promises'
import {hostname} from 'node:os'
import {dirname, join, resolve} from 'node:path'
import {ConfigError, ToolError} from '../../lib/errors.js'
import {assertTrusted} from '../../lib/file_owners.js'
import {poll} from '../../lib/poll.js'
import {isRunning} from '../../lib/processes.js'
import {syncDirectory} from '../../output/files.js'
import {readTextFile} from '../../output/input.js'
import type {Shutdown} from '../../output/signals.js'

type Edit = (text: string) => string | Promise<string>

const defaultLockTimeoutMs = 10_000
/** The age at which the lock on a file counts as stale. A live writer updates the lock's timestamp more often. */
const staleLockMs = 5000

/**
 * Replaces a file atomically. The new file is readable only by its owner. Concurrent writers are serialised.
 *
 * A writer acquires the lock by creating the directory `FILE.lock`, writes the new content to a uniquely named file in it,
 * and renames that file over the target. If a file in that directory seems abandoned (`isStale`), the next writer removes
 * it. If the earlier writer is in fact still alive, its rename fails and it starts over, so no update is lost.
 *
 * @param edit computes the new content from the old, which is '' for a new file. May be called several times.
 * @param lockTimeoutMs how long to wait for other writers
 * @throws ConfigError (78) if the file cannot be read or written, or is writable by other users
 * @throws ToolError (75) if the lock is not released in time
 */
export async function rewriteFile(
  shutdown: Shutdown,
  file: string,
  edit: Edit,
  lockTimeoutMs = defaultLockTimeoutMs,
): Promise<void> {
  const target = await resolveSymlinks(file)
  await assertRewritable(file)
  const lockDirectory = `${target}.lock`
  try {
    await mkdir(dirname(target), {recursive: true, mode: 0o700})
    const options = {until: Boolean, intervalMs: () => 10 + Math.random() * 40, timeoutMs: lockTimeoutMs}
    if (!(await poll(() => tryReplace(shutdown, target, lockDirectory, edit), options))) {
      throw new ToolError(
        `Another rmqctl process has locked the file. If the lock is stale, remove ${lockDirectory}.`,
        'temporary',
      )
    }
    await syncDirectory(dirname(target))
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    if (error instanceof ToolError || code === undefined) throw error
    throw new ConfigError(`The file ${file} cannot be written (${code}).`)
  }
}

/** @throws ConfigError (78) if other users can modify the file, or a rewrite would replace a device or a pipe */
export async function assertRewritable(file: string): Promise<void> {
  const refusal = `The file ${file} is not changed`
  await assertTrusted(file, refusal)
  const stats = await stat(file).catch(() => undefined)
  if (stats && !stats.isFile()) throw new ConfigError(`${refusal}, because it is not a regular file.`)
}

/** Returns the final target of a chain of symbolic links. The target need not exist. */
async function resolveSymlinks(file: string): Promise<string> {
  let path = file
  for (let linkCount = 0; linkCount < 40; linkCount++) {
    const stats = await lstat(path).catch(() => undefined)
    if (!stats?.isSymbolicLink()) return realpath(path).catch(() => path)
    path = resolve(dirname(path), await readlink(path))
  }
  throw new ConfigError(`The file ${file} is a symlink loop.`)
}

/** Tries once to lock a file and replace its content. Returns false if another writer holds the lock. */
async function tryReplace(shutdown: Shutdown, target: string, lockDirectory: string, edit: Edit): Promise<boolean> {
  if (!(await mkdir(lockDirectory, {mode: 0o700}).then(() => true, falseOnErrorCodes('EEXIST')))) {
    await removeStaleLock(lockDirectory)
    return false
  }
  // The UUID keeps writers with the same process ID and hostname, as in containers, from renaming or removing each
  // other's files.
  const tempFile = join(lockDirectory, `${process.pid}@${hostname()}@${randomUUID()}`)
  const removeHook = shutdown.addHook(() => rmSync(lockDirectory, {recursive: true, force: true}))
  try {
    const handle = await open(tempFile, 'wx', 0o600)
    // An edit may wait for the network.
    const heartbeat = setInterval(() => handle.utimes(new Date(), new Date()).catch(() => {}), staleLockMs / 5).unref()
    try {
      // Another writer may have considered this lock stale and recreated the directory.
      if ((await readdir(lockDirectory)).length > 1) return false
      const text = await readTextFile(target).catch(falseOnErrorCodes('ENOENT'))
      await handle.writeFile(await edit(text || ''))
      await handle.sync()
    } finally {
      clearInterval(heartbeat)
      await handle.close()
    }
    await rename(tempFile, target)
    return true
  } catch (error) {
    return falseOnErrorCodes('ENOENT', 'EEXIST')(error)
  } finally {
    await rm(tempFile, {force: true})
    await rmdir(lockDirectory).catch(() => {})
    removeHook()
  }
}

async function removeStaleLock(lockDirectory: string): Promise<void> {
  for (const name of await readdir(lockDirectory).catch(() => [])) {
    if (await isStale(join(lockDirectory, name), name)) await rm(join(lockDirectory, name), {force: true})
  }
  await rmdir(lockDirectory).catch(() => {})
}

/** The process ID alone is not enough, because it may have been reused or belong to another container. */
async function isStale(file: string, name: string): Promise<boolean> {
  const [pid, host] = name.split('@')
  if (host === hostname() && !isRunning(Number(pid))) return true
  const {mtimeMs} = await stat(file).catch(() => ({mtimeMs: Date.now()}))
  return Math.abs(Date.now() - mtimeMs) > staleLockMs
}

const falseOnErrorCodes =
  (...codes: string[]) =>
  (error: unknown): false => {
    if (codes.includes((error as NodeJS.ErrnoException).code ?? '')) return false
    throw error
  }
