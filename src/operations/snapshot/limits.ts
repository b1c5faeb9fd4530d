import {listAllProtocols} from '../../client/api/connections/index.ts'
import * as limits from '../../client/api/limits.ts'
import {findOrList} from '../../client/api/lookup.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {countBy, groupBy} from '../../lib/collections.ts'
import {type LimitUsage, listIfVisible, type Snapshot} from './snapshot.ts'

/**
 * Returns a function that adds the limits of virtual hosts and users, with their usage, to each snapshot of a cluster:
 * `GET /api/vhost-limits[/{vhost}]` and `GET /api/user-limits[/{user}]`. For one virtual host, only its connected users
 * are included, but all their connections count: `GET /api/connections`.
 *
 * @see https://www.rabbitmq.com/docs/vhosts#limits
 * @see https://www.rabbitmq.com/docs/user-limits
 */
export function createLimitLoader(client: HttpClient) {
  let userUsages: Promise<LimitUsage[]> | undefined
  return async (snapshot: Snapshot, vhost: string | undefined): Promise<Snapshot> => {
    const hidden = [...snapshot.hidden]
    // The limits of users are the same for all snapshots.
    userUsages ??= fetchUserUsages(client, snapshot, vhost)
    const usages = await Promise.all([
      listIfVisible('virtual host limits', fetchVhostUsages(client, snapshot, vhost), hidden),
      listIfVisible('user limits', userUsages, hidden),
    ])
    return {...snapshot, limits: usages.flat(), hidden: hidden.sort()}
  }
}

async function fetchVhostUsages(client: HttpClient, snapshot: Snapshot, vhost: string | undefined) {
  const listed = await limits.listForVhosts(client, vhost === undefined ? undefined : [vhost])
  const connectionCounts = countBy(snapshot.connections, (each) => each.vhost)
  const queueCounts = countBy(snapshot.queues, (each) => each.vhost)
  return listed.flatMap(({vhost: name, limits: values}) =>
    toUsages({kind: 'vhost', name}, values, {
      connection: connectionCounts.get(name) ?? 0,
      queue: queueCounts.get(name) ?? 0,
    }),
  )
}

async function fetchUserUsages(client: HttpClient, snapshot: Snapshot, vhost: string | undefined) {
  const isWholeCluster = vhost === undefined || snapshot.isSplit
  const listed = await (isWholeCluster ? limits.listForUsers(client) : listLimitsOfConnectedUsers(client, snapshot))
  if (listed.length === 0) return []
  const connections =
    vhost === undefined ? snapshot.connections : await listAllProtocols(client, ['name', 'user', 'channels'])
  const connectionsByUser = groupBy(connections, ({user}) => user)
  return listed.flatMap(({user: name, limits: values}) => {
    const own = connectionsByUser.get(name) ?? []
    const knownChannelCount = own.flatMap(({channels}) => channels ?? []).reduce((sum, count) => sum + count, 0)
    return toUsages({kind: 'user', name}, values, {connection: own.length, channel: knownChannelCount})
  })
}

async function listLimitsOfConnectedUsers(client: HttpClient, {connections}: Snapshot) {
  const users = new Set(connections.map(({user}) => user))
  const find = async (user: string) => ({user, limits: await limits.getForUser(client, user)})
  const listed = await findOrList([...users], find, () => limits.listForUsers(client))
  return listed.filter((each) => users.has(each.user) && Object.keys(each.limits).length > 0)
}

/** Pairs the limits of a virtual host or a user with their usage. A negative limit means unlimited. */
const toUsages = (
  owner: LimitUsage['owner'],
  values: limits.Limits,
  counts: Partial<Record<LimitUsage['resource'], number>>,
): LimitUsage[] =>
  (['connection', 'channel', 'queue'] as const).flatMap((resource) => {
    const [limit, used] = [Number(values[`max-${resource}s`] ?? -1), counts[resource]]
    return limit < 0 || used === undefined ? [] : [{owner, resource, limit, used}]
  })
