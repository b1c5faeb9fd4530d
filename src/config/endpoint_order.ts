import {mkdir, writeFile} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import {findOwnershipProblem} from '../lib/file_owners.ts'
import {locateXdgDirectory} from '../lib/home_directory.ts'
import {readTextFile} from '../output/input.ts'
import type {SourcedValue} from './layers.ts'

/**
 * Orders the URLs for failover: as listed, randomly, or rotated by one on each run of rmqctl (`round-robin`).
 *
 * @throws UsageError (64) or ConfigError (78) if the order is unknown
 */
export async function orderEndpoints<T>(
  targets: T[],
  order: SourcedValue<string> | undefined,
  env: NodeJS.ProcessEnv,
): Promise<T[]> {
  switch (order?.value ?? 'given') {
    case 'given':
      return targets
    case 'random':
      return shuffle(targets)
    case 'round-robin': {
      const first = targets.length > 1 ? (await incrementRunCounter(env)) % targets.length : 0
      return [...targets.slice(first), ...targets.slice(0, first)]
    }
    default:
      throw order?.layer.createError(`${order.source} must be one of: given, random, round-robin.`)
  }
}

function shuffle<T>(targets: readonly T[]): T[] {
  const remaining = [...targets]
  return targets.map(() => remaining.splice(randomInt(remaining.length), 1)[0] as T)
}

/** The counter starts at a random value, so that many hosts do not all begin with the same endpoint. */
async function incrementRunCounter(env: NodeJS.ProcessEnv): Promise<number> {
  const file = join(locateXdgDirectory(env, 'XDG_CACHE_HOME', '.cache'), 'rmqctl', 'turn')
  // With `sudo -E`, root uses the home directory of another user, who could have planted a symbolic link there.
  if (await findOwnershipProblem(file)) return randomInt(1_000_000)
  const previous = await readTextFile(file).catch(() => '')
  const counter = /^\d{1,9}$/.test(previous.trim()) ? Number(previous) + 1 : randomInt(1_000_000)
  try {
    await mkdir(dirname(file), {recursive: true, mode: 0o700})
    await writeFile(file, `${counter}\n`, {mode: 0o600})
  } catch {
    return randomInt(1_000_000)
  }
  return counter
}

const randomInt = (exclusiveMax: number) => Math.floor(Math.random() * exclusiveMax)
