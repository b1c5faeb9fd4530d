import {type Connection, listAllProtocols} from '../../client/api/connections/index.js'
import * as limits from '../../client/api/limits.js'
import {findOrList} from '../../client/api/lookup.js'
import type {HttpClient} from '../../client/http/client.js'
import {countBy, groupBy} from '../../lib/collections.js'
import {type LimitUsage, listIfVisible, type Snapshot} from './snapshot.js'

/**
 * Returns a function that adds the limits of virtual hosts and users to the snapshots of one `mapSnapshots`:
 * `GET /api/vhost-limits[/{vhost}]` and `GET /api/user-limits[/{user}]`.
 *
 * With a `vhost`, only the users that are connected to it are included, but their connections to all virtual hosts
 * count: `GET /api/connections`.
 *
 * @see https://www.rabbitmq.com/docs/vhosts#limits
 * @see https://www.rabbitmq.com/docs/user-limits
 */
export function createLimitLoader(client: HttpClient) {
  let allUserLimits: Promise<limits.UserLimits[]> | undefined
  let allConnections: Promise<Connection[]> | undefined
  const listAllUserLimits = () => (allUserLimits ??= limits.listForUsers(client))
  const listAllConnections = () => (allConnections ??= listAllProtocols(client, ['name', 'user', 'channels']))
  const findUserLimits = async (user: string) => ({user, limits: await limits.getForUser(client, user)})

  async function listUserLimits({connections, isSplit}: Snapshot, vhost: string | undefined) {
    if (vhost === undefined) return listAllUserLimits()
    const users = new Set(connections.map(({user}) => user))
    const listed = await (isSplit ? listAllUserLimits() : findOrList([...users], findUserLimits, listAllUserLimits))
    return listed.filter((each) => users.has(each.user) && Object.keys(each.limits).length > 0)
  }

  return async (snapshot: Snapshot, vhost: string | undefined): Promise<Snapshot> => {
    const hidden = [...snapshot.hidden]
    const [ofVhosts, ofUsers] = await Promise.all([
      listIfVisible(
        'virtual host limits',
        limits.listForVhosts(client, vhost === undefined ? undefined : [vhost]),
        hidden,
      ),
      listIfVisible('user limits', listUserLimits(snapshot, vhost), hidden),
    ])
    const connectionCounts = countBy(snapshot.connections, (each) => each.vhost)
    const queueCounts = countBy(snapshot.queues, (each) => each.vhost)
    const vhostUsages = ofVhosts.flatMap(({vhost: name, limits: values}) =>
      toUsages({kind: 'vhost', name}, values, {
        connection: connectionCounts.get(name) ?? 0,
        queue: queueCounts.get(name) ?? 0,
      }),
    )
    const connections = vhost !== undefined && ofUsers.length > 0 ? await listAllConnections() : snapshot.connections
    const connectionsByUser = groupBy(connections, ({user}) => user)
    const userUsages = ofUsers.flatMap(({user: name, limits: values}) => {
      const own = connectionsByUser.get(name) ?? []
      const knownChannelCount = own.flatMap(({channels}) => channels ?? []).reduce((sum, count) => sum + count, 0)
      return toUsages({kind: 'user', name}, values, {connection: own.length, channel: knownChannelCount})
    })
    return {...snapshot, limits: [...vhostUsages, ...userUsages], hidden: hidden.sort()}
  }
}

/** A negative value means unlimited. */
const toUsages = (
  owner: LimitUsage['owner'],
  values: limits.Limits,
  counts: Partial<Record<LimitUsage['resource'], number>>,
): LimitUsage[] =>
  (['connection', 'channel', 'queue'] as const).flatMap((resource) => {
    const [limit, used] = [Number(values[`max-${resource}s`] ?? -1), counts[resource]]
    return limit < 0 || used === undefined ? [] : [{owner, resource, limit, used}]
  })
