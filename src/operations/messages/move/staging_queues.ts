import * as policies from '../../../client/api/policies/index.js'
import * as queues from '../../../client/api/queues/index.js'
import {assertAvailable} from '../../../client/api/queues/unavailable.js'
import {ignoreNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {Guard} from '../../../client/http/guards.js'
import {runCheck, untilWritten} from '../../../client/http/revalidation.js'
import {clock} from '../../../lib/clock.js'
import {ToolError} from '../../../lib/errors.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {poll} from '../../../lib/poll.js'
import {shellJoin} from '../../../lib/shell_quote.js'
import {pluralize} from '../../../lib/text.js'
import {findRefusal} from '../../../model/risks/exemptions.js'
import {countReady, fetchDepth, quorumRefreshMs, type ResourceRef} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {measureArrivalRisks} from '../../state/risks.js'
import {StagedMessagesError, TemporaryRoute, withRouteCleanup} from './route.js'
import {moveChunk} from './shovel.js'

/** A queue in which messages wait between their source and their destination. It has their only copy. */
export interface StagingQueue extends ResourceRef {
  type: string
}

/** The staging queues of one move. */
export interface Staging {
  source: ResourceRef
  /** The name of the move. */
  name: string
  /** Each process has its own, because replacing a running shovel duplicates the messages in flight. */
  shovelName: string
  queues: StagingQueue[]
}

/** Returns the name of the policy for the staging queues of a move. Their own names start with it. */
export const toStagingPrefix = (moveName: string): string => `${moveName}-staging`

/** How long a classic queue may take to process the last acknowledgements of a shovel that has ended. */
const settleTimeoutMs = 5000

/** Returns the current number of messages in a staging queue. No shovel may be running. */
export async function countStaged(client: HttpClient, queue: StagingQueue): Promise<number> {
  if (queue.type === 'quorum') return countReady(client, queue)
  const depth = await poll(() => fetchDepth(client, queue), {
    until: ({messages_unacknowledged: count}) => count === 0,
    intervalMs: 50,
    timeoutMs: settleTimeoutMs,
  })
  return depth.messages
}

/** The messages of a staging queue, on their way to a queue in the same virtual host. */
export interface Transfer {
  from: StagingQueue
  to: string
  count: number
}

/**
 * Checks that the destination keeps the messages. The time limits of the source applied to them before the move too.
 *
 * @throws ToolError (3) if it would lose some
 */
export async function assertKept(client: HttpClient, {source}: Staging, {from, to, count}: Transfer): Promise<void> {
  const state = await loadVhost(client, from.vhost, {queues: [to]})
  if (!state.findQueue(to)) throw queues.notFoundError(from.vhost, to)
  const risks = await measureArrivalRisks(client, state, [to], {source: from, messages: count})
  const reason = findRefusal('requeue', to === source.name ? risks.filter(({when}) => when === 'now') : risks)
  if (reason !== undefined) throw new ToolError(`${reason}.`, 'partial')
}

/**
 * Moves the messages of a staging queue to the lasting exchange of their destination.
 *
 * @param guard applies to the start of the first shovel
 * @returns that exchange, and the number of messages that remain because the destination has rejected them
 * @throws ToolError as `moveChunk` does, (69) if the destination is unavailable
 */
export async function transferStaged(
  client: HttpClient,
  {shovelName}: Staging,
  {from, to, count}: Transfer,
  {guard, signal}: {guard: Guard; signal?: AbortSignal},
): Promise<{exchange: string; remaining: number; wasDisrupted: boolean}> {
  await assertAvailable(client, from.vhost, [to])
  const route = await TemporaryRoute.toQueue(client, from, {vhost: from.vhost, name: to}, from.name)
  const guardedClient = client.withGuard(untilWritten(guard))
  return withRouteCleanup(route, async () => {
    const result = {exchange: route.exchange, remaining: count, wasDisrupted: false}
    while (result.remaining > 0) {
      const initialDepth = await fetchDepth(client, from)
      const chunk = {source: from, route, size: 'queue-length', shovelName, initialDepth, signal} as const
      const {wasDisrupted} = await moveChunk(guardedClient, chunk)
      result.wasDisrupted ||= wasDisrupted
      await route.assertOpen()
      await assertAvailable(client, from.vhost, [to])
      const remaining = await countStaged(client, from)
      if (remaining >= result.remaining) break
      // A classic queue on another node than the shovel can miss its last acknowledgements.
      if (result.remaining < count && from.type === 'classic')
        client.warn(`some messages were sent to '${to}' a second time, so it may have duplicates.`)
      result.remaining = remaining
    }
    return result
  })
}

/**
 * Returns the staged messages of a move that has failed or was killed to the back of its source, and deletes the staging
 * queues. Nothing may route to them any more, and no shovel may be running.
 *
 * @throws ToolError if a queue is unavailable, or (3) if the source has no room for them
 */
export async function rollBackStaging(client: HttpClient, staging: Staging): Promise<void> {
  let total = 0
  for (const from of staging.queues) {
    const transfer = {from, to: staging.source.name, count: await countStaged(client, from)}
    if (transfer.count === 0) continue
    const guard = await runCheck(client, () => assertKept(client, staging, transfer))
    await transferStaged(client, staging, transfer, {guard})
    total += transfer.count
  }
  // Only the lagging count of a quorum queue includes the messages that a failed shovel has yet to requeue.
  const quorumQueues = staging.queues.filter(({type}) => type === 'quorum')
  if (quorumQueues.length > 0)
    await client.waitFor('the counts of the staging queues', () => clock.sleep(quorumRefreshMs))
  await mapConcurrently(quorumQueues, async (queue) => assertEmpty(queue, (await fetchDepth(client, queue)).messages))
  await deleteStaging(client, staging)
  if (total > 0)
    client.warn(`returned ${pluralize(total, 'undelivered message')} to the back of '${staging.source.name}'.`)
}

function assertEmpty({name}: StagingQueue, count: number): void {
  if (count > 0) throw new ToolError(`'${name}' is not empty.`, 'partial')
}

/**
 * Deletes the staging queues of a move. Their policy goes first: its absence tells a later move that they were empty.
 *
 * @throws ToolError (3) if one has messages; nothing is deleted then
 */
export async function deleteStaging(client: HttpClient, staging: Staging): Promise<void> {
  const {vhost} = staging.source
  await mapConcurrently(staging.queues, async (queue) => assertEmpty(queue, await countStaged(client, queue)))
  await ignoreNotFound(policies.clear(client, 'policies', vhost, toStagingPrefix(staging.name)))
  await mapConcurrently(staging.queues, ({name}) => ignoreNotFound(queues.remove(client, vhost, name, [])))
}

/** Omits the staging queues that do not exist. */
export async function selectExisting(client: HttpClient, staging: Staging): Promise<Staging> {
  const found = await mapConcurrently(staging.queues, async (queue) =>
    (await queues.exists(client, queue.vhost, queue.name)) ? [queue] : [],
  )
  return {...staging, queues: found.flat()}
}

/** Creates the error (3) for staging queues that could not be emptied or deleted. */
export function createStagingError({source, name}: Staging, cause: ToolError): StagedMessagesError {
  const command = shellJoin(['doctor', '-p', source.vhost])
  return new StagedMessagesError(
    `messages of '${source.name}' may remain in the queues '${toStagingPrefix(name)}-*': ${cause.message} The next move or requeue out of '${source.name}' tries to return them. You can also list these queues with ${command}, and empty them with move_messages.`,
    'partial',
    {cause},
  )
}
