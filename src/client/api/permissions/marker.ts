import {getProcessKey, hasEnded} from '../../../lib/processes.js'
import type {HttpClient} from '../../http/client.js'
import {find, type Grant, type Permissions} from './grant.js'

// A comment in a pattern marks an entry as rmqctl's: `(?#rmqctl-temporary-ID_EXPIRY_PROCESS)`. The ID is new whenever a
// run sets an entry, so the same ID at two times proves that the entry has existed in between. Version 1.0 wrote only the ID.
const marker = /^\(\?#rmqctl-temporary-([0-9a-z]+)(?:_(\d+)_(\w*))?\)/

/** How long an entry counts as in use after its run has last renewed it. */
export const leaseMs = 60_000

/** `none` lets a user connect to a virtual host and see its shovels, but use no queue or exchange. */
export type Rights = 'none' | 'all'

const parse = ({configure, read}: Partial<Record<keyof Permissions, unknown>>) =>
  marker.exec(String(configure)) ?? marker.exec(String(read))

/** Returns the ID of a temporary entry, or `undefined` for one that a person has set. */
export const findTemporaryId = (entry: Permissions): string | undefined => parse(entry)?.[1]

/** Whether rmqctl has set an entry for the duration of one command. It accepts any item of a definitions file. */
export const isTemporary = (entry: object): boolean => parse(entry) !== null

/** Removes all temporary entries from a list. */
export const omitTemporary = <T extends object>(entries: readonly T[]): T[] =>
  entries.filter((entry) => !isTemporary(entry))

/** Like `find`, for an entry that a person has set. */
export async function findLasting(client: HttpClient, vhost: string, username: string): Promise<Grant | undefined> {
  const entry = await find(client, vhost, username)
  return entry && !isTemporary(entry) ? entry : undefined
}

/** @param now the broker's time, since the clocks of two runs may differ */
export function defineTemporary(id: string, rights: Rights, now: number): Permissions {
  const comment = `(?#rmqctl-temporary-${id}_${Math.ceil((now + leaseMs) / 1000)}_${getProcessKey()})`
  const pattern = rights === 'all' ? '.*' : '^$'
  return {configure: comment + pattern, write: pattern, read: pattern}
}

/** Whether an entry is temporary and its run has ended: its process is gone from this machine, or its lease has expired. */
export function isLeftover(entry: object, now: number): boolean {
  const [isMarked, , expiry = 0, processKey = ''] = parse(entry) ?? []
  return isMarked !== undefined && (Number(expiry) * 1000 < now || hasEnded(processKey))
}
