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

/**
 * Caches the names of one kind of object on the broker, in a file that only the user can read.
 *
 * @param cacheKey everything that the responses depend on, except the prefix; only its hash is stored
 * @param request is skipped if the cached names are recent, or a request has just failed
 */
export async function withNameCache(
  env: NodeJS.ProcessEnv,
  cacheKey: string,
  prefix: string,
  request: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const cacheHome = locateXdgDirectory(env, 'XDG_CACHE_HOME', '.cache')
  const file = join(cacheHome, 'rmqctl', 'names', createHash('sha256').update(cacheKey).digest('hex'))
  // Root may run with the home directory of another user, who must not be able to redirect it to other files.
  if (await findTrustProblem(file)) return request().catch(() => [])
  const entry = (await readEntry(file).catch(() => undefined)) ?? {responses: {}, failedAt: 0}
  const isFresh = isWithin(ttlMs, entry.responses[prefix]?.fetchedAt ?? 0)
  if (isFresh || isWithin(failureBackoffMs, entry.failedAt)) return findNames(entry, prefix)

  const names = await request().catch(() => undefined)
  // Without a cache, every completion sends a request.
  await writeEntry(file, names ? addResponse(entry, prefix, names) : {...entry, failedAt: Date.now()}).catch(() => {})
  return names ?? findNames(entry, prefix)
}

/** Returns the cached names that begin with a prefix, if necessary from the responses for shorter or longer prefixes. */
function findNames({responses}: CacheEntry, prefix: string): readonly string[] {
  const names = Object.entries(responses)
    .filter(([cachedPrefix]) => prefix.startsWith(cachedPrefix) || cachedPrefix.startsWith(prefix))
    .flatMap(([, response]) => response.names.filter((name) => name.startsWith(prefix)))
  return [...new Set(responses[prefix]?.names ?? names)]
}

function addResponse(entry: CacheEntry, prefix: string, names: readonly string[]): CacheEntry {
  const others = Object.entries(entry.responses).filter(([cachedPrefix]) => cachedPrefix !== prefix)
  const responses = Object.fromEntries([...others, [prefix, {names, fetchedAt: Date.now()}]].slice(-maxResponses))
  return {responses, failedAt: 0}
}

async function writeEntry(file: string, entry: CacheEntry): Promise<void> {
  const temporaryFile = `${file}.${process.pid}`
  await mkdir(dirname(file), {recursive: true, mode: 0o700})
  await writeFile(temporaryFile, JSON.stringify(entry), {mode: 0o600, flag: 'wx'})
  await rename(temporaryFile, file)
  await removeExpiredFiles(dirname(file))
}

/** Uses the absolute difference, so that setting the clock back does not extend the life of an entry. */
const isWithin = (durationMs: number, timestampMs: number) => Math.abs(Date.now() - timestampMs) < durationMs

async function readEntry(file: string): Promise<CacheEntry | undefined> {
  const {responses, failedAt} = JSON.parse(await readTextFile(file)) as CacheEntry
  const isValid = Object.values(responses).every(
    ({names}) => Array.isArray(names) && names.every((name) => typeof name === 'string'),
  )
  return isValid ? {responses, failedAt} : undefined
}

async function removeExpiredFiles(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    const file = join(directory, name)
    if (!isWithin(maxFileAgeMs, (await stat(file)).mtimeMs)) await rm(file, {force: true})
  }
}
