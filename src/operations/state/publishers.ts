import {unescape as decodeSegment} from 'node:querystring'
import {isAmqp10Client, listRemaining} from '../../client/api/connections/index.ts'
import {listTargetAddresses} from '../../client/api/connections/sessions.ts'
import {hasNativeStomp, listStompUsers} from '../../client/api/connections/stomp.ts'
import {fetchIdleTimes, sampleIntervalMs} from '../../client/api/exchanges/idle_time.ts'
import * as permissions from '../../client/api/permissions/index.ts'
import {omitTemporary} from '../../client/api/permissions/marker.ts'
import * as session from '../../client/api/session/index.ts'
import * as versions from '../../client/api/versions.ts'
import {collectionDelayMs} from '../../client/data_sources.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {awaitInOrder, mapConcurrently, prefetch} from '../../lib/parallel.ts'
import {isDefined, poll} from '../../lib/poll.ts'
import {compileBytePatterns} from '../../model/byte_pattern.ts'
import {isFutureSeries, seriesOf, supports} from '../../model/capabilities.ts'
import {listPublishers} from './clients.ts'
import type {ResourceRef} from './counts.ts'

/** The users who may be publishing to an exchange. */
export interface Publishers {
  /** Whether the exchange has counted a publish in the last ten minutes, or may have missed one. */
  isActive: boolean
  /** Why the counter of the exchange may miss publishers, as a clause such as `rates_mode is none`. */
  blindSpot?: string | undefined
  /**
   * The users other than the caller who may write to an active exchange, because a client that connects for each
   * message is in no list. Only an administrator can list them.
   */
  permitted: string[] | 'unknown'
  /** Whether a channel without counted publishes is known not to publish. */
  isCounted: boolean
  /** Other users with a connected publisher: the caller, those of OAuth 2 or LDAP, and those of AMQP 1.0 and STOMP clients. */
  connected: string[]
}

/** Explains `permitted: 'unknown'` for the default exchange, as a clause with advice. */
export const describeUnknownPublishers = (blindSpot: string | undefined): string =>
  `the default exchange may have had publishers ${blindSpot ? `(${blindSpot})` : 'in the last ten minutes'}, whom only an administrator can block: use an administrator`

/** Explains that `hasPublishesAfter` holds for the default exchange, as a clause with advice. */
export const remainingPublishers =
  "the default exchange still has publishers that cannot be blocked: stop those that use rmqctl's own user, OAuth 2, LDAP, a shovel or federation"

/** Explains, as a clause with advice, why blocking users would not stop STOMP clients; `undefined` if it would. */
export async function describeUnblockableStomp(client: HttpClient): Promise<string | undefined> {
  const version = (await versions.list(client)).find((each) => supports(each, 'unblockableStomp'))
  if (version === undefined || !(await hasNativeStomp(client))) return undefined
  return `RabbitMQ ${version} can neither count nor block STOMP clients: upgrade it, or disable the STOMP plugin meanwhile`
}

/** What the counter of an exchange tells about its publishers. */
interface Counter {
  /** Whether it has risen in the last ten minutes. */
  hasRisen: boolean
  /** Whether the counters of exchanges and channels can be trusted, at least for AMQP 0-9-1. */
  isTrusted: boolean
  blindSpot: Publishers['blindSpot']
}

/**
 * A new series may stop counting some publishers, as 4.0 and 4.4 did, so its counters are not trusted.
 *
 * @param isResumed whether an interrupted replacement is finished, which must not need more options than it began with
 */
export async function readCounter(client: HttpClient, exchange: ResourceRef, isResumed = false): Promise<Counter> {
  const [times, nodeVersions] = await Promise.all([fetchIdleTimes(client, exchange), versions.list(client)])
  if (times === 'unknown') return {hasRisen: false, isTrusted: false, blindSpot: 'rates_mode is none'}
  const hasRisen = Number.isFinite(times.idleMs)
  const future = isResumed ? undefined : nodeVersions.find(isFutureSeries)
  if (future) return {hasRisen, isTrusted: false, blindSpot: `RabbitMQ ${seriesOf(future)} is newer than rmqctl knows`}
  const blindSpot = (await hasNativeStomp(client)) ? 'the broker does not count STOMP publishes' : undefined
  return {hasRisen, isTrusted: true, blindSpot}
}

