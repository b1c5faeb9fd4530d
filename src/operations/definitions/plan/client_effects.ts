import * as permissions from '../../../client/api/permissions/index.ts'
import * as session from '../../../client/api/session/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {groupBy} from '../../../lib/collections.ts'
import {ignoreStatus} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {withDefaultType} from '../../../model/behaviour/clients.ts'
import {predictBehaviour} from '../../../model/behaviour/compare.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {listBlockedUsers} from '../../replace/block_clients.ts'
import {describePublishers} from '../../replace/exchange.ts'
import {type Journal, listJournals} from '../../replace/journal.ts'
import {listShovels, mustStop} from '../../replace/shovels.ts'
import {type ClientFacts, fetchClientFacts} from '../../state/activity.ts'
import {listPublishers} from '../../state/clients.ts'
import {
  describeUnblockableStomp,
  describeUnknownPublishers,
  findPublishers,
  hasPublishesAfter,
  type Publishers,
  remainingPublishers,
} from '../../state/publishers.ts'
import {findHolders, isTemporarySubscription} from '../../state/subscriptions.ts'
import {exchange} from '../kinds/index.ts'
import {quote} from '../load/naming.ts'
import {toResourceRef} from './live_state.ts'
import {type Change, changesDefaultType, type Effects, replacesQueue} from './plan.ts'
import {listDirectRoutes, toRiskObject} from './replacement_risks.ts'

interface QueueUsers {
  /** The users whose clients may use the replaced queue, also by dead-lettering through the default exchange. */
  users: string[]
  /** The users whose clients consume from the queue or may poll it. */
  receivers: string[]
  /** An MQTT or STOMP subscription, or a temporary queue with messages, that ends if `users` are disconnected. */
  subscription?: string | undefined
  /** Why publishers to the default exchange may remain although `users` are blocked, as a clause. */
  publisherRisk?: string | undefined
}

interface ClientOptions {
  loaded: ClientFacts | undefined
  acceptsAllRisks: boolean
  ignoresUnseenPublishers: boolean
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
  {loaded, acceptsAllRisks, ignoresUnseenPublishers}: ClientOptions,
) {
  const {vhost} = before.facts
  const replacements = changes.filter(replacesQueue)
  const journals = await fetchJournals(client)
  const isResumed = replacements.every((change) => isInJournal(journals, change))
  const [{activities, declarations: current}, directPublishers, absentUsers] = await Promise.all([
    loaded ?? fetchClientFacts(client, before),
    findPublishers(client, {vhost, name: ''}, isResumed),
    listUsersBlockedByOtherRuns(client, vhost, journals),
  ])
  const directUsers = ignoresUnseenPublishers
    ? await listSeenUsers(client, vhost, directPublishers)
    : listUsers(directPublishers)
  const blocksPermittedUsers = directUsers.some((user) => !directPublishers.connected.includes(user))
  const otherUsers = [...directUsers, ...absentUsers.map(({user}) => user)]
  const publisherRisk = acceptsAllRisks
    ? undefined
    : await describeRemainingPublishers(client, vhost, directPublishers, replacements)
  const plannedType = changes.find(changesDefaultType)?.item.default_queue_type?.toString()
  const declarations = withDefaultType(current, plannedType ?? current.defaultType.before)
  const routesByTarget = groupBy(listDirectRoutes(before), ({retention}) => retention.deadLetterKey)
  // The workers that an interrupted run has blocked are not listed.
  const listSourcesWithWorkers = ({item}: Change) =>
    (routesByTarget.get(String(item.name)) ?? [])
      .map(({name}) => ({name, users: [], consumerCount: 0, ...activities.get(name)}))
      .filter(({consumerCount}) => consumerCount + absentUsers.length > 0)
  // A new message with its own TTL would expire in a source while its workers are blocked.
  const bindingsByQueue = groupBy(before.topology.bindings, ({destination}) => destination)
  const listSourceBindings = (change: Change) =>
    listSourcesWithWorkers(change).flatMap(({name}) => bindingsByQueue.get(name) ?? [])
  const sourceExchanges = new Set(replacements.flatMap(listSourceBindings).map(({source}) => source))
  const sourcePublishers = await listIndirectPublishers(client, vhost, sourceExchanges, isResumed)
  const mayBlock = otherUsers.length > 0 || [...activities.values()].some(({users}) => users.length > 0)
  const subscriptions = mayBlock ? before.queues.filter(isTemporarySubscription) : []
  const holders = [...(await findHolders(client, vhost, subscriptions, (name) => activities.get(name)?.users ?? []))]
  return (change: Change): Effects & {queueUsers: QueueUsers} => {
    const name = String(change.item.name)
    const activity = activities.get(name)
    const sources = listSourcesWithWorkers(change)
    const sourceUsers = [
      ...sources.flatMap(({users}) => users),
      ...(listSourceBindings(change).length > 0 ? sourcePublishers : []),
    ]
    const users = [...new Set([...(activity?.users ?? []), ...sourceUsers, ...otherUsers])]
    const [subscription] =
      holders.find(([, each]) => each !== 'unknown' && each.some((user) => users.includes(user))) ?? []
    return {
      queueUsers: {users, receivers: activity?.users ?? [], subscription, publisherRisk},
      ...(blocksPermittedUsers && {blocksPermittedUsers, blindSpot: directPublishers.blindSpot}),
      hasReceivers: (activity?.users.length ?? 0) + absentUsers.length > 0,
      blockedSources: new Map(sources.map((source) => [source.name, source.consumerCount])),
      ...(activity && predictBehaviour(before.queueState(name), after.queueState(name), activity, declarations)),
    }
  }
}

