import {randomUUID} from 'node:crypto'
import {rmSync} from 'node:fs'
import {lstat, mkdir, open, readdir, readlink, realpath, rename, rm, rmdir, stat} from 'node:fs/promises'
import {hostname} from 'node:os'
import {dirname, join, resolve} from 'node:path'
import {ConfigError, ToolError} from '../../lib/errors.js'
import {expectTrusted} from '../../lib/file_owners.js'
import {poll} from '../../lib/poll.js'
import {readTextFile} from '../../output/input.js'
import type {Shutdown} from '../../output/signals.js'

type Edit = (text: string) => string | Promise<string>

const usualPatienceMs = 10_000
/** A writer that takes longer is taken for dead. */
const longestMs = 5000

/**
 * Replaces a file completely or not at all. Only its owner can read the new file. Several writers take turns.
 *
 * A writer creates the folder `FILE.lock`, which fails if it exists. In the folder it writes the new text to a file with its own
 * name, and then moves that file to its place. A writer that finds the file of a dead writer removes it. If the other writer is
 * alive after all, its move fails and it starts again, so a wrong guess loses no text.
 *
 * @param edit makes the new text from the old one, which is '' for a new file. May be called several times.
 * @param patienceMs how long to wait for other writers
 * @throws ConfigError for a file that cannot be read or written, or that other users may write
 */
export async function rewrite(
  shutdown: Shutdown,
  file: string,
  edit: Edit,
  patienceMs = usualPatienceMs,
): Promise<void> {
  const target = await followLinks(file)
  await expectTrusted(file, `The file ${file} is not changed`)
  const lock = `${target}.lock`
  try {
    await mkdir(dirname(target), {recursive: true, mode: 0o700})
    const options = {until: Boolean, intervalMs: () => 10 + Math.random() * 40, timeoutMs: patienceMs}
    if (!(await poll(() => replace(shutdown, target, lock, edit), options))) {
      throw new ToolError(`Another rmqctl is changing the file. If that is not so, remove ${lock}.`, 'temporary')
    }
    await sync(dirname(target))
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    if (error instanceof ToolError || code === undefined) throw error
    throw new ConfigError(`The file ${file} cannot be written (${code}).`)
  }
}

/** The target of a symbolic link, which need not exist. */
async function followLinks(file: string): Promise<string> {
  let path = file
  for (let links = 0; links < 40; links++) {
    const isLink = await lstat(path).then(
      (entry) => entry.isSymbolicLink(),
      () => false,
    )
    if (!isLink) return realpath(path).catch(() => path)
    path = resolve(dirname(path), await readlink(path))
  }
  throw new ConfigError(`The file ${file} is a circular link.`)
}

/** Returns false when another writer has the lock. */
async function replace(shutdown: Shutdown, target: string, lock: string, edit: Edit): Promise<boolean> {
  if (!(await mkdir(lock, {mode: 0o700}).then(() => true, falseWhen('EEXIST')))) {
    await removeAbandoned(lock)
    return false
  }
  // Writers may have the same process ID and host name, for example in containers. One must not move or remove another's file.
  const own = join(lock, `${process.pid}@${hostname()}@${randomUUID()}`)
  const stopWatching = shutdown.addHook(() => rmSync(lock, {recursive: true, force: true}))
  try {
    const handle = await open(own, 'wx', 0o600)
    try {
      // Another writer may have taken us for dead, and created the folder again.
      if ((await readdir(lock)).length > 1) return false
      await handle.writeFile(await edit(await readTextFile(target).catch(emptyWhenMissing)))
      await handle.sync()
    } finally {
      await handle.close()
    }
    await rename(own, target)
    return true
  } catch (error) {
    return falseWhen('ENOENT', 'EEXIST')(error)
  } finally {
    await rm(own, {force: true})
    await rmdir(lock).catch(() => {})
    stopWatching()
  }
}

/** Removes the files of dead writers. The folder stays if a living writer uses it. */
async function removeAbandoned(lock: string): Promise<void> {
  for (const name of await readdir(lock).catch(() => [])) {
    if (await isGone(join(lock, name), name)) await rm(join(lock, name), {force: true})
  }
  await rmdir(lock).catch(() => {})
}

/** A process id alone proves little: it may be reused, or come from another container. */
async function isGone(file: string, name: string): Promise<boolean> {
  const [pid, host] = name.split('@')
  if (host === hostname() && !isRunning(Number(pid))) return true
  const {mtimeMs} = await stat(file).catch(() => ({mtimeMs: Date.now()}))
  return Math.abs(Date.now() - mtimeMs) > longestMs
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

const falseWhen =
  (...codes: string[]) =>
  (error: unknown): false => {
    if (codes.includes((error as NodeJS.ErrnoException).code ?? '')) return false
    throw error
  }

function emptyWhenMissing(error: NodeJS.ErrnoException): string {
  if (error.code === 'ENOENT') return ''
  throw error
}

/** Makes the move survive a power cut. Not every file system supports this. */
async function sync(folder: string): Promise<void> {
  const handle = await open(folder, 'r').catch(() => undefined)
  await handle?.sync().catch(() => {})
  await handle?.close()
}
