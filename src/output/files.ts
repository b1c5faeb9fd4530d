import {randomUUID} from 'node:crypto'
import {rmSync, type Stats} from 'node:fs'
import {type FileHandle, lstat, open, realpath, rename, rm, stat, writeFile} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import type {Shutdown} from './signals.ts'

/**
 * Writes a file atomically, by renaming a temporary file. A new file is readable only by its owner. A replaced file
 * that passes `isTrustedFile` keeps its mode and, if root writes it, its owner. A symbolic link is replaced and its
 * target is left unchanged. Pipes, devices and files that cannot be replaced (see `inPlaceErrorCodes`) are written to
 * directly.
 */
export async function replaceFile(shutdown: Shutdown, path: string, text: string): Promise<void> {
  const target = await stat(path).catch(() => undefined)
  const directory = dirname(path)
  if ((target && !target.isFile()) || isSystemDirectory(await realpath(directory)))
    return writeFile(path, text, {flag: 'a'})
  const existing = await lstat(path).catch(() => undefined)
  const replacedFile = existing?.isFile() ? existing : undefined
  const isTrusted = replacedFile && (await isTrustedFile(replacedFile, directory))
  await writeAtomically(shutdown, path, text, {like: isTrusted ? replacedFile : undefined}).catch((error) => {
    if (!replacedFile || !inPlaceErrorCodes.has(error.code)) throw error
    return writeFile(path, text)
  })
}

/**
 * Writes a temporary file with mode 600, or with the owner and mode of `like`, and renames it to `path`. Its name is
 * `prefix` and a UUID.
 */
export async function writeAtomically(
  shutdown: Shutdown,
  path: string,
  text: string,
  {like, prefix = '.rmqctl-'}: {like?: Stats | undefined; prefix?: string} = {},
): Promise<void> {
  const temporaryPath = join(dirname(path), `${prefix}${randomUUID()}`)
  const removeHook = shutdown.addHook(() => rmSync(temporaryPath, {force: true}))
  try {
    const handle = await open(temporaryPath, 'wx', 0o600)
    try {
      await handle.writeFile(text)
      if (like) await copyOwnerAndMode(handle, like)
      await handle.sync()
    } finally {
      await handle.close()
    }
    await rename(temporaryPath, path)
  } catch (error) {
    await rm(temporaryPath, {force: true})
    throw error
  } finally {
    removeHook()
  }
}

/** The directory is not writable, or the file is itself mounted into a container. */
const inPlaceErrorCodes = new Set(['EACCES', 'EPERM', 'EROFS', 'EBUSY'])

/** Paths there must never be replaced, even if they look like a regular file, as a redirected `/dev/stdout` does. */
const isSystemDirectory = (directory: string) => /^\/(dev|dev\/fd|proc\/.*)$/.test(directory)

/** Whether a file may keep its owner and mode. In a directory such as `/tmp`, another user may have planted it. */
const isTrustedFile = async ({uid}: Stats, directory: string) =>
  uid === process.getuid?.() || ((await stat(directory)).mode & 0o002) === 0

async function copyOwnerAndMode(handle: FileHandle, {uid, gid, mode}: Stats): Promise<void> {
  const processUid = process.getuid?.() ?? uid
  const isGroupPreserved = await handle.chown(processUid === 0 ? uid : processUid, gid).then(
    () => true,
    () => false,
  )
  await handle.chmod(mode & (isGroupPreserved ? 0o777 : 0o707))
}

/** Syncs a directory to disk, so that a new name in it survives a power failure, if the file system supports that. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r').catch(() => undefined)
  await handle?.sync().catch(() => {})
  await handle?.close()
}