/**
 * Finds who may be publishing to an exchange. The API reports neither the user nor the target queue of a publish.
 *
 * @param isResumed see `readCounter`
 */
export async function findPublishers(
  client: HttpClient,
  exchange: ResourceRef,
  isResumed = false,
): Promise<Publishers> {
  const {vhost, name} = exchange
  const amqp10Users = prefetch(listAmqp10Publishers(client, exchange))
  const {hasRisen, isTrusted, blindSpot} = await readCounter(client, exchange, isResumed)
  if (!hasRisen && !blindSpot) return {isActive: false, isCounted: true, permitted: [], connected: await amqp10Users}
  const caller = await session.whoami(client)
  const [allGrants, channels] = await awaitInOrder([
    session.isAdministrator(caller) ? permissions.listInVhost(client, vhost) : undefined,
    hasRisen || !isTrusted ? listPublishers(client, vhost, isTrusted) : [],
  ])
  const grants = allGrants && omitTemporary(allGrants).filter(({user}) => user !== caller.name)
  // An empty pattern permits nothing.
  const mayWrite = compileBytePatterns((grants ?? []).map(({write}) => write || '^$'))(name || 'amq.default')
  const permitted = grants?.filter((_, index) => mayWrite(index) !== false).map(({user}) => user) ?? 'unknown'
  const grantees = new Set(grants?.map(({user}) => user))
  const channelUsers = channels.map(({user}) => user).filter((user) => !grantees.has(user))
  const stompUsers = (await hasNativeStomp(client)) ? await listStompUsers(client, vhost) : []
  const connected = [...channelUsers, ...(await amqp10Users), ...stompUsers]
  return {isActive: true, isCounted: isTrusted, blindSpot, permitted, connected}
}

/**
 * Lists the users whose AMQP 1.0 clients may publish to an exchange, which does not count their messages from 4.0 on.
 * That version does not show their links, so every client is listed.
 */
export async function listAmqp10Publishers(client: HttpClient, {vhost, name}: ResourceRef): Promise<string[]> {
  if (!(await versions.nodeSupports(client, 'nativeAmqp10'))) return []
  const connections = (await listRemaining(client, ['name', 'user', 'protocol'], vhost)).filter(isAmqp10Client)
  if (!(await versions.nodeSupports(client, 'amqp10Sessions'))) return connections.map(({user}) => user)
  const users = await mapConcurrently(connections, async (connection) => {
    const addresses = await listTargetAddresses(client, connection.name)
    return addresses.some((address) => mayLeadTo(address, name)) ? [connection.user] : []
  })
  return users.flat()
}

/** @see https://www.rabbitmq.com/docs/amqp#addresses */
function mayLeadTo(address: string | null, exchange: string): boolean {
  if (!address) return true
  if (address === '/management' || address.startsWith('/topic/')) return false
  // Every other form of address names a queue.
  const [, segment = ''] = /^\/exchanges?\/([^/]*)/.exec(address) ?? []
  return [segment, decodeSegment(segment)].includes(exchange)
}

/** How long a publish can take to appear in the samples of its exchange. */
export const countingDelayMs = collectionDelayMs + sampleIntervalMs

/**
 * Whether an exchange is still published to after the `clock.now()` time `since`. If its counter has just risen, this
 * waits until the counter either rests, or rises too late for an earlier publish. False if the broker counts none.
 *
 * @param mayPause whether nothing has stopped the publishers, so that only twice their longest pause counts as rest.
 *   The result is then also true if that is more than 15 seconds away.
 */
export async function hasPublishesAfter(
  client: HttpClient,
  exchange: ResourceRef,
  since: number,
  mayPause = false,
): Promise<boolean> {
  const check = async () => {
    const times = await fetchIdleTimes(client, exchange)
    if (times === 'unknown') return false
    // The newest sample is up to an interval old.
    if (clock.now() - sampleIntervalMs - times.idleMs > since + countingDelayMs) return true
    const remainingMs = Math.max(countingDelayMs, mayPause ? 2 * times.longestGapMs : 0) - times.idleMs
    if (remainingMs > 2 * countingDelayMs) return true
    return remainingMs < 0 ? false : undefined
  }
  const subject = 'the statistics to show whether publishers have stopped'
  return (await client.waitFor(subject, () => poll(check, {until: isDefined, intervalMs: 500}))) === true
}
