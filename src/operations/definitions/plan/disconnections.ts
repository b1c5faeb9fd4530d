import {listTracked, listTrackedForUser} from '../../../client/api/connections/tracked.ts'
import * as permissions from '../../../client/api/permissions/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import * as versions from '../../../client/api/versions.ts'
import {statisticsDelayMs} from '../../../client/data_sources.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy} from '../../../lib/collections.ts'
import {ignoreError, ignoreStatus, StatisticsDisabled} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import {supports} from '../../../model/capabilities.ts'
import {countOf} from '../../../model/queue_counts.ts'
import {type Risk, toRisk} from '../../../model/risks/risk.ts'
import {listReceiversByQueue} from '../../state/clients.ts'
import {findHolders, isTemporarySubscription} from '../../state/subscriptions.ts'
import {exchange, permission, topicPermission, user as userKind} from '../kinds/index.ts'
import {type Change, vhostNameOf, withEffects} from './plan.ts'

/** A user who has connections to a virtual host, which the broker closes because of a change. */
interface Disconnection {
  change: Change
  user: string
  vhost: string
}

/**
 * Whether a change closes connections on some version. The first permissions of a user close none, nor does the deletion
 * of topic permissions. The replacement of an exchange sets its topic permissions again.
 */
export function mayDisconnect({kind, action}: Change): boolean {
  if (kind === userKind) return action === 'delete'
  if (kind === exchange) return action === 'replace'
  return (kind === permission && action !== 'create') || (kind === topicPermission && action !== 'delete')
}

/** Finds the connected users whom the broker disconnects because of `changes`, and the queues that end with them. */
export async function analyseDisconnections(
  client: HttpClient,
  changes: readonly Change[],
): Promise<{changes: readonly Change[]; risks: Risk[]}> {
  const candidates = changes.filter((change) => mayDisconnect(change) && change.blocker === undefined)
  if (candidates.length === 0) return {changes, risks: []}
  const disconnections = await listDisconnections(client, candidates)
  const risks = await mapConcurrently(
    groupBy(disconnections, ({vhost}) => vhost),
    ([vhost, group]) => findQueueRisks(client, vhost, new Set(group.map(({user}) => user))),
  )
  const byChange = groupBy(disconnections, ({change}) => change)
  const withUsers = (change: Change) => {
    const users = byChange.get(change)?.map(({user}) => user)
    return users ? withEffects(change, {disconnectedUsers: [...new Set(users)]}) : change
  }
  return {changes: changes.map(withUsers), risks: risks.flat()}
}

async function listDisconnections(client: HttpClient, changes: readonly Change[]): Promise<Disconnection[]> {
  const closesOnGrants = (await versions.list(client)).some((version) => supports(version, 'closingOnPermissionChange'))
  const listUsers = async (change: Change): Promise<string[]> => {
    const {kind, item} = change
    if (kind === userKind) return [String(item.name)]
    if (!closesOnGrants) return []
    if (kind !== exchange) return [String(item.user)]
    // The preflight check refuses a user who may not list them.
    const grants = await permissions.listTopicsInVhost(client, vhostNameOf(change)).catch(ignoreStatus(401, 403))
    return (grants ?? []).filter((grant) => grant.exchange === item.name).map(({user}) => user)
  }
  const affected = await mapConcurrently(changes, async (change) =>
    (await listUsers(change)).map((user) => ({change, user})),
  )
  const users = new Set(affected.flat().map(({user}) => user))
  const connections = (await versions.nodeSupports(client, 'closingByUser'))
    ? (await mapConcurrently(users, (user) => listTrackedForUser(client, user))).flat()
    : (users.size > 0 && (await listTracked(client))) || []
  const byUser = groupBy(connections, ({user}) => user)
  return affected
    .flat()
    .flatMap(({change, user}) =>
      (byUser.get(user) ?? [])
        .filter(({vhost}) => change.kind === userKind || vhost === change.item.vhost)
        .map(({vhost}) => ({change, user, vhost})),
    )
}

/** Finds the temporary queues of a virtual host that may lose messages if `users` are disconnected. */
export async function findQueueRisks(client: HttpClient, vhost: string, users: ReadonlySet<string>): Promise<Risk[]> {
  const listed = await queues.list(client, vhost, ['name', 'type', 'exclusive', 'auto_delete', 'messages'])
  const subscriptions = listed.filter(isTemporarySubscription)
  if (subscriptions.length === 0) return []
  const fetchHolders = async () => {
    const receivers = await listReceiversByQueue(client, vhost)
    return findHolders(client, vhost, subscriptions, (name) => receivers.get(name)?.map(({user}) => user) ?? [])
  }
  const until = (holders: Map<string, unknown>) => !holders.values().some((each) => each === 'unknown')
  const holders = await client
    .waitFor('the statistics of new connections', () =>
      poll(fetchHolders, {until, intervalMs: 1000, timeoutMs: statisticsDelayMs}),
    )
    .catch(ignoreError(StatisticsDisabled))
  return subscriptions.flatMap((queue) => {
    const holding = holders?.get(queue.name) ?? 'unknown'
    if (holding !== 'unknown' && !holding.some((user) => users.has(user))) return []
    return toRisk(
      {kind: 'queue', vhost, name: queue.name},
      {cause: 'disconnection', when: 'now', backlog: countOf(queue)},
    )
  })
}
