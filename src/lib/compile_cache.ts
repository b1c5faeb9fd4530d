import {existsSync, lstatSync, mkdirSync, readdirSync, realpathSync, rmSync} from 'node:fs'
import {enableCompileCache, getCompileCacheDir} from 'node:module'
import {basename, dirname, isAbsolute, join} from 'node:path'
import {locateXdgDirectory} from './home_directory.ts'

/** Node.js never removes the entries of its earlier versions, or those of an installation that is gone. */
const maxAgeMs = 30 * 24 * 3600 * 1000

/** Node.js names its directory after its version, the architecture, a hash and the user. A link may lead to other files too. */
const isCacheOfNode = (name: string): boolean => /^v\d+\.\d+\.\d+-\w+-[\da-f]{8}-\d+$/.test(name)

/**
 * Has Node.js keep the compiled code of the files that are loaded from now on, in `~/.cache/rmqctl/compiled`. That code
 * is executed, so this does nothing unless the directory is private to the effective user, nor on Windows, which has no
 * user IDs. It never throws.
 */
export function useCompileCache(env: NodeJS.ProcessEnv): void {
  const uid = process.geteuid?.()
  if (uid === undefined || env.NODE_DISABLE_COMPILE_CACHE !== undefined || getCompileCacheDir()) return
  try {
    const cacheHome = locateXdgDirectory(env, 'XDG_CACHE_HOME', '.cache')
    const cache = join(cacheHome, 'rmqctl', 'compiled')
    const missingPaths = [cacheHome, dirname(cache), cache].filter((path) => !existsSync(path))
    for (const path of missingPaths) mkdirSync(join(resolveTrusted(dirname(path), uid), basename(path)), 0o700)
    // Filling the cache takes time, and a container may have no second run.
    if (missingPaths.length > 0) return
    const directory = resolveTrusted(cache, uid)
    const stats = lstatSync(directory)
    if (stats.uid !== uid || (stats.mode & 0o077) !== 0) return
    const expired = Date.now() - stats.mtimeMs > maxAgeMs ? readdirSync(directory) : []
    for (const name of expired.filter(isCacheOfNode)) rmSync(join(directory, name), {recursive: true})
    enableCompileCache(directory)
  } catch {
    // The command only starts more slowly.
  }
}

/** Returns the real path of a directory. @throws Error if it is missing, or if another user could replace it */
function resolveTrusted(directory: string, uid: number): string {
  const realPath = realpathSync.native(directory)
  if (isAbsolute(directory) && isTrusted(directory, uid) && isTrusted(realPath, uid)) return realPath
  throw new Error(`Another user could replace ${directory}.`)
}

/** Unlike `findOwnershipProblem`, this throws for a missing parent, which another user could create in `/tmp` after the check. */
function isTrusted(path: string, uid: number): boolean {
  if (path !== dirname(path) && !isTrusted(dirname(path), uid)) return false
  const stats = lstatSync(path)
  const isSticky = (stats.mode & 0o1000) !== 0
  return [0, uid].includes(stats.uid) && (stats.isSymbolicLink() || isSticky || (stats.mode & 0o022) === 0)
}
