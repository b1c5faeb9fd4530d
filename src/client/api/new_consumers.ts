import {parseUri} from '../../lib/amqp_uri.ts'
import {clock} from '../../lib/clock.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {isObject} from '../../lib/json.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {poll} from '../../lib/poll.ts'
import {collectionDelayMs} from '../data_sources.ts'
import type {HttpClient} from '../http/client.ts'
import {listAllProtocols} from './connections/index.ts'
import {listTracked, listTrackedForUser} from './connections/tracked.ts'
import * as consumers from './consumers.ts'
import * as parameters from './parameters.ts'
import * as queues from './queues/index.ts'
import * as session from './session/index.ts'
import {hasStatistics} from './statistics.ts'

/**
 * The sign of an unlisted consumer for which a caller waits:
 *
 * - `client`: any client of the virtual host, for a decision that relies on the absence of consumers. `dueAt` is the
 *   `clock.now()` time at which the statistics have all that existed when the command began. For all virtual hosts, it
 *   always waits.
 * - `delivery`: unacknowledged messages, where only a consumer that takes messages from the queue `name` matters.
 * - `worker`: a user that has just connected, for a list. It waits for half of the timeout at most, and never fails.
 */
type Sign =
  | {kind: 'client'; vhost: string | undefined; dueAt: number}
  | {kind: 'delivery'; vhost: string; name: string}
  | {kind: 'worker'; vhost: string | undefined}

/**
 * Waits while there is a sign that the statistics, which lag by `collectionDelayMs`, have the wrong consumers.
 *
 * @returns whether there may be a consumer, so that what the caller has read before is outdated. For `delivery`, whether
 *   the queue has one.
 * @throws ToolError (75) for `client`, if the timeout would expire first
 */
export async function awaitConsumers(client: HttpClient, sign: Sign): Promise<boolean> {
  const subject = 'the statistics of consumers'
  if (sign.kind === 'client') {
    if (sign.vhost !== undefined && (await hasNoClients(client, sign.vhost).catch(ignoreError(ToolError)))) return false
    if (sign.dueAt > clock.now()) await client.pause(subject, Math.ceil(sign.dueAt - clock.now()))
    return true
  }
  const waitWhile = (hasSign: () => Promise<boolean>, timeoutMs: number) => {
    const deadline = clock.now() + timeoutMs
    const intervalMs = (pauseCount: number) => Math.min(50 * 2 ** pauseCount, 500, deadline - clock.now())
    return client.waitFor(subject, () => poll(hasSign, {until: (remains) => !remains, intervalMs, timeoutMs}))
  }
  if (sign.kind === 'worker') {
    if (await client.awaitStatistics()) return true
    const hasNewWorkers = await watchNewWorkers(client, sign.vhost).catch(ignoreError(ToolError))
    const timeoutMs = Math.min(collectionDelayMs, client.remainingMs / 2)
    return Boolean(hasNewWorkers && (await waitWhile(hasNewWorkers, timeoutMs).catch(ignoreError(ToolError))))
  }
  const isHeld = async () =>
    Number((await queues.find(client, sign.vhost, sign.name, ['messages_unacknowledged']))?.messages_unacknowledged) > 0
  // A consumer that has stopped stays listed for as long. Without statistics, deliveries are the only evidence.
  const isConsumed = (await hasStatistics(client))
    ? async () => (await consumers.listOfQueue(client, sign)).length > 0
    : isHeld
  return (await waitWhile(async () => (await isHeld()) || isConsumed(), collectionDelayMs)) && isConsumed()
}

/** Only an administrator sees the shovels and federation upstreams of all virtual hosts, which may consume from any. */
async function hasNoClients(client: HttpClient, vhost: string): Promise<boolean> {
  if (!session.isAdministrator(await session.whoami(client))) return false
  // The statistics also have static shovels, and the connections of a user who has since lost its permissions.
  const connections = await Promise.all([listTracked(client, vhost), listAllProtocols(client, ['name'], vhost)])
  if (!connections.every((listed) => listed?.length === 0)) return false
  // The lists by user lack the connections of links, and a shovel with the protocol `local` has none (4.2.5).
  const links = await mapConcurrently(['shovel', 'federation-upstream'], (component) =>
    parameters.list(client, undefined, component),
  )
  const sourceUris = links.flat().flatMap(({value}) => (isObject(value) ? (value['src-uri'] ?? value.uri) : ''))
  return sourceUris.every((uri) => (parseUri(String(uri))?.vhost ?? vhost) !== vhost)
}

/**
 * Finds the users whose connections in a virtual host are all missing from the statistics. On a busy broker some
 * connection is always new, so others do not count.
 *
 * @returns a test of whether one of those connections is still open while its user has no listed consumer; `undefined`
 *   if there is no such user. That a connection reaches the statistics proves nothing: consumers have another timer.
 */
async function watchNewWorkers(client: HttpClient, vhost: string | undefined) {
  const tracked = await listTracked(client, vhost)
  if (!tracked?.length) return undefined
  const knownUsers = new Set((await listAllProtocols(client, ['name', 'vhost', 'user'], vhost)).map(toUserKey))
  let pending = tracked.filter((connection) => !knownUsers.has(toUserKey(connection)))
  if (pending.length === 0) return undefined
  return async (): Promise<boolean> => {
    const listed = await consumers.listAll(client, vhost)
    const consuming = new Set(listed.map(({queue, channel_details: {user}}) => toUserKey({vhost: queue.vhost, user})))
    const users = [...new Set(pending.map(({user}) => user))]
    const open = await mapConcurrently(users, (user) => listTrackedForUser(client, user))
    const openNames = new Set(open.flat().map(({name}) => name))
    pending = pending.filter((each) => openNames.has(each.name) && !consuming.has(toUserKey(each)))
    return pending.length > 0
  }
}

const toUserKey = ({vhost, user}: {vhost: string; user?: string | undefined}): string => JSON.stringify([vhost, user])
