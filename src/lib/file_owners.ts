import type {Stats} from 'node:fs'
import {access, constants, lstat, readFile, readlink} from 'node:fs/promises'
import {join, resolve} from 'node:path'
import {ConfigError} from './errors.ts'
import {shellJoin} from './shell_quote.ts'
import {endSentence} from './text.ts'

/** Why other users could have modified a file, and how to prevent that, each as a clause. */
export interface OwnershipProblem {
  reason: string
  remedy: string
}

const maxSymlinks = 40

/**
 * Checks whether other users could have modified or replaced a file. The file and all its parent directories must be
 * owned by the current user or root, and be writable by nobody else. A world-writable directory is accepted if it has
 * the sticky bit, like `/tmp`, because users can then replace only their own files. A directory may also be writable by
 * its owner's private group, and may have any mode on a read-only file system. Symbolic links are followed. If the file
 * does not exist yet, only its directories are checked.
 *
 * @returns `undefined` if the file is trusted, and on systems without POSIX file ownership, such as Windows
 */
export async function findOwnershipProblem(file: string): Promise<OwnershipProblem | undefined> {
  const uid = process.getuid?.()
  if (uid === undefined) return undefined
  for await (const {path, stats, isLast} of walkPath(file)) {
    if (stats.uid !== uid && stats.uid !== 0)
      return {reason: `${path} belongs to another user`, remedy: 'use a file that you own'}
    if (stats.isSymbolicLink()) continue
    // This is not a directory, so the rest of the path cannot exist.
    if (!stats.isDirectory() && !isLast) return undefined
    if (await isWritableByOthers(path, stats))
      return {reason: `others can write to ${path}`, remedy: suggestProtection(path, stats, uid)}
  }
  return undefined
}

/** Yields each directory and link from the root to a file, and then the file, as far as they exist. */
async function* walkPath(file: string): AsyncGenerator<{path: string; stats: Stats; isLast: boolean}> {
  const remainingSegments = ['/', ...splitPath(resolve(file))]
  let directory = '/'
  let linkCount = 0
  while (remainingSegments.length > 0) {
    const path = join(directory, remainingSegments.shift() as string)
    const stats = await lstat(path).catch(() => undefined)
    if (!stats) return
    yield {path, stats, isLast: remainingSegments.length === 0}
    if (!stats.isSymbolicLink()) {
      directory = path
      continue
    }
    if (++linkCount > maxSymlinks) return
    const target = await readlink(path)
    remainingSegments.unshift(...splitPath(target))
    if (target.startsWith('/')) directory = '/'
  }
}

/**
 * Checks that only the current user or root can have written a file; see `findOwnershipProblem`.
 *
 * @param messagePrefix the start of the error message, which names the refused action
 * @throws ConfigError (78) if other users could have modified the file
 */
export async function assertTrusted(file: string, messagePrefix: string): Promise<void> {
  const problem = await findOwnershipProblem(file)
  if (problem) throw new ConfigError(`${messagePrefix}, because ${problem.reason}: ${endSentence(problem.remedy)}`)
}

const suggestProtection = (path: string, stats: Stats, uid: number) =>
  stats.uid === uid ? `to protect it, run: chmod go-w ${shellJoin([path])}` : 'use a file in a directory that you own'

const splitPath = (path: string) => path.split('/').filter((name) => name !== '')

async function isWritableByOthers(path: string, stats: Stats): Promise<boolean> {
  const {mode} = stats
  if ((mode & 0o022) === 0) return false
  // What others write to a device such as /dev/null does not become its content.
  if (!stats.isDirectory()) return !stats.isCharacterDevice()
  if ((mode & 0o1000) !== 0) return false
  if ((mode & 0o002) === 0 && (await isUserPrivateGroup(stats))) return false
  return !(await isOnReadOnlyFileSystem(path))
}

/** Many systems create a group for each user, which is named after the user and has no other member. */
async function isUserPrivateGroup({uid, gid}: Stats): Promise<boolean> {
  const [users, groups] = await Promise.all(['/etc/passwd', '/etc/group'].map(readAccountFile))
  const owner = users?.find(([, , id]) => id === `${uid}`)?.[0]
  const group = groups?.find(([, , id]) => id === `${gid}`)
  if (!owner || group?.[0] !== owner) return false
  const members = (group[3] ?? '').split(',').filter(Boolean)
  const otherUsers = users?.filter(([name, , , id]) => id === `${gid}` && name !== owner) ?? []
  return otherUsers.length === 0 && members.every((name) => name === owner)
}

const readAccountFile = async (file: string) =>
  (await readFile(file, 'utf8').catch(() => '')).split('\n').map((line) => line.split(':'))

/** A Kubernetes ConfigMap, for example, is on a read-only file system. */
const isOnReadOnlyFileSystem = (path: string) =>
  access(path, constants.W_OK).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'EROFS',
  )
