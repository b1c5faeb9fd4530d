import {getProcessKey, hasEnded} from '../../../lib/processes.ts'
import type {HttpClient} from '../../http/client.ts'
import {find, type Grant} from './grant.ts'

/** The name of a temporary user: `rmqctl-user-TIME-RANDOM-PROCESS-CALLER`. */
const userPattern = /^rmqctl-user-([0-9a-z]+)-[0-9a-f]{8}-(\w*)-./s

export const temporaryUserPrefix = 'rmqctl-user-'

/** The age at which a temporary user counts as left over, even if its process may be running on another machine. */
const maxUserAgeMs = 24 * 3_600_000

// Up to 2.0.0, a run set an entry for the caller instead, whose pattern starts with `(?#rmqctl-temporary-ID_EXPIRY_PROCESS)`.
// Version 1.0 wrote only the ID.
const entryPattern = /^\(\?#rmqctl-temporary-[0-9a-z]+(?:_(\d+)_(\w*))?\)/

/** @param now the broker's time, since the clocks of two runs may differ */
export const toTemporaryName = (caller: string, random: string, now: number): string =>
  `${temporaryUserPrefix}${now.toString(36)}-${random}-${getProcessKey()}-${caller}`

/** Whether a name is that of a temporary user, whose run may be alive or not. */
export const isTemporaryUser = (name: string): boolean => userPattern.test(name)

/** The run that a temporary item belongs to. */
interface Owner {
  expiresAt: number
  processKey: string
}

function findOwner({name, user = name, configure, read}: Record<string, unknown>): Owner | undefined {
  const [, createdAt, processKey = ''] = userPattern.exec(String(user)) ?? []
  if (createdAt) return {expiresAt: Number.parseInt(createdAt, 36) + maxUserAgeMs, processKey}
  const marker = entryPattern.exec(String(configure)) ?? entryPattern.exec(String(read))
  return marker ? {expiresAt: Number(marker[1] ?? 0) * 1000, processKey: marker[2] ?? ''} : undefined
}

/** Whether a user or its permissions were meant to last for one command. It accepts any item of a definitions file. */
export const isTemporary = (item: object): boolean => findOwner({...item}) !== undefined

/** Whether an item is temporary and its run has ended: its process is gone from this machine, or it has expired. */
export function isLeftover(item: object, now: number): boolean {
  const owner = findOwner({...item})
  return owner !== undefined && (owner.expiresAt < now || hasEnded(owner.processKey))
}

/** Removes all temporary users or permissions from a list. */
export const omitTemporary = <T extends object>(items: readonly T[]): T[] => items.filter((item) => !isTemporary(item))

/** Removes those of running commands from a list. Those that a killed one has left stay visible. */
export const omitInUse = <T extends object>(client: HttpClient, items: readonly T[]): T[] =>
  items.filter((item) => !isTemporary(item) || isLeftover(item, client.brokerTime))

/** Like `find`, for an entry that a person has set. */
export async function findLasting(client: HttpClient, vhost: string, username: string): Promise<Grant | undefined> {
  const entry = await find(client, vhost, username)
  return entry && !isTemporary(entry) ? entry : undefined
}
