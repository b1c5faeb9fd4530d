import {rmSync} from 'node:fs'
import {lstat, mkdir, readdir, readlink, realpath, rm, stat} from 'node:fs/promises'
import {basename, dirname, join, resolve} from 'node:path'
import {ConfigError, ToolError} from '../../lib/errors.ts'
import {assertTrusted} from '../../lib/file_owners.ts'
import {poll} from '../../lib/poll.ts'
import {syncDirectory, writeAtomically} from '../../output/files.ts'
import {readTextFile} from '../../output/input.ts'
import type {Shutdown} from '../../output/signals.ts'

type Edit = (text: string) => string | Promise<string>

const defaultLockTimeoutMs = 10_000

/** `stale` is the age in milliseconds at which a lock is taken over. `tryReplace` notices itself if that has done harm. */
const lockOptions = {stale: 5000, update: 1000, realpath: false, onCompromised: () => {}}

/**
 * Replaces a file atomically, under the lock `FILE.lock`. The new file is readable only by its owner.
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
  try {
    await mkdir(dirname(target), {recursive: true, mode: 0o700})
    const options = {until: Boolean, intervalMs: () => 10 + Math.random() * 40, timeoutMs: lockTimeoutMs}
    if (!(await poll(() => tryReplace(shutdown, target, edit), options))) {
      throw new ToolError(
        `Another rmqctl process has locked the file. If the lock is stale, remove ${target}.lock.`,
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

/** Tries once to lock a file and replace its content. Returns false if another writer was in the way. */
async function tryReplace(shutdown: Shutdown, target: string, edit: Edit): Promise<boolean> {
  const release = await tryLock(target)
  if (!release) return false
  const removeHook = shutdown.addHook(() => rmSync(`${target}.lock`, {recursive: true, force: true}))
  try {
    const read = () => readTextFile(target).catch((error) => (error.code === 'ENOENT' ? '' : Promise.reject(error)))
    const text = await read()
    const edited = await edit(text)
    // A process that was suspended for long has lost its lock.
    if ((await read()) !== text) return false
    const prefix = `.${basename(target)}.rmqctl-`
    await removeLeftovers(dirname(target), prefix).catch(() => {})
    await writeAtomically(shutdown, target, edited, {prefix})
    return true
  } finally {
    removeHook()
    await release().catch(() => {})
  }
}

/** Removes the temporary files of writers that were killed. They may hold secrets that the file itself no longer has. */
async function removeLeftovers(directory: string, prefix: string): Promise<void> {
  for (const name of await readdir(directory)) if (name.startsWith(prefix)) await rm(join(directory, name))
}

/** Returns the function that releases the lock, or `undefined` if it is held or cannot be taken over. */
async function tryLock(target: string): Promise<(() => Promise<void>) | undefined> {
  const {lock} = await import('proper-lockfile')
  try {
    // Without this outer lock, two writers that find a stale lock at the same time could both take it over.
    const releaseOuter = await lock(`${target}.lock`, lockOptions)
    return await lock(target, lockOptions).finally(() => releaseOuter().catch(() => {}))
  } catch (error) {
    if (['ELOCKED', 'ENOTEMPTY'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}
