import {randomInt} from 'node:crypto'
import * as deletionMarks from '../../../client/api/exchanges/deletion_marks.ts'
import * as exchanges from '../../../client/api/exchanges/index.ts'
import * as parameters from '../../../client/api/parameters.ts'
import * as policies from '../../../client/api/policies/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {DryRunEnd} from '../../../client/http/guards.ts'
import {clock} from '../../../lib/clock.ts'
import {TimedOut, ToolError} from '../../../lib/errors.ts'
import {isObject} from '../../../lib/json.ts'
import {awaitInOrder, mapConcurrently} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {removeOrphanedQueue} from '../../state/orphaned_queue.ts'
import {isStagingQueue, movePrefix, toMoveNamePattern} from '../../temporary.ts'
import {withClaim} from './claim.ts'
import {CompetingMoveError, MoveInProgressError} from './errors.ts'
import {renewalIntervalMs} from './route.ts'
import {waitForEarlierShovel} from './shovel.ts'
import {createStagingError, rollBackStaging, type Staging, selectExisting, toStagingPrefix} from './staging_queues.ts'

/**
 * A move that has not renewed its claim for this long is dead. Only the pauses between polls count, since a slow broker
 * delays the renewals as it delays the polls.
 */
const claimTtlMs = 3 * renewalIntervalMs

const pollIntervalMs = 250

const maxAttempts = 20

/** The pause must outgrow a whole attempt, or two moves on a slow broker keep peeking between each other's peek and start. */
const backoffMs = (attempt: number) => randomInt(Math.min(250 * 2 ** attempt, 30_000))

/**
 * Waits until all other message moves out of the queue `source` have ended, and then calls `move`. Starts over if
 * `move` throws CompetingMoveError. `move` must count the messages on each call, since the competing move may have
 * taken some.
 *
 * @param move performs the move. Its argument is set if an earlier move's messages could not be returned to `source`.
 * @param precondition a check that is under way. Only the first look for other moves does not wait for it.
 * @throws CompetingMoveError (75) if other moves keep starting
 */
export async function runAfterEarlierMoves<T>(
  client: HttpClient,
  source: ResourceRef,
  move: (earlierFailure: ToolError | undefined) => Promise<T>,
  precondition?: Promise<unknown>,
): Promise<T> {
  const skipInDryRun = (error: unknown) => {
    if (!(error instanceof DryRunEnd)) throw error
    client.warn(
      `an earlier move out of '${source.name}' is unfinished. The count omits any messages that it has staged.`,
    )
    return undefined
  }
  for (let attempt = 1; ; attempt++) {
    try {
      return await move(await finishEarlierMoves(client, source, precondition).catch(skipInDryRun))
    } catch (error) {
      if (!(error instanceof CompetingMoveError) || attempt === maxAttempts) throw error
      await clock.sleep(Math.min(backoffMs(attempt), client.remainingMs / 2))
    }
  }
}

/**
 * Checks that no other move may have staged the messages of a `source` that looks empty. `TemporaryRoute` looks for
 * other moves only if there is something to move.
 *
 * @throws CompetingMoveError
 */
export async function assertNoOtherMove(client: HttpClient, source: ResourceRef): Promise<void> {
  const names = await exchanges.listNamesByPrefix(client, source.vhost, movePrefix)
  if (names.some((name) => toMoveNamePattern(source).test(name))) throw new CompetingMoveError(source)
}

/**
 * The shovels of earlier moves would compete for messages, or wait for more forever. A process that was only suspended
 * fails before it starts another shovel; see `TemporaryRoute.assertOpen`.
 *
 * @returns an error (3) if staged messages could not be returned. The caller's own move may make room for them.
 */
async function finishEarlierMoves(
  client: HttpClient,
  source: ResourceRef,
  precondition?: Promise<unknown>,
): Promise<ToolError | undefined> {
  const [, {moves}] = await awaitInOrder([precondition, findMoves(client, source)])
  const moveNames = moves.length > 0 ? await waitForMoves(client, source) : []
  // Without its first exchange, a move starts no shovel, and nothing is routed into the rest.
  for (const name of moveNames) await ignoreNotFound(exchanges.remove(client, source.vhost, name))
  let failure: ToolError | undefined
  for (const name of moveNames) failure = (await removeLeftovers(client, source, name)) ?? failure
  return failure
}

