import {listAllProtocols} from '../../client/api/connections/index.js'
import * as limits from '../../client/api/limits.js'
import type {HttpClient} from '../../client/http/client.js'
import {filterByVhost, type LimitUsage, listIfVisible, type Snapshot} from './snapshot.js'

/**
 * Adds the limits of virtual hosts and users to a snapshot: `GET /api/vhost-limits` and `GET /api/user-limits`.
 *
 * @param vhost the virtual host of the snapshot. Only the users that are connected to it are included, but their
 *   connections to all virtual hosts count: `GET /api/connections`.
 * @see https://www.rabbitmq.com/docs/vhosts#limits
 * @see https://www.rabbitmq.com/docs/user-limits
 */
export async function addLimits(client: HttpClient, snapshot: Snapshot, vhost?: string): Promise<Snapshot> {
  const hidden = [...snapshot.hidden]
  const [ofVhosts, ofAllUsers] = await Promise.all([
    listIfVisible('virtual host limits', limits.listForVhosts(client), hidden),
    listIfVisible('user limits', limits.listForUsers(client), hidden),
  ])
  const ofUsers = ofAllUsers.filter(
    ({user}) => vhost === undefined || snapshot.connections.some((connection) => connection.user === user),
  )
  const connections =
    vhost !== undefined && ofUsers.length > 0
      ? await listAllProtocols(client, ['name', 'user', 'vhost', 'channels'])
      : snapshot.connections
  const vhostUsages = filterByVhost(ofVhosts, vhost).flatMap(({vhost: name, limits: values}) => {
    const count = (items: readonly {vhost: string}[]) => items.filter((item) => item.vhost === name).length
    return toUsages({kind: 'vhost', name}, values, {connection: count(connections), queue: count(snapshot.queues)})
  })
  const userUsages = ofUsers.flatMap(({user: name, limits: values}) => {
    const own = connections.filter(({user}) => user === name)
    const knownChannelCount = own.flatMap(({channels}) => channels ?? []).reduce((sum, count) => sum + count, 0)
    return toUsages({kind: 'user', name}, values, {connection: own.length, channel: knownChannelCount})
  })
  return {...snapshot, limits: [...vhostUsages, ...userUsages], hidden: hidden.sort()}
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
