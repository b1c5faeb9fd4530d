import {createHash} from 'node:crypto'
import {mkdir, readdir, rm, stat} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import {findOwnershipProblem} from '../../lib/file_owners.ts'
import {locateXdgDirectory} from '../../lib/home_directory.ts'
import type {Context} from '../../output/context.ts'
import {writeAtomically} from '../../output/files.ts'
import {readTextFile} from '../../output/input.ts'
import type {Shutdown} from '../../output/signals.ts'

const ttlMs = 30_000
/** How long completion sends no further request after one has failed. */
const failureBackoffMs = 10_000
const maxFileAgeMs = 24 * 3600 * 1000

interface CachedResponse {
  names: readonly string[]
  fetchedAt: number
}

interface CacheEntry {
  /** The responses by typed prefix. */
  responses: Record<string, CachedResponse>
  /** When a request last failed. */
  failedAt: number
}

const maxResponses = 50

interface NameSource {
  /** Identifies the broker, user, virtual host and object type. Only its hash is stored. */
  cacheKey: string
  prefix: string
  /** Fetches the names from the broker. @throws ToolError (75) if it takes too long */
  request(): Promise<readonly string[]>
}

/** Returns the names that begin with `prefix`, using a cache file that only the user can read. */
export async function withNameCache(
  {env, shutdown}: Pick<Context, 'env' | 'shutdown'>,
  {cacheKey, prefix, request}: NameSource,
): Promise<readonly string[]> {
  const cacheHome = locateXdgDirectory(env, 'XDG_CACHE_HOME', '.cache')
  const file = join(cacheHome, 'rmqctl', 'names', createHash('sha256').update(cacheKey).digest('hex'))
  // Root may run with the home directory of another user, who must not be able to redirect it to other files.
  if (await findOwnershipProblem(file)) return request().catch(() => [])
  const entry = (await readEntry(file).catch(() => undefined)) ?? {responses: {}, failedAt: 0}
  const isFresh = isWithin(ttlMs, entry.responses[prefix]?.fetchedAt ?? 0)
  if (isFresh || isWithin(failureBackoffMs, entry.failedAt)) return findNames(entry, prefix)
  const next = await request().then(
    (names) => addResponse(entry, prefix, names),
    () => ({...entry, failedAt: Date.now()}),
  )
  // Without a cache, every completion sends a request.
  await writeEntry(shutdown, file, next).catch(() => {})
  return findNames(next, prefix)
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

async function writeEntry(shutdown: Shutdown, file: string, entry: CacheEntry): Promise<void> {
  await mkdir(dirname(file), {recursive: true, mode: 0o700})
  await writeAtomically(shutdown, file, JSON.stringify(entry))
  await removeExpiredFiles(dirname(file))
}

/** Looks in both directions, so that an entry expires even if the clock was set back. */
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