async function listLeftovers(client: HttpClient, vhost: string, isSelected: (name: string) => boolean) {
  const [exchangeNames, allQueues, allPolicies, marks] = await Promise.all([
    exchanges.listNamesByPrefix(client, vhost, movePrefix),
    queues.list(client, vhost, ['name', 'type', 'state'], {prefix: movePrefix, source: 'metadata'}),
    policies.listInVhost(client, 'policies', vhost),
    parameters.listInVhost(client, vhost, deletionMarks.component),
  ])
  return {
    exchanges: exchangeNames.filter(isSelected).map((name) => ({name})),
    queues: allQueues.filter(({name}) => isSelected(name)),
    policies: allPolicies.filter(({name}) => isSelected(name)),
    marks: marks.filter(({name}) => isSelected(name)),
  }
}

async function findMoves(client: HttpClient, source: ResourceRef) {
  const pattern = toMoveNamePattern(source)
  const [found, allShovels] = await Promise.all([
    listLeftovers(client, source.vhost, (name) => pattern.test(name)),
    parameters.listInVhost(client, source.vhost, 'shovel'),
  ])
  const shovels = allShovels.filter(({name}) => pattern.test(name))
  const names = [...Object.values(found).flat(), ...shovels].map(({name}) => name)
  return {
    moves: [...new Set(names.map((name) => pattern.exec(name)?.[0] ?? name))],
    shovels,
    state: names.sort().join(),
  }
}

/** Waits for as long as other moves have a shovel, or their objects change. @returns the names of the dead moves */
async function waitForMoves(client: HttpClient, source: ResourceRef): Promise<string[]> {
  let lastState = ''
  let quietMs = 0
  const observe = async () => {
    const {moves, shovels, state} = await findMoves(client, source)
    for (const shovel of shovels) await waitForMoveShovel(client, source, shovel)
    quietMs = shovels.length > 0 || state !== lastState ? 0 : quietMs + pollIntervalMs
    lastState = state
    return moves
  }
  const describeWait = () => (lastState ? `an earlier move out of '${source.name}'` : '')
  const wait = () =>
    poll(observe, {until: (moves) => moves.length === 0 || quietMs >= claimTtlMs, intervalMs: pollIntervalMs})
  try {
    return await client.waitFor(describeWait, wait)
  } catch (error) {
    const isTimeout = error instanceof TimedOut && error.limit === 'deadline'
    if (!lastState || !isTimeout) throw error
    const message = `nothing was moved, because --timeout expired while waiting for ${describeWait()}.`
    throw new ToolError(message, 'temporary')
  }
}

async function waitForMoveShovel(client: HttpClient, source: ResourceRef, {name, value}: parameters.Parameter) {
  const {vhost} = source
  const queue = String(isObject(value) && value['src-queue'])
  const isDelivering = isStagingQueue(queue) && (await queues.exists(client, vhost, queue))
  await waitForEarlierShovel(client, name, isDelivering ? {vhost, name: queue} : source).catch(async (error) => {
    // A move that is alive deletes its staging queues right after their last shovel.
    if (!isDelivering || (await queues.exists(client, vhost, queue))) throw error
  })
}

async function removeLeftovers(client: HttpClient, source: ResourceRef, moveName: string) {
  const {vhost} = source
  const leftovers = await listLeftovers(client, vhost, (name) => name.startsWith(moveName))
  const stagingQueues = leftovers.queues.filter(({name}) => isStagingQueue(name))
  const stagingPolicy = leftovers.policies.find(
    ({name}) => stagingQueues.length > 0 && name === toStagingPrefix(moveName),
  )
  for (const {name} of leftovers.policies.filter((policy) => policy !== stagingPolicy))
    await ignoreNotFound(policies.clear(client, 'policies', vhost, name))
  for (const {name} of leftovers.exchanges) await ignoreNotFound(exchanges.remove(client, vhost, name))
  for (const {name} of leftovers.marks)
    await ignoreNotFound(parameters.clear(client, {vhost, component: deletionMarks.component, name}))
  for (const {name} of leftovers.queues.filter((queue) => !isStagingQueue(queue.name)))
    await ignoreNotFound(queues.remove(client, vhost, name, []))
  if (stagingQueues.length === 0) return undefined

  const staged = stagingQueues.map(({name, type}) => ({vhost, name, type}))
  return withClaim(client, source, (shovelName) =>
    returnStaged(client, {source, name: moveName, shovelName, queues: staged}, stagingPolicy ? 'create' : 'delete'),
  )
}

/**
 * @param action the operation on a staging queue that the killed move may have left half done
 * @returns an error if the staging queues could not be emptied or deleted, for example because the source is full
 */
async function returnStaged(client: HttpClient, staging: Staging, action: 'create' | 'delete') {
  try {
    await mapConcurrently(staging.queues, ({vhost, name}) => removeOrphanedQueue(client, vhost, {action, queue: name}))
    await rollBackStaging(client, await selectExisting(client, staging))
    return undefined
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof MoveInProgressError) throw error
    return createStagingError(client, staging, error)
  }
}
