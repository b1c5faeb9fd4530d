import type {HttpClient} from '../../../client/http/client.js'
import type {Io} from '../../../output/io.js'
import type {MoveDestination} from './destination.js'
import {withRouteCleanup} from './errors.js'
import {createResult, moveMessages} from './move.js'
import type {MoveRequest} from './request.js'
import {type MoveResult, TemporaryRoute} from './route.js'
import {StagedRoute} from './staged_route.js'
import {toQueueTarget} from './staging_queues.js'

interface QueueMove extends MoveRequest {
  destination: MoveDestination
  signal: AbortSignal
}

/**
 * Moves messages to one queue: directly, or through a staging queue if --header selects them.
 *
 * @throws ToolError as `moveMessages` and `StagedRoute.openToQueue` do
 */
export async function moveToQueue(client: HttpClient, io: Io, move: QueueMove): Promise<MoveResult> {
  const {source, destination, total, filter} = move
  if (total === 0) return createResult(0)
  if (filter || move.pacer?.isStaged) return moveSelected(client, io, move)
  const isFull = destination.mayReject && (await destination.fetchCapacity(move.backlog.since)) === 0
  if (isFull) return {...createResult(total), rejected: total}
  await move.pacer?.inspect(move.backlog.sampler)
  const route = await TemporaryRoute.toQueue(client, source, destination)
  const options = {...move, route, queue: destination, checks: destination}
  return withRouteCleanup(route, () => moveMessages(client, io, options))
}

async function moveSelected(client: HttpClient, io: Io, {routingKey, ...move}: QueueMove): Promise<MoveResult> {
  const route = new StagedRoute(client, move.source, move)
  // Only the delivery replaces the routing key, so that the unselected messages keep theirs.
  await route.openToQueue({...toQueueTarget(move.destination), routingKey})
  const sorted = await withRouteCleanup(route, () => moveMessages(client, io, {...move, route})).catch((error) => {
    throw route.withDeliveries(error, 'moved')
  })
  return route.recount(sorted)
}
