import * as policies from '../../../client/api/policies/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {assertAvailable} from '../../../client/api/queues/unavailable.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import type {Guard} from '../../../client/http/guards.ts'
import {runCheck, untilWritten} from '../../../client/http/revalidation.ts'
import {clock} from '../../../lib/clock.ts'
import {ToolError} from '../../../lib/errors.ts'
import {awaitInOrder, mapConcurrently, prefetch} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import {pluralize} from '../../../lib/text.ts'
import {findRefusal} from '../../../model/risks/exemptions.ts'
import {countReady, fetchDepth, fetchQuorumRefreshMs, type QueueDepth, type ResourceRef} from '../../state/counts.ts'
import {countDelayedArrivals} from '../../state/delayed_messages.ts'
import {loadVhost} from '../../state/load.ts'
import {fetchMinCapacity, measureArrivalRisks} from '../../state/risks.ts'
import {StagedMessagesError, withRouteCleanup} from './errors.ts'
import {findNodeFailureLoss} from './node_failures.ts'
import type {PacedChunk} from './pacer.ts'
import {type BindingDestination, type ShovelOutcome, TemporaryRoute} from './route.ts'
import {type ChunkOptions, moveChunk} from './shovel.ts'

export interface StagingQueue extends ResourceRef {
  type: string
}

/** The staging queues of one move. */
export interface Staging {
  source: ResourceRef
  /** The prefix of the move's temporary objects: `rmqctl-move-TIME-RANDOM-HASH`. */
  name: string
  /**
   * The name of the shovels that empty the staging queues. Each process uses its own, because replacing a running
   * shovel duplicates the messages in flight.
   */
  shovelName: string
  queues: StagingQueue[]
}

/** Returns the name prefix of a move's staging queues, which is also the name of their policy. */
export const toStagingPrefix = (moveName: string): string => `${moveName}-staging`

/** How long a classic queue may take to process the last acknowledgements of a shovel that has ended. */
const settleTimeoutMs = 5000

/** Returns the current number of messages in a staging queue. Call it only while no shovel fills or empties the queue. */
export async function countStaged(client: HttpClient, queue: StagingQueue): Promise<number> {
  if (queue.type === 'quorum') return countReady(client, queue)
  const depth = await poll(() => fetchDepth(client, queue), {
    until: ({messages_unacknowledged: count}) => count === 0,
    intervalMs: 50,
    timeoutMs: settleTimeoutMs,
  })
  return depth.messages
}

/** The queue to which the messages of a staging queue go, or an exchange of the move that sorts them further. */
export interface TransferTarget extends ResourceRef, BindingDestination {
  /** The routing key with which to publish all messages to the destination, instead of their own keys. */
  routingKey?: string | undefined
  /**
   * Determines the tolerated risks; by default `move`. A `return` to the source tolerates its TTL and expiry, to which
   * the messages were subject before the move.
   */
  operation?: 'move' | 'requeue' | 'return'
}

/** Returns the `TransferTarget` for a queue. */
export const toQueueTarget = (
  {vhost, name}: ResourceRef,
  operation: TransferTarget['operation'] = 'move',
): TransferTarget => ({vhost, name, type: 'queue', operation})

/** Opens the route on which a shovel empties the staging queue `from`, once `checks` have passed. The caller must close it. */
async function openTransferRoute(client: HttpClient, {from, to}: Transfer, checks: Promise<unknown>) {
  if (to.type === 'queue') return TemporaryRoute.toQueue(client, from, to, from.name, checks)
  await checks
  return new TemporaryRoute(client, from, to.vhost, to.name)
}

export interface Transfer {
  from: StagingQueue
  to: TransferTarget
  count: number
}

/** Thrown before a staging queue is emptied, if its destination would lose messages. */
export class WouldLoseMessages extends ToolError {}

/**
 * Checks that the destination would keep the messages, apart from the risks that `to.operation` tolerates.
 *
 * @throws WouldLoseMessages (3), or ToolError (65) if the queue does not exist
 */
export async function assertKept(client: HttpClient, {from, to, count}: Transfer): Promise<void> {
  const {vhost, name, routingKey, operation = 'move'} = to
  const state = await loadVhost(client, vhost, {queues: routingKey ? [name, routingKey] : [name]})
  if (!state.findQueue(name)) throw queues.notFoundError(vhost, name)
  const risks = await measureArrivalRisks(client, state, [name], {source: from, messages: count, routingKey})
  const immediateRisks = risks.filter(({when}) => when === 'now')
  const reason =
    operation === 'return'
      ? findRefusal('requeue', immediateRisks)
      : (findRefusal(operation, risks) ?? (await findNodeFailureLoss(client, from, to)))
  if (reason !== undefined) throw new WouldLoseMessages(`${reason}.`, 'partial')
}

