import {createHash} from 'node:crypto'
import {mkdir, readdir, rename, rm, stat, writeFile} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import {locateXdgDirectory} from '../../config/profiles.js'
import {isTimeoutOrRateLimit} from '../../lib/errors.js'
import {findOwnershipProblem} from '../../lib/file_owners.js'
import {readTextFile} from '../../output/input.js'

const ttlMs = 30_000
/** How long completion sends no further request after one has failed, or has been handed to a background process. */
export const failureBackoffMs = 10_000
const maxFileAgeMs = 24 * 3600 * 1000

interface CachedResponse {
  names: readonly string[]
  fetchedAt: number
}

interface CacheEntry {
  /** The responses by typed prefix. */
  responses: Record<string, CachedResponse>
  /** When a request last failed or was handed to a background process. */
  failedAt: number
  /** Whether the broker responds too slowly for tab completion, so that names are fetched in the background. */
  isSlow?: boolean
}

const maxResponses = 50

export interface NameSource {
  /** Identifies the broker, user, virtual host and object type. Only its hash is stored. */
  cacheKey: string
  prefix: string
  /** Fetches the names from the broker. @throws ToolError (75) if it takes too long */
  request(): Promise<readonly string[]>
}

/**
 * Returns the names that begin with `prefix`, using a cache file that only the user can read.
 *
 * @param startRefresh runs `refreshCache` in the background if the broker is too slow; old names are returned meanwhile
 */
export async function withNameCache(
  env: NodeJS.ProcessEnv,
  {cacheKey, prefix, request}: NameSource,
  startRefresh: (() => Promise<void>) | undefined,
): Promise<readonly string[]> {
  const cache = await openCache(env, cacheKey)
  if (!cache) return request().catch(() => [])
  const {entry, write} = cache
  const isFresh = isWithin(ttlMs, entry.responses[prefix]?.fetchedAt ?? 0)
  if (isFresh || isWithin(failureBackoffMs, entry.failedAt)) return findNames(entry, prefix)
  let isSlow = Boolean(entry.isSlow && startRefresh)
  try {
    const names = isSlow ? undefined : await request()
    if (names) return await write(addResponse(entry, prefix, names)).then(() => names)
  } catch (error) {
    isSlow = isTimeoutOrRateLimit(error)
  }
  const isWritten = await write({...entry, failedAt: Date.now(), isSlow})
  if (isSlow && isWritten) await startRefresh?.()
  return findNames(entry, prefix)
}

/** Fetches and caches the names. If that takes longer than `maxWaitMs`, later requests run in the background. */
export async function refreshCache(env: NodeJS.ProcessEnv, {cacheKey, prefix, request}: NameSource, maxWaitMs: number) {
  const startedAt = Date.now()
  const names = await request()
  const cache = await openCache(env, cacheKey)
  await cache?.write({...addResponse(cache.entry, prefix, names), isSlow: !isWithin(maxWaitMs, startedAt)})
}

async function openCache(env: NodeJS.ProcessEnv, cacheKey: string) {
  const cacheHome = locateXdgDirectory(env, 'XDG_CACHE_HOME', '.cache')
  const file = join(cacheHome, 'rmqctl', 'names', createHash('sha256').update(cacheKey).digest('hex'))
  // Root may run with the home directory of another user, who must not be able to redirect it to other files.
  if (await findOwnershipProblem(file)) return undefined
  const entry: CacheEntry = (await readEntry(file).catch(() => undefined)) ?? {responses: {}, failedAt: 0}
  // Without a cache, every completion sends a request.
  const write = (next: CacheEntry) =>
    writeEntry(file, next).then(
      () => true,
      () => false,
    )
  return {entry, write}
}

/** If nothing is cached for exactly `prefix`, the names are gathered from shorter and longer prefixes. */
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

/** Looks in both directions, so that an entry expires even if the clock was set back. */
const isWithin = (durationMs: number, timestampMs: number) => Math.abs(Date.now() - timestampMs) < durationMs

async function readEntry(file: string): Promise<CacheEntry | undefined> {
  const {responses, failedAt, isSlow} = JSON.parse(await readTextFile(file)) as CacheEntry
  const isValid = Object.values(responses).every(
    ({names}) => Array.isArray(names) && names.every((name) => typeof name === 'string'),
  )
  return isValid ? {responses, failedAt, isSlow: isSlow === true} : undefined
}

async function removeExpiredFiles(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    const file = join(directory, name)
    if (!isWithin(maxFileAgeMs, (await stat(file)).mtimeMs)) await rm(file, {force: true})
  }
}
