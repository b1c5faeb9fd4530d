import {randomUUID} from 'node:crypto'
import {rmSync, type Stats} from 'node:fs'
import {type FileHandle, lstat, open, realpath, rename, rm, stat, writeFile} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import type {Shutdown} from './signals.js'

/**
 * Writes all of a file or nothing: the text goes to a temporary file, which then replaces the old one. Only the owner
 * can read a new file; a replaced file keeps its mode and, if root writes it, its owner. A symbolic link is replaced
 * and its target stays as it is. Pipes and devices are written to directly.
 */
export async function replaceFile(shutdown: Shutdown, path: string, text: string): Promise<void> {
  const target = await stat(path).catch(() => undefined)
  const folder = dirname(path)
  if ((target && !target.isFile()) || isSystemFolder(await realpath(folder))) return writeFile(path, text, {flag: 'a'})
  const old = await lstat(path).catch(() => undefined)
  const replaced = old?.isFile() ? old : undefined
  const beside = join(folder, `.rmqctl-${randomUUID()}`)
  const stopWatching = shutdown.addHook(() => rmSync(beside, {force: true}))
  try {
    const handle = await open(beside, 'wx', 0o600)
    try {
      await handle.writeFile(text)
      if (replaced && (await isTrustedFile(replaced, folder))) await keepAccess(handle, replaced)
      await handle.sync()
    } finally {
      await handle.close()
    }
    await rename(beside, path)
  } catch (error) {
    await rm(beside, {force: true})
    if (!replaced || !mustStay.has((error as NodeJS.ErrnoException).code ?? '')) throw error
    await writeFile(path, text)
  } finally {
    stopWatching()
  }
}

/**
 * With these errors the file is overwritten in place: its folder accepts no new files, or the file is mounted into a
 * container by itself.
 */
const mustStay = new Set(['EACCES', 'EPERM', 'EROFS', 'EBUSY'])

/** `/dev/stdout` and similar names are links to whatever is open, even to a plain file. */
const isSystemFolder = (folder: string) => /^\/(dev|dev\/fd|proc\/.*)$/.test(folder)

/** In a folder such as `/tmp`, somebody else may have created the file. */
const isTrustedFile = async ({uid}: Stats, folder: string) =>
  uid === process.getuid?.() || ((await stat(folder)).mode & 0o002) === 0

async function keepAccess(handle: FileHandle, {uid, gid, mode}: Stats): Promise<void> {
  const own = process.getuid?.() ?? uid
  const hasGroup = await handle.chown(own === 0 ? uid : own, gid).then(
    () => true,
    () => false,
  )
  await handle.chmod(mode & (hasGroup ? 0o777 : 0o707))
}