/**
 * Returns how many messages the next shovel may take. A rejected message stays staged, which is harmless unless
 * `reject-publish-dlx` also dead-letters it, or a paced transfer would spend the time of all its chunks on a full queue.
 */
async function fetchSafeCapacity(client: HttpClient, to: TransferTarget, isPaced: boolean): Promise<number> {
  const state = to.type === 'queue' ? await loadVhost(client, to.vhost, {queues: [to.name]}) : undefined
  if (!state?.findQueue(to.name)) return Number.POSITIVE_INFINITY
  const fetchRoom = (since?: number) => fetchMinCapacity(client, state, [to.name], {since})
  if (state.possibleRetentions(to.name).some((each) => each.deadLettersRejections)) return fetchRoom()
  // The last count of a quorum queue will do, unless it ends the transfer.
  return isPaced ? (await fetchRoom(Number.NEGATIVE_INFINITY)) || fetchRoom() : Number.POSITIVE_INFINITY
}

export interface TransferOptions {
  /** Repeats the caller's check for message loss if the request that starts the first shovel is delayed. */
  guard?: Guard
  signal?: AbortSignal
  /** A check that is under way. Nothing is written unless it passes. */
  precondition?: Promise<void>
  /** See `Pacer.next`. */
  pace?: ((maxSize: number) => Promise<PacedChunk>) | undefined
}

export interface TransferResult extends Pick<ShovelOutcome, 'wasDisrupted' | 'isStarved'> {
  /** How many messages remain because the destination is full or has rejected them, or a paced transfer was interrupted. */
  remaining: number
}

/**
 * Moves the messages of the staging queue `from` to the queue or exchange `to`.
 *
 * @throws ToolError as `moveChunk` does, (69) if the destination is unavailable
 */
export async function transferStaged(
  client: HttpClient,
  {shovelName}: Staging,
  transfer: Transfer,
  {guard, signal, pace, precondition}: TransferOptions,
): Promise<TransferResult> {
  const {from, to} = transfer
  const receivers = to.type === 'queue' ? [to.name] : []
  const assertReceiving = () => assertAvailable(client, to.vhost, receivers)
  const checks = awaitInOrder([precondition, assertReceiving()])
  const measure = () => awaitInOrder([fetchSafeCapacity(client, to, pace !== undefined), fetchDepth(client, from)])
  const measurements = [prefetch(checks.then(measure))]
  const route = await openTransferRoute(client, transfer, checks)
  const guardedClient = guard ? client.withGuard(untilWritten(guard)) : client
  const steps: ChunkSteps = {
    pace,
    measure: () => measurements.pop() ?? measure(),
    runShovel: (sizing) =>
      moveChunk(guardedClient, {...sizing, source: from, route, shovelName, signal, routingKey: to.routingKey}),
    assertDelivered: () => awaitInOrder([route.assertOpen(), assertReceiving()]),
  }
  return withRouteCleanup(route, () => transferInChunks(client, transfer, steps))
}

interface ChunkSteps extends Pick<TransferOptions, 'pace'> {
  /** Returns the result of `fetchSafeCapacity`, and the counts of the staging queue. */
  measure: () => Promise<[number, QueueDepth]>
  runShovel: (sizing: Pick<ChunkOptions, 'size' | 'prefetchCount' | 'initialDepth'>) => Promise<ShovelOutcome>
  /** Checks that the route and its queue have outlasted the shovel. */
  assertDelivered: () => Promise<unknown>
}

async function transferInChunks(
  client: HttpClient,
  {from, to, count}: Transfer,
  {pace, measure, runShovel, assertDelivered}: ChunkSteps,
): Promise<TransferResult> {
  const result = {remaining: count, wasDisrupted: false, isStarved: false}
  let isRepeating = false
  while (result.remaining > 0) {
    const [capacity, initialDepth] = await measure()
    const room = Math.min(capacity, result.remaining)
    const {size, minPrefetchCount: prefetchCount} = (await pace?.(room)) ?? {size: room}
    if (size === 0) return {...result, remaining: await countStaged(client, from)}
    const previous = result.remaining
    // Even the last paced chunk has a size, since it would otherwise take all the messages that were rejected before.
    const outcome = await runShovel({
      size: pace || size < previous ? size : 'queue-length',
      prefetchCount,
      initialDepth,
    })
    result.wasDisrupted ||= outcome.wasDisrupted
    result.isStarved ||= outcome.isStarved
    // Staged messages can expire.
    const unsent = outcome.isStarved ? 0 : previous - size
    const [, remaining] = await awaitInOrder([
      assertDelivered(),
      countRemaining(client, from, unsent, pace !== undefined),
    ])
    result.remaining = remaining
    if (result.remaining >= previous) break
    // A classic queue on another node than the shovel can miss its last acknowledgements.
    if (isRepeating && from.type === 'classic')
      client.warn(`some messages were sent to '${to.name}' a second time, so it may have duplicates.`)
    isRepeating = result.remaining > unsent
  }
  return result
}

