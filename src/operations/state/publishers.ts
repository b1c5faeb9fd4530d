import {unescape as decodeSegment} from 'node:querystring'
import {isAmqp10Client, listAllProtocols} from '../../client/api/connections/index.js'
import {listTargetAddresses} from '../../client/api/connections/sessions.js'
import {fetchIdleMs, sampleIntervalMs} from '../../client/api/exchanges/idle_time.js'
import * as permissions from '../../client/api/permissions/index.js'
import * as session from '../../client/api/session/index.js'
import {nodeSupports} from '../../client/api/versions.js'
import {collectionDelayMs} from '../../client/data_sources.js'
import type {HttpClient} from '../../client/http/client.js'
import {clock} from '../../lib/clock.js'
import {mapConcurrently} from '../../lib/parallel.js'
import {isDefined, poll} from '../../lib/poll.js'
import {compileBytePatterns} from '../../model/byte_pattern.js'
import {listPublishers} from './clients.js'
import type {ResourceRef} from './counts.js'

/** The users who may be publishing to an exchange. */
export interface Publishers {
  /** Whether the exchange has counted a publish in the last ten minutes, or the broker counts none. */
  isActive: boolean
  /**
   * The users other than the caller who may write to an active exchange, because a client that connects for each
   * message is in no list. Only an administrator can list them.
   */
  permitted: string[] | 'unknown'
  /** Other users with a connected publisher: the caller, those of OAuth 2 or LDAP, and those of AMQP 1.0 clients. */
  connected: string[]
}

/** Explains `permitted: 'unknown'` for the default exchange, as a clause with advice. */
export const unknownPublishers =
  'the default exchange may have had publishers in the last ten minutes, whom only an administrator can block: use an administrator'

/** Explains that `hasPublishesAfter` holds for the default exchange, as a clause with advice. */
export const remainingPublishers =
  "the default exchange still has publishers that cannot be blocked: stop those that use rmqctl's own user, OAuth 2, LDAP, a shovel or federation"

/** Finds who may be publishing to an exchange. The API reports neither the user nor the target queue of a publish. */
export async function findPublishers(client: HttpClient, exchange: ResourceRef): Promise<Publishers> {
  const {vhost, name} = exchange
  const [idleMs, amqp10Users] = await Promise.all([
    fetchIdleMs(client, exchange),
    listAmqp10Publishers(client, exchange),
  ])
  if (idleMs === Number.POSITIVE_INFINITY) return {isActive: false, permitted: [], connected: amqp10Users}
  const caller = await session.whoami(client)
  const grants = session.isAdministrator(caller)
    ? (await permissions.listInVhost(client, vhost)).filter(({user}) => user !== caller.name)
    : undefined
  // An empty pattern permits nothing.
  const mayWrite = compileBytePatterns((grants ?? []).map(({write}) => write || '^$'))(name || 'amq.default')
  const permitted = grants?.filter((_, index) => mayWrite(index) !== false).map(({user}) => user) ?? 'unknown'
  const grantees = new Set(grants?.map(({user}) => user))
  const channelUsers = (await listPublishers(client, vhost, idleMs !== 'unknown')).map(({user}) => user)
  return {isActive: true, permitted, connected: [...channelUsers.filter((user) => !grantees.has(user)), ...amqp10Users]}
}

/**
 * Lists the users whose AMQP 1.0 clients may publish to an exchange, which does not count their messages from 4.0 on.
 * That version does not show their links, so every client is listed.
 */
export async function listAmqp10Publishers(client: HttpClient, {vhost, name}: ResourceRef): Promise<string[]> {
  if (!(await nodeSupports(client, 'nativeAmqp10'))) return []
  const connections = (await listAllProtocols(client, ['name', 'user', 'protocol'], vhost)).filter(isAmqp10Client)
  if (!(await nodeSupports(client, 'amqp10Sessions'))) return connections.map(({user}) => user)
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
 */
export async function hasPublishesAfter(client: HttpClient, exchange: ResourceRef, since: number): Promise<boolean> {
  const check = async () => {
    const idleMs = await fetchIdleMs(client, exchange)
    if (idleMs === 'unknown') return false
    // The newest sample is up to an interval old.
    if (clock.now() - sampleIntervalMs - idleMs > since + countingDelayMs) return true
    return idleMs > countingDelayMs ? false : undefined
  }
  const subject = 'the statistics to show whether publishers have stopped'
  return (await client.waitFor(subject, () => poll(check, {until: isDefined, intervalMs: 500}))) === true
}
