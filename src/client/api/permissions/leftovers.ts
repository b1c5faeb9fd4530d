import {ignoreStatus} from '../../../lib/errors.ts'
import {awaitAll, mapConcurrently} from '../../../lib/parallel.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {writeIf} from '../../http/revalidation.ts'
import * as users from '../users/index.ts'
import {find, type Grant} from './grant.ts'
import {isLeftover, isTemporaryUser, temporaryUserPrefix} from './marker.ts'

/** Lists the temporary users of runs that have ended: `GET /api/users`. */
export const listLeftoverUsers = async (client: HttpClient): Promise<string[]> =>
  (await users.listNamesByPrefix(client, temporaryUserPrefix)).filter((name) => isLeftover({name}, client.brokerTime))

/** Whether an entry is one that a killed run of version 2.0.0 or earlier has left on a person's account. */
export const isLeftoverEntry = (client: HttpClient, entry: Grant | undefined): boolean =>
  entry !== undefined && !isTemporaryUser(entry.user) && isLeftover(entry, client.brokerTime)

/** Deletes the temporary users and entries of runs that have ended: `GET /api/users` and `GET /api/permissions`. */
export async function removeLeftovers(client: HttpClient): Promise<void> {
  const removeUser = (name: string) => client.delete(path`/users/${name}`).catch(ignoreStatus(404))
  const removeEntry = ({vhost, user}: Grant) =>
    writeIf(
      client,
      async () => isLeftoverEntry(client, await find(client, vhost, user)),
      (guarded) => guarded.delete(path`/permissions/${vhost}/${user}`).catch(ignoreStatus(404)),
    )
  const listEntries = async () =>
    (await client.list<Grant>('/permissions')).filter((entry) => isLeftoverEntry(client, entry))
  await awaitAll([
    listLeftoverUsers(client).then((names) => mapConcurrently(names, removeUser)),
    listEntries().then((entries) => mapConcurrently(entries, removeEntry)),
  ])
}
