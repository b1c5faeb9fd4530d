/** Restricts what a definitions file can read. The file may be untrusted, as when CI checks a pull request. */

import {realpathSync, statSync} from 'node:fs'
import {dirname, isAbsolute, relative, resolve, sep} from 'node:path'
import {isOwnVariable, type OwnCredentials} from '../../../config/own_credentials.ts'
import {ToolError} from '../../../lib/errors.ts'
import {isObject, type JsonObject} from '../../../lib/json.ts'
import {wildcardsToRegExp} from '../../../lib/wildcards.ts'
import type {DocumentPath} from '../kinds/values.ts'
import type {ReferenceGuard} from './interpolation.ts'
import {valueAt} from './secrets.ts'

export interface AccessOptions {
  /** The variables that `--allow-env` allows, as names that may contain `*`. Default: all except those of rmqctl. */
  variables?: readonly string[] | undefined
  /** The additional directories from which definitions may read files (`--allow-dir`). */
  directories?: readonly string[] | undefined
  getOwnCredentials: () => Promise<OwnCredentials>
}

const outsideReason =
  'is hidden or outside the given directories: pass its directory to --allow-dir, or its own path if its name starts with a dot'

/** The limit on what all references of one command expand to, because a short file can repeat a reference often. */
const maxReferencedMegabytes = 10

/** Decides which files and environment variables the definitions files of one command may read. */
export class Access {
  /** The real paths of the directories whose definitions may be read. */
  readonly #roots: string[]
  /** The real paths of the directories from which `${file:PATH}` references may read. */
  readonly #referenceRoots: string[]
  #referencedBytes = 0
  readonly #options: AccessOptions

  /**
   * Allows reading from the directories of `paths` on the command line, and from those of `--allow-dir`.
   *
   * @throws ToolError (65) if a symbolic link leads a path in the working directory to a target that is hidden, or
   *   outside both that directory and those of `--allow-dir`. A pull request could replace a file with a link to a
   *   secret.
   */
  constructor(paths: readonly string[], options: AccessOptions) {
    this.#options = options
    const allowed = (options.directories ?? []).map(toRealPath)
    const cwd = process.cwd()
    const realCwd = toRealPath(cwd)
    const isLink = (path: string) =>
      isBelow(cwd, resolve(path)) && relative(toRealPath(path), resolve(realCwd, relative(cwd, path))) !== ''
    const directories = paths.map((path) => {
      if (path === '-' || /^\/(?:dev|proc\/self)\/(?:stdin$|fd\/)/.test(path)) return cwd
      if (isLink(path) && ![realCwd, ...allowed].some((root) => isVisibleBelow(root, toRealPath(path))))
        throw new ToolError(`${path}: the target of the symbolic link ${outsideReason}.`, 'dataError')
      return tryStat(path)?.isDirectory() ? path : dirname(path)
    })
    this.#roots = [...new Set([...directories.map(toRealPath), ...allowed])]
    // A pull request can point a link at the job's secrets, and a container starts in the root directory.
    const unlinked = directories.filter((path) => !isLink(path)).map(toRealPath)
    this.#referenceRoots = [...new Set([...unlinked.filter((path) => path !== dirname(path)), ...allowed])]
  }

  /** Returns why a path may not be read, such as `is not a regular file`, or `undefined`. The path need not exist. */
  checkPath(path: string, roots = this.#roots): string | undefined {
    const realPath = toRealPath(path)
    if (!roots.some((root) => isVisibleBelow(root, realPath))) return outsideReason
    const stats = tryStat(realPath)
    const isSpecial = realPath.startsWith('/proc/') || (stats && !stats.isFile() && !stats.isDirectory())
    return isSpecial ? 'is not a regular file' : undefined
  }

  /** Creates the checks that decide which `${env:…}` and `${file:…}` references in a document may be resolved. */
  async createGuard(document: JsonObject): Promise<ReferenceGuard> {
    const {variables = ['*'], getOwnCredentials} = this.#options
    const {files, secrets, usernames} = await getOwnCredentials()
    const isOwnPassword = (path: DocumentPath) => {
      const user = path[0] === 'users' && path[2] === 'password' && valueAt(document, path.slice(0, 2))
      return isObject(user) && usernames.some((name) => name === user.name)
    }
    return {
      checkVariable(name) {
        if (!/^[\w.-]+$/.test(name)) return 'has an invalid name'
        if (isOwnVariable(name)) return "is reserved for rmqctl's own settings and credentials"
        return variables.some((each) => wildcardsToRegExp(each).test(name)) ? undefined : 'is not listed in --allow-env'
      },
      checkFile: (path) =>
        files.some((file) => isSameFile(file, path))
          ? "holds rmqctl's own credentials"
          : this.checkPath(path, this.#referenceRoots),
      checkValue(value, path, variable) {
        // A short password may be part of another value by chance.
        const isCopy = secrets.some((secret) => (secret.length < 12 ? value === secret : value.includes(secret)))
        if (!isCopy || isOwnPassword(path) || variables.some((name) => name === variable)) return undefined
        return `holds rmqctl's own credentials${variable ? ': if that is intended, name it in --allow-env' : ''}`
      },
      addBytes: (count, file) => {
        this.#referencedBytes += count
        if (this.#referencedBytes > maxReferencedMegabytes * 1e6)
          throw new ToolError(`${file}: references expand to over ${maxReferencedMegabytes} MB in total.`, 'dataError')
      },
    }
  }
}

/** A missing file causes no error, because that would reveal which files exist outside the allowed directories. */
function toRealPath(path: string): string {
  const absolute = resolve(path)
  for (let parent = absolute; parent !== dirname(parent); parent = dirname(parent))
    try {
      // Only the native function follows `..` in links as the system does, and expands `GIT~1` on Windows.
      return resolve(realpathSync.native(parent), relative(parent, absolute))
    } catch {
      // An existing path may be too long to resolve. Its target is then unknown, and no directory contains the result.
      if (tryStat(parent)) return resolve('/.unresolved')
    }
  return absolute
}

function tryStat(path: string) {
  try {
    return statSync(path, {bigint: true})
  } catch {
    return undefined
  }
}

/** Whether two paths lead to the same file, even through a hard link or on a file system that ignores case. */
function isSameFile(first: string, second: string): boolean {
  const [a, b] = [tryStat(first), tryStat(second)]
  return a !== undefined && a.dev === b?.dev && a.ino === b.ino
}

const isBelow = (root: string, path: string) =>
  !isAbsolute(relative(root, path)) && relative(root, path).split(sep)[0] !== '..'

/**
 * A name that starts with two dots is not hidden, because Kubernetes mounts the files of a ConfigMap or a Secret as
 * links into a directory such as `..2026_01_01`.
 */
const isVisibleBelow = (root: string, path: string) =>
  isBelow(root, path) && !/(?:^|[\\/])\.(?!\.)/.test(relative(root, path))
