import * as permissions from '../../../client/api/permissions/index.js'
import {isTiedToClient} from '../../../client/api/queues/request.js'
import * as session from '../../../client/api/session/index.js'
import {hasRates} from '../../../client/api/statistics.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import {ignoreStatus} from '../../../lib/errors.js'
import {withDefaultType} from '../../../model/behaviour/clients.js'
import {predictBehaviour} from '../../../model/behaviour/compare.js'
import {countOf} from '../../../model/queue_counts.js'
import type {QueueRecord, VhostState} from '../../../model/vhost_state.js'
import {listBlockedUsers} from '../../replace/block_clients.js'
import {describePublishers} from '../../replace/exchange.js'
import {listJournals} from '../../replace/journal.js'
import {type ClientFacts, fetchClientFacts} from '../../state/activity.js'
import {listDefaultExchangePublishers, listPublishers} from '../../state/clients.js'
import {exchange} from '../kinds/index.js'
import {quote} from '../load/naming.js'
import {toResourceRef} from './live_state.js'
import {type Change, changesDefaultType, type Effects, replacesQueue} from './plan.js'
import {listDirectRoutes} from './replacement_risks.js'

interface QueueUsers {
  /** The users whose clients may use the replaced queue, also by dead-lettering through the default exchange. */
  users: string[]
  /** The users whose clients consume from the queue or may poll it. */
  receivers: string[]
  /** The queue of an MQTT or STOMP subscription that ends if `users` are disconnected. */
  subscription?: string | undefined
}

export const noQueueUsers: QueueUsers = {users: [], receivers: []}

/**
 * The clients of a replaced queue must stay disconnected, because they may lose unacknowledged deliveries, and messages
 * that they publish or dead-letter through the default exchange.
 */
export async function fetchClientEffects(
  client: HttpClient,
  before: VhostState,
  after: VhostState,
  changes: readonly Change[],
  loaded: ClientFacts | undefined,
) {
  const [{activities, declarations: current}, directPublishers, absentUsers] = await Promise.all([
    loaded ?? fetchClientFacts(client, before),
    listDefaultExchangePublishers(client, before.facts.vhost),
    listUsersBlockedByOtherRuns(client, before.facts.vhost),
  ])
  const otherUsers = [...directPublishers, ...absentUsers].map(({user}) => user)
  const plannedType = changes.find(changesDefaultType)?.item.default_queue_type?.toString()
  const declarations = withDefaultType(current, plannedType ?? current.defaultType.before)
  const routesByTarget = groupBy(listDirectRoutes(before), ({retention}) => retention.deadLetterKey)
  // The workers that an interrupted run has blocked are not listed.
  const listSourcesWithWorkers = ({item}: Change) =>
    (routesByTarget.get(String(item.name)) ?? [])
      .map(({name}) => ({name, users: [], consumerCount: 0, ...activities.get(name)}))
      .filter(({consumerCount}) => consumerCount + absentUsers.length > 0)
  // A new message with its own TTL would expire in a source while its workers are blocked.
  const boundNames = new Set(before.topology.bindings.map(({destination}) => destination))
  const hasBoundSource = (change: Change) => listSourcesWithWorkers(change).some(({name}) => boundNames.has(name))
  const publishers = changes.filter(replacesQueue).some(hasBoundSource)
    ? await listPublishers(client, before.facts.vhost, await hasRates(client))
    : []
  const subscriptions = before.queues.filter(isTemporarySubscription).map(({name}) => name)
  return (change: Change): Effects & {queueUsers: QueueUsers} => {
    const name = String(change.item.name)
    const activity = activities.get(name)
    const sources = listSourcesWithWorkers(change)
    const sourceUsers = [
      ...sources.flatMap(({users}) => users),
      ...(hasBoundSource(change) ? publishers.map(({user}) => user) : []),
    ]
    const users = [...new Set([...(activity?.users ?? []), ...sourceUsers, ...otherUsers])]
    const subscription = subscriptions.find((each) => activities.get(each)?.users.some((user) => users.includes(user)))
    return {
      queueUsers: {users, receivers: activity?.users ?? [], subscription},
      blockedSources: new Map(sources.map((source) => [source.name, source.consumerCount])),
      ...(activity && predictBehaviour(before.queueState(name), after.queueState(name), activity, declarations)),
    }
  }
}

/** Nearly every AMQP application has a temporary queue, as for replies, so one of those counts only with messages. */
const isTemporarySubscription = (queue: QueueRecord) =>
  isTiedToClient(queue) && (/^(mqtt|stomp)-subscription-/.test(queue.name) || countOf(queue) !== 0)

/** The clients of these users appear in no list now, but reconnect as soon as they are unblocked. */
async function listUsersBlockedByOtherRuns(client: HttpClient, vhost: string): Promise<{user: string}[]> {
  const journaled = (await listJournals(client)).flatMap(({journal}) => journal.blockedUsers)
  const blocked = (await listBlockedUsers(client, journaled).catch(ignoreStatus(401, 403))) ?? journaled
  const grants = blocked.length > 0 ? await permissions.listInVhost(client, vhost).catch(ignoreStatus(401, 403)) : []
  return blocked.filter(({user}) => grants?.some((grant) => grant.user === user) ?? true)
}

/** Returns a clause that says which clients may lose messages during a replacement, or `undefined`. */
export async function describeClientLosses(
  client: HttpClient,
  {kind, item}: Change,
  {users, receivers, subscription}: QueueUsers,
) {
  if (kind === exchange) return describePublishers(client, toResourceRef(item))
  const caller = await session.whoami(client)
  if (receivers.includes(caller.name))
    return `has clients of ${caller.name} that cannot be blocked and may lose messages, because you log in as ${caller.name} too: use another user`
  if (users.includes(caller.name))
    return `may lose what clients of ${caller.name} send through the default exchange, and they cannot be blocked, because you log in as ${caller.name} too: close their connections, or use another user`
  if (subscription !== undefined)
    return `has clients whose user also holds the temporary subscription ${quote(subscription)}, which loses its messages when that user is disconnected: stop the queue's clients first, or use another user for them`
  return session.canMonitor(caller)
    ? undefined
    : `may have clients that lose messages, because ${caller.name} cannot list their connections: use a user with the monitoring tag`
}

/** Returns the users whom a replacement must block, or no effect if the queue has no clients. */
export function toBlockingEffects({users, receivers}: QueueUsers, callerName: string): Effects {
  const blockedUsers = users.filter((user) => user !== callerName)
  // The caller is never blocked, but its consumers are cancelled with their queue.
  return blockedUsers.length > 0 || receivers.length > 0 ? {blockedUsers} : {}
}
