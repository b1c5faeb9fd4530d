import {clock} from '../../lib/clock.js'
import {ignoreError, ToolError} from '../../lib/errors.js'
import {mapConcurrently} from '../../lib/parallel.js'
import {poll} from '../../lib/poll.js'
import {collectionDelayMs} from '../data_sources.js'
import type {HttpClient} from '../http/client.js'
import {listAllProtocols} from './connections/index.js'
import {listTracked, listTrackedForUser, type TrackedConnection} from './connections/tracked.js'
import * as consumers from './consumers.js'

/**
 * Before a list, waits for the consumers of workers that have just started: the users whose connections in a virtual
 * host are all missing from the statistics. On a busy broker some connection is always new, so others are not awaited.
 * The wait takes at most half of the remaining timeout, and a failed request only ends it.
 *
 * @param vhost `undefined` for all virtual hosts
 */
export async function awaitNewWorkers(client: HttpClient, vhost: string | undefined): Promise<void> {
  if (await client.awaitStatistics()) return
  const wait = async () => {
    const deadline = clock.now() + Math.min(collectionDelayMs, client.remainingMs / 2)
    const tracked = await listTracked(client, vhost)
    if (!tracked?.length) return
    const knownUsers = new Set((await listAllProtocols(client, ['name', 'vhost', 'user'], vhost)).map(toUserKey))
    let pending = tracked.filter((connection) => !knownUsers.has(toUserKey(connection)))
    const dropSettled = async () => {
      pending = await selectPending(client, vhost, pending)
      return pending
    }
    const intervalMs = (pauseCount: number) => Math.min(50 * 2 ** pauseCount, 500, deadline - clock.now())
    const timeoutMs = deadline - clock.now()
    await poll(dropSettled, {initial: pending, until: ({length}) => length === 0, intervalMs, timeoutMs})
  }
  await client.waitFor('the consumers of new connections', wait).catch(ignoreError(ToolError))
}

const toUserKey = ({vhost, user}: {vhost: string; user?: string | undefined}): string => JSON.stringify([vhost, user])

/**
 * Selects the connections that are still open, and whose user has no listed consumer. That a connection has reached the
 * statistics proves nothing, because the broker collects consumers on another timer.
 */
async function selectPending(client: HttpClient, vhost: string | undefined, connections: TrackedConnection[]) {
  const [listed, open] = await Promise.all([
    consumers.listAll(client, vhost),
    mapConcurrently([...new Set(connections.map(({user}) => user))], (user) => listTrackedForUser(client, user)),
  ])
  const consumingUsers = new Set(
    listed.map(({queue, channel_details: {user}}) => toUserKey({vhost: queue.vhost, user})),
  )
  const openNames = new Set(open.flat().map(({name}) => name))
  return connections.filter((each) => openNames.has(each.name) && !consumingUsers.has(toUserKey(each)))
}
