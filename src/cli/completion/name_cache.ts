import {createHash} from 'node:crypto'
import {mkdir, readdir, rename, rm, stat, writeFile} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import {locateXdgDirectory} from '../../config/profiles.js'
import {findTrustProblem} from '../../lib/file_owners.js'
import {readTextFile} from '../../output/input.js'

const ttlMs = 30_000
const failureBackoffMs = 10_000
const maxFileAgeMs = 24 * 3600 * 1000

/** The names that begin with a prefix, and when they were fetched, in milliseconds since the epoch. */
interface CachedResponse {
  names: readonly string[]
  fetchedAt: number
}

interface CacheEntry {
  /** The responses, by prefix. */
  responses: Record<string, CachedResponse>
  /** When a request last failed, in milliseconds since the epoch. */
  failedAt: number
}

/** The number of responses cached for each kind of object. */
const maxResponses = 50

/** Caches the names of one kind of object on the broker, in a file that only the user can read. */
export class NameCache {
  readonly #file: string | undefined
  readonly #entry: CacheEntry

  private constructor(file: string | undefined, entry: CacheEntry) {
    this.#file = file
    this.#entry = entry
  }

  /** @param cacheKey everything that the responses depend on, except the prefix; only its hash is stored */
  static async open(env: NodeJS.ProcessEnv, cacheKey: string): Promise<NameCache> {
    const cacheHome = locateXdgDirectory(env, 'XDG_CACHE_HOME', '.cache')
    const file = join(cacheHome, 'rmqctl', 'names', createHash('sha256').update(cacheKey).digest('hex'))
    const emptyEntry = {responses: {}, failedAt: 0}
    // Root may run with the home directory of another user, who must not be able to redirect it to other files.
    if (await findTrustProblem(file)) return new NameCache(undefined, emptyEntry)
    const text = await readTextFile(file).catch(() => '')
    return new NameCache(file, parseEntry(text) ?? emptyEntry)
  }

  /**
   * Returns the cached names that begin with a prefix, if necessary from the responses for shorter or longer prefixes.
   */
  getNames(prefix: string): readonly string[] {
    const {responses} = this.#entry
    const names = Object.entries(responses)
      .filter(([cachedPrefix]) => prefix.startsWith(cachedPrefix) || cachedPrefix.startsWith(prefix))
      .flatMap(([, response]) => response.names.filter((name) => name.startsWith(prefix)))
    return [...new Set(responses[prefix]?.names ?? names)]
  }

  /** Whether to skip the request: the cached names are recent, or a request has just failed. */
  isFresh(prefix: string): boolean {
    return (
      isWithin(ttlMs, this.#entry.responses[prefix]?.fetchedAt ?? 0) || isWithin(failureBackoffMs, this.#entry.failedAt)
    )
  }

  store(prefix: string, names: readonly string[]): Promise<void> {
    const otherResponses = Object.entries(this.#entry.responses).filter(([cachedPrefix]) => cachedPrefix !== prefix)
    const responses = Object.fromEntries(
      [...otherResponses, [prefix, {names, fetchedAt: Date.now()}]].slice(-maxResponses),
    )
    return this.#write({responses, failedAt: 0})
  }

  recordFailure = (): Promise<void> => this.#write({...this.#entry, failedAt: Date.now()})

  async #write(entry: CacheEntry): Promise<void> {
    const file = this.#file
    if (file === undefined) return
    const temporaryFile = `${file}.${process.pid}`
    try {
      await mkdir(dirname(file), {recursive: true, mode: 0o700})
      await writeFile(temporaryFile, JSON.stringify(entry), {mode: 0o600, flag: 'wx'})
      await rename(temporaryFile, file)
      await removeExpiredFiles(dirname(file))
    } catch {
      // Without a cache, every completion sends a request.
    }
  }
}

/** Uses the absolute difference, so that setting the clock back does not extend the life of an entry. */
const isWithin = (durationMs: number, timestampMs: number) => Math.abs(Date.now() - timestampMs) < durationMs

function parseEntry(text: string): CacheEntry | undefined {
  try {
    const {responses, failedAt} = JSON.parse(text) as CacheEntry
    const isValid = Object.values(responses).every(
      ({names}) => Array.isArray(names) && names.every((name) => typeof name === 'string'),
    )
    return isValid ? {responses, failedAt} : undefined
  } catch {
    return undefined
  }
}

async function removeExpiredFiles(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    const file = join(directory, name)
    if (!isWithin(maxFileAgeMs, (await stat(file)).mtimeMs)) await rm(file, {force: true})
  }
}
