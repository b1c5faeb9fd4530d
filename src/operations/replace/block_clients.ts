import * as connections from '../../client/api/connections/index.ts'
import {listTrackedForUser} from '../../client/api/connections/tracked.ts'
import * as limits from '../../client/api/limits.ts'
import {findOrList} from '../../client/api/lookup.ts'
import {ConnectionNotFound, ignoreNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError} from '../../lib/errors.ts'
import type {Json} from '../../lib/json.ts'
import {consumeConcurrently} from '../../lib/parallel.ts'
import type {Journal} from './journal.ts'

type Users = Journal['blockedUsers']

const connectionLimitName = 'max-connections'

/** Saves the users' connection limits in the journal, sets them to 0, and disconnects the users. */
export async function blockClients(
  client: HttpClient,
  journal: Journal,
  saveJournal: () => Promise<void>,
): Promise<void> {
  if (journal.blockedUsers.length === 0) return
  const getLimit = await fetchConnectionLimits(client, journal.blockedUsers)
  journal.blockedUsers = journal.blockedUsers.map(({user, limit}) => ({
    user,
    limit: limit !== undefined && isBlockingLimit(getLimit(user)) ? limit : getLimit(user),
  }))
  await saveJournal()
  for (const {user} of journal.blockedUsers) await limits.setForUser(client, user, {[connectionLimitName]: 0})
  await disconnectClients(client, journal)
}

/** Closes the blocked users' connections to the journal's virtual host. Others may own exclusive queues, and stay. */
export async function disconnectClients(client: HttpClient, {vhost, blockedUsers}: Journal): Promise<void> {
  if (blockedUsers.length === 0) return
  const reason = await connections.toCloseReason(client, 'rmqctl is replacing queues: reconnect in a few seconds')
  const close = (name: string) => connections.close(client, name, reason).catch(ignoreError(ConnectionNotFound))
  for (const {user} of blockedUsers) {
    const tracked = await listTrackedForUser(client, user)
    const names = tracked.filter((connection) => connection.vhost === vhost).map(({name}) => name)
    // A blocked user gets no further connections, so one request can close them all.
    if (names.length === tracked.length) await connections.closeForUser(client, user, reason)
    else await consumeConcurrently(names, close)
  }
}

/** Selects the blocked users whose connection limit is still 0: `GET /api/user-limits`. */
export async function listBlockedUsers(client: HttpClient, users: Users): Promise<Users> {
  const getLimit = await fetchConnectionLimits(client, users)
  return users.filter(({user, limit}) => limit !== undefined && isBlockingLimit(getLimit(user)))
}

/**
 * Restores the recorded connection limits that are still 0, and returns their users. The journal keeps the names,
 * because a resuming command must block these users again, even if the statistics do not show their clients yet.
 */
export async function unblockClients(client: HttpClient, journal: Journal): Promise<string[]> {
  const blockedUsers = await listBlockedUsers(client, journal.blockedUsers)
  for (const {user, limit: previousLimit = null} of blockedUsers)
    await ignoreNotFound(
      previousLimit === null
        ? limits.clearForUser(client, user, connectionLimitName)
        : limits.setForUser(client, user, {[connectionLimitName]: previousLimit}),
    )
  journal.blockedUsers = journal.blockedUsers.map(({user}) => ({user}))
  return blockedUsers.map(({user}) => user)
}

const isBlockingLimit = (value: Json): boolean => value !== null && Number(value) === 0

async function fetchConnectionLimits(client: HttpClient, users: Users): Promise<(user: string) => Json> {
  const find = async ({user}: Users[number]) => ({user, limits: await limits.getForUser(client, user)})
  const allLimits = await findOrList(users, find, () => limits.listForUsers(client))
  const limitsByUser = new Map(allLimits.map((entry) => [entry.user, entry.limits[connectionLimitName]]))
  return (user) => limitsByUser.get(user) ?? null
}