const fetchJournals = async (client: HttpClient): Promise<Journal[]> =>
  (await listJournals(client)).map(({journal}) => journal)

const isInJournal = (journals: readonly Journal[], {kind, item}: Change): boolean =>
  journals.some(
    ({vhost, items}) =>
      vhost === item.vhost && items.some((each) => each.kind === kind.name && each.name === item.name),
  )

const listUsers = ({permitted, connected}: Publishers): string[] =>
  permitted === 'unknown' ? connected : [...permitted, ...connected]

async function listSeenUsers(
  client: HttpClient,
  vhost: string,
  {isActive, isCounted, connected}: Publishers,
): Promise<string[]> {
  const seen = isActive ? await listPublishers(client, vhost, isCounted) : []
  return [...connected, ...seen.map(({user}) => user)]
}

/** If the replacement stops no publisher, planning can already tell whether one remains. Otherwise the replacement does. */
async function describeRemainingPublishers(
  client: HttpClient,
  vhost: string,
  publishers: Publishers,
  replacements: readonly Change[],
): Promise<string | undefined> {
  if (publishers.permitted === 'unknown') return describeUnknownPublishers(publishers.blindSpot)
  const unblockable = await describeUnblockableStomp(client)
  if (unblockable) return unblockable
  if (!publishers.isActive || listUsers(publishers).length > 0) return undefined
  const items = replacements.map(toRiskObject)
  const shovels = (await listShovels(client, items).catch(ignoreStatus(401, 403))) ?? []
  if (shovels.some((shovel) => items.some((item) => mustStop(shovel, item)))) return undefined
  const isPublishedTo = await hasPublishesAfter(client, {vhost, name: ''}, clock.now(), true)
  return isPublishedTo ? `${remainingPublishers}, then wait twice as long as their longest pause` : undefined
}

/** An exchange does not count the messages that another exchange routes to it, so every connected publisher is listed. */
async function listIndirectPublishers(
  client: HttpClient,
  vhost: string,
  exchanges: Set<string>,
  isResumed: boolean,
): Promise<string[]> {
  if (exchanges.size === 0) return []
  const counted = await mapConcurrently(exchanges, (name) => findPublishers(client, {vhost, name}, isResumed))
  const connected = await listPublishers(
    client,
    vhost,
    counted.every(({isCounted}) => isCounted),
  )
  return [...connected.map(({user}) => user), ...counted.flatMap(listUsers)]
}

/** The clients of these users appear in no list now, but reconnect as soon as they are unblocked. */
async function listUsersBlockedByOtherRuns(
  client: HttpClient,
  vhost: string,
  journals: readonly Journal[],
): Promise<{user: string}[]> {
  const journaled = journals.flatMap(({blockedUsers}) => blockedUsers)
  const blocked = (await listBlockedUsers(client, journaled).catch(ignoreStatus(401, 403))) ?? journaled
  const grants = blocked.length > 0 ? await permissions.listInVhost(client, vhost).catch(ignoreStatus(401, 403)) : []
  return blocked.filter(({user}) => grants?.some((grant) => grant.user === user) ?? true)
}

/** Returns a clause that says which clients may lose messages during a replacement, or `undefined`. */
export async function describeClientLosses(
  client: HttpClient,
  change: Change,
  {users, receivers, subscription, publisherRisk}: QueueUsers,
) {
  if (change.kind === exchange)
    return describePublishers(client, toResourceRef(change.item), isInJournal(await fetchJournals(client), change))
  const caller = await session.whoami(client)
  if (receivers.includes(caller.name))
    return `has clients of ${caller.name} that cannot be blocked and may lose messages, because you log in as ${caller.name} too: use another user`
  if (users.includes(caller.name))
    return `may lose what clients of ${caller.name} send through the default exchange, and they cannot be blocked, because you log in as ${caller.name} too: close their connections, or use another user`
  if (subscription !== undefined)
    return `has clients whose user also holds the temporary subscription ${quote(subscription)}, which loses its messages when that user is disconnected: stop the queue's clients first, or use another user for them`
  if (!session.canMonitor(caller))
    return `may have clients that lose messages, because ${caller.name} cannot list their connections: use a user with the monitoring tag`
  return publisherRisk && `may lose messages, because ${publisherRisk}`
}

/** Returns the users whom a replacement must block, or no effect if the queue has no clients. */
export function toBlockingEffects({users, receivers}: QueueUsers, callerName: string): Effects {
  const blockedUsers = users.filter((user) => user !== callerName)
  // The caller is never blocked, but its consumers are cancelled with their queue.
  return blockedUsers.length > 0 || receivers.length > 0 ? {blockedUsers} : {}
}
