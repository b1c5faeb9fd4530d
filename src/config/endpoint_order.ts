import {mkdir, writeFile} from 'node:fs/promises'
import {homedir} from 'node:os'
import {dirname, isAbsolute, join} from 'node:path'
import {doubtOf} from '../lib/file_owners.js'
import {readTextFile} from '../output/input.js'
import type {Sourced} from './layers.js'

/**
 * Puts the endpoints in order: as given, at random, or starting with another one in each run (`round-robin`).
 * @throws UsageError or ConfigError for an unknown order
 */
export async function arrange<T>(
  targets: T[],
  order: Sourced<string> | undefined,
  env: NodeJS.ProcessEnv,
): Promise<T[]> {
  switch (order?.value ?? 'given') {
    case 'given':
      return targets
    case 'random':
      return shuffle(targets)
    case 'round-robin': {
      const first = targets.length > 1 ? (await takeTurn(env)) % targets.length : 0
      return [...targets.slice(first), ...targets.slice(0, first)]
    }
    default:
      throw order?.layer.refuse(`${order.source} must be given, random or round-robin.`)
  }
}

function shuffle<T>(targets: readonly T[]): T[] {
  const left = [...targets]
  return targets.map(() => left.splice(randomInt(left.length), 1)[0] as T)
}

/**
 * Counts the runs in a file in the user's cache folder. The first number is random, so that many hosts do not all start with the
 * same endpoint. So is every number if the file cannot be written, or if other users could have written it.
 */
async function takeTurn(env: NodeJS.ProcessEnv): Promise<number> {
  const xdg = env.XDG_CACHE_HOME
  const file = join(xdg && isAbsolute(xdg) ? xdg : join(env.HOME || homedir(), '.cache'), 'rmqctl', 'turn')
  // With `sudo -E`, root has the home folder of another user, who could have put a link there.
  if (await doubtOf(file)) return randomInt(1_000_000)
  const last = await readTextFile(file).catch(() => '')
  const turn = /^\d{1,9}$/.test(last.trim()) ? Number(last) + 1 : randomInt(1_000_000)
  try {
    await mkdir(dirname(file), {recursive: true, mode: 0o700})
    await writeFile(file, `${turn}\n`, {mode: 0o600})
  } catch {
    return randomInt(1_000_000)
  }
  return turn
}

const randomInt = (below: number) => Math.floor(Math.random() * below)