/** Counting a quorum queue would put its first message behind the others that a paced shovel has requeued. */
const countRemaining = async (
  client: HttpClient,
  from: StagingQueue,
  unsent: number,
  isPaced: boolean,
): Promise<number> =>
  isPaced && from.type === 'quorum' && unsent > 0 ? unsent : Math.max(unsent, await countStaged(client, from))

/**
 * Returns the messages in the staging queues of a failed or killed move to the back of its source queue, and deletes the
 * staging queues. Call it only after the move's exchanges have been deleted and its shovels have ended.
 *
 * @throws ToolError if a queue is unavailable, or (3) if the source has no room for the messages
 */
export async function rollBackStaging(client: HttpClient, staging: Staging): Promise<void> {
  let total = 0
  for (const from of staging.queues) {
    const transfer = {from, to: toQueueTarget(staging.source, 'return'), count: await countStaged(client, from)}
    if (transfer.count === 0) continue
    const guard = await runCheck(client, () => assertKept(client, transfer))
    const {remaining} = await transferStaged(client, staging, transfer, {guard})
    if (remaining > 0) throw new ToolError(`'${staging.source.name}' is full and rejects the messages.`, 'partial')
    total += transfer.count
  }
  // Only the lagging count of a quorum queue includes the messages that a failed shovel has yet to requeue.
  const quorumQueues = staging.queues.filter(({type}) => type === 'quorum')
  if (quorumQueues.length > 0)
    await client.waitFor('the counts of the staging queues', async () =>
      clock.sleep(await fetchQuorumRefreshMs(client)),
    )
  await mapConcurrently(quorumQueues, async (queue) => assertEmpty(queue, (await fetchDepth(client, queue)).messages))
  await deleteStaging(client, staging)
  if (total > 0)
    client.warn(`returned ${pluralize(total, 'undelivered message')} to the back of '${staging.source.name}'.`)
}

/**
 * Checks that the emptied staging queues withhold no message. One that was ready in the source can still ask for a delay, for
 * example if it was stored before the upgrade to 4.4.
 *
 * @param since when the last shovel has ended, as returned by `clock.now()`
 * @throws ToolError (3)
 */
export async function assertNoneWithheld(client: HttpClient, staging: Staging, since: number): Promise<void> {
  const quorumQueues = staging.queues.filter(({type}) => type === 'quorum')
  await mapConcurrently(quorumQueues, async (queue) =>
    assertEmpty(queue, await countDelayedArrivals(client, queue, since)),
  )
}

function assertEmpty({name}: StagingQueue, count: number): void {
  if (count > 0) throw new ToolError(`'${name}' is not empty.`, 'partial')
}

/**
 * Checks that the staging queues of a move are empty, and deletes their policy and then the queues. The order matters
 * if rmqctl is killed midway: a later move knows that staging queues without a policy have passed the check.
 *
 * @throws ToolError (3) if a staging queue has messages; nothing is deleted then
 */
export async function deleteStaging(client: HttpClient, staging: Staging): Promise<void> {
  const {vhost} = staging.source
  await mapConcurrently(staging.queues, async (queue) => assertEmpty(queue, await countStaged(client, queue)))
  await ignoreNotFound(policies.clear(client, 'policies', vhost, toStagingPrefix(staging.name)))
  await mapConcurrently(staging.queues, ({name}) => ignoreNotFound(queues.remove(client, vhost, name, [])))
}

/** Returns a copy of `staging` with only the queues that exist on the broker. */
export async function selectExisting(client: HttpClient, staging: Staging): Promise<Staging> {
  const found = await mapConcurrently(staging.queues, async (queue) =>
    (await queues.exists(client, queue.vhost, queue.name)) ? [queue] : [],
  )
  return {...staging, queues: found.flat()}
}

/** Creates the error (3) for staging queues that could not be emptied or deleted. */
export function createStagingError(client: HttpClient, {source, name}: Staging, cause: ToolError): StagedMessagesError {
  const command = client.formatCommand(['doctor', '-p', source.vhost])
  return new StagedMessagesError(
    `messages of '${source.name}' may remain in the queues '${toStagingPrefix(name)}-*': ${cause.message} The next move or requeue out of '${source.name}' tries to return them. You can also empty these queues with move_messages. To list them, run: rmqctl ${command}`,
    'partial',
    {cause},
  )
}
