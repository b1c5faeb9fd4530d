import {access, constants, lstat, readFile, readlink} from 'node:fs/promises'
import {join, resolve} from 'node:path'

import {ConfigError} from './errors.js'

/** Why a file cannot be trusted, as a clause, and what to do about it. */
export interface Doubt {
  why: string
  remedy: string
}

const mostLinks = 40

/**
 * Checks whether other users could have written or replaced a file. The file and all folders above it must belong to
 * the user or to root, and nobody else may write to them. A folder that everybody can write to is fine if it is sticky,
 * like `/tmp`, because users can then replace only their own files. Links are followed. If the file does not exist yet,
 * its folder is checked.
 *
 * @returns undefined if the file can be trusted, and on systems without file owners, such as Windows
 */
export async function doubtOf(file: string): Promise<Doubt | undefined> {
  const user = process.getuid?.()
  if (user === undefined) return undefined
  let left = ['/', ...splitPath(resolve(file))]
  let links = 0
  for (let path = '/', name = left.shift(); name !== undefined; name = left.shift()) {
    const next = join(path, name)
    const entry = await lstat(next).catch(() => undefined)
    if (!entry) return undefined
    if (entry.uid !== user && entry.uid !== 0)
      return {why: `${next} belongs to another user`, remedy: 'use a file of your own'}
    if (entry.isSymbolicLink()) {
      if (++links > mostLinks) return undefined
      const target = await readlink(next)
      left = [...splitPath(target), ...left]
      path = target.startsWith('/') ? '/' : path
      continue
    }
    // A file has no entries, so the rest of the path cannot exist.
    if (!entry.isDirectory() && left.length > 0) return undefined
    if (await isWritableByOthers(next, entry))
      return {why: `others can write to ${next}`, remedy: `run chmod go-w ${next}`}
    path = next
  }
  return undefined
}

/**
 * @param refusal the start of the message, which says what is not done
 * @throws ConfigError (78)
 */
export async function expectTrusted(file: string, refusal: string): Promise<void> {
  const doubt = await doubtOf(file)
  if (doubt) throw new ConfigError(`${refusal}, since ${doubt.why}: ${doubt.remedy}.`)
}

const splitPath = (path: string) => path.split('/').filter((name) => name !== '')

interface FileEntry {
  mode: number
  uid: number
  gid: number
  isDirectory(): boolean
}

/** Whether others can write to a file, or replace files in a folder. */
async function isWritableByOthers(path: string, entry: FileEntry): Promise<boolean> {
  const {mode} = entry
  if ((mode & 0o022) === 0) return false
  if (!entry.isDirectory()) return true
  if ((mode & 0o1000) !== 0) return false
  if ((mode & 0o002) === 0 && (await isPrivate(entry))) return false
  return !(await isReadOnly(path))
}

/** Whether only the owner is in the group. Many systems create such a group for each user. */
async function isPrivate({uid, gid}: FileEntry): Promise<boolean> {
  const [users, groups] = await Promise.all(['/etc/passwd', '/etc/group'].map(readTable))
  const owner = users?.find(([, , id]) => id === `${uid}`)?.[0]
  const group = groups?.find(([, , id]) => id === `${gid}`)
  if (!owner || group?.[0] !== owner) return false
  const members = (group[3] ?? '').split(',').filter(Boolean)
  const others = users?.filter(([name, , , id]) => id === `${gid}` && name !== owner) ?? []
  return others.length === 0 && members.every((name) => name === owner)
}

const readTable = async (file: string) =>
  (await readFile(file, 'utf8').catch(() => '')).split('\n').map((line) => line.split(':'))

/** Whether nobody can write to the file system, for example a ConfigMap mounted by Kubernetes. */
const isReadOnly = (path: string) =>
  access(path, constants.W_OK).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'EROFS',
  )
