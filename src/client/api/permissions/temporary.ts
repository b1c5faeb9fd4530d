import {ignoreStatus, onStatus, ToolError} from '../../../lib/errors.js'
import {poll} from '../../../lib/poll.js'
import {escapePattern} from '../../../lib/text.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'
import {writeIf} from '../../http/revalidation.js'
import {find, type Grant, type Permissions} from './grant.js'

/** A comment in the pattern marks an entry as rmqctl's, and its random number tells parallel runs apart. */
const marker = /^\(\?#rmqctl-temporary-\w+\)/

/** How long an entry of another run may stay the same before it counts as left behind. */
const leftoverAfterMs = 2000

/** How long to wait while other runs take turns. */
const turnTimeoutMs = 60_000

/** Whether rmqctl has set permissions for the duration of one command. */
export const isTemporary = ({configure, read}: Permissions): boolean => marker.test(configure + read)

const isSameEntry = (one: Permissions | undefined, other: Permissions) =>
  one?.configure === other.configure && one.write === other.write && one.read === other.read

/** Defines permissions that give one right on one queue, and that `isTemporary` recognises. */
export function defineTemporary(access: 'configure' | 'read', queue: string): Permissions {
  const pattern = `(?#rmqctl-temporary-${Math.random().toString(36).slice(2)})^${escapePattern(queue)}$`
  return {configure: '', write: '', read: '', [access]: pattern}
}

/**
 * Stores temporary permissions, unless the user has an entry that a person has set: `GET` and
 * `PUT /api/permissions/{vhost}/{user}`. A user has one entry per virtual host, so parallel runs take turns. An entry that was
 * left behind is removed. If it was in use after all, its run is refused at worst, and tries again.
 *
 * @throws ToolError (75) if other runs keep the entry busy for a minute
 */
export async function addTemporary(client: HttpClient, grant: Grant, signal: AbortSignal): Promise<void> {
  const findEntry = () => find(client, grant.vhost, grant.user)
  const intervalMs = () => 20 + Math.random() * 200
  const tryToAdd = async () => {
    const entry = await findEntry()
    if (!entry) return create(client, grant)
    if (!isTemporary(entry) || isSameEntry(entry, grant)) return true
    const isChanged = (current: Grant | undefined) => !isSameEntry(current, entry)
    const latest = await poll(findEntry, {
      initial: entry,
      until: isChanged,
      intervalMs,
      timeoutMs: leftoverAfterMs,
      signal,
    })
    if (!isChanged(latest)) await removeTemporary(client, entry)
    return false
  }
  if ((await poll(tryToAdd, {until: Boolean, intervalMs, timeoutMs: turnTimeoutMs, signal})) || signal.aborted) return
  throw new ToolError(
    `other runs keep changing the permissions of user '${grant.user}' in vhost '${grant.vhost}'.`,
    'temporary',
  )
}

/** Returns false if the user has an entry by now. With `If-None-Match`, the broker then responds with 412. */
const create = (client: HttpClient, {vhost, user, ...patterns}: Grant): Promise<boolean> =>
  client.put(path`/permissions/${vhost}/${user}`, patterns, {headers: {'if-none-match': '*'}}).then(
    () => true,
    // After a 400, the virtual host or the user does not exist, and the command reports what follows from that.
    onStatus([400, 412], ({status}) => status === 400),
  )

/** Removes temporary permissions, unless they have been replaced: `GET` and `DELETE /api/permissions/{vhost}/{user}`. */
export async function removeTemporary(client: HttpClient, grant: Grant): Promise<void> {
  const {vhost, user} = grant
  await writeIf(
    client,
    async () => isSameEntry(await find(client, vhost, user), grant),
    (guarded) => guarded.delete(path`/permissions/${vhost}/${user}`),
  ).catch(ignoreStatus(404))
}
