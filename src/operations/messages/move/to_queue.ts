import type {HttpClient} from '../../../client/http/client.ts'
import {pluralize} from '../../../lib/text.ts'
import type {Io} from '../../../output/io.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {describeKeyLoss, listKeys} from './dead_letter_keys.ts'
import type {DestinationChecks, MoveDestination} from './destination.ts'
import {withRouteCleanup} from './errors.ts'
import {KeyRoute} from './key_route.ts'
import {createResult, moveMessages} from './move.ts'
import type {MoveRequest} from './request.ts'
import {type MoveResult, TemporaryRoute} from './route.ts'
import {StagedRoute} from './staged_route.ts'
import {toQueueTarget} from './staging_queues.ts'

interface QueueMove extends MoveRequest {
  destination: MoveDestination
  checks?: DestinationChecks
  signal: AbortSignal
}

interface QueueMoveResult extends MoveResult {
  /** The number of messages that have returned to the source, because the destination may not dead-letter their keys. */
  unrouted?: number
}

/**
 * Moves messages to one queue: directly, or through a staging queue if the broker must sort them.
 *
 * @throws ToolError as `moveMessages` and `StagedRoute.openToQueue` do
 */
export async function moveToQueue(client: HttpClient, io: Io, move: QueueMove): Promise<QueueMoveResult> {
  const {source, destination, total, filter} = move
  if (total === 0) return createResult(0)
  if (filter || move.pacer?.isStaged) return moveSelected(client, io, move)
  const isFull = destination.mayReject && (await destination.fetchCapacity(move.backlog.since)) === 0
  if (isFull) return {...createResult(total), rejected: total}
  await move.pacer?.inspect(move.backlog.sampler)
  if (destination.deadLetterKeys) return moveSelected(client, io, {...move, checks: destination})
  const route = await TemporaryRoute.toQueue(client, source, destination)
  const options = {...move, route, queue: destination, checks: destination, lookahead: destination.lookahead}
  return withRouteCleanup(route, () => moveMessages(client, io, options))
}

async function moveSelected(client: HttpClient, io: Io, {routingKey, ...move}: QueueMove): Promise<QueueMoveResult> {
  const {source, backlog, filter} = move
  const {deadLetterKeys, lookahead} = move.destination
  const routed = await deadLetterKeys?.listRouted(listKeys(await backlog.fetchSample(), filter))
  const route = routed ? new KeyRoute(client, source, {...move, routed}) : new StagedRoute(client, source, move)
  // Only the delivery replaces the routing key, so that the unselected messages keep theirs.
  await route.openToQueue({...toQueueTarget(move.destination), routingKey})
  const options = {...move, route, lookahead}
  const sorted = await withRouteCleanup(route, () => moveMessages(client, io, options)).catch((error) => {
    throw route.withDeliveries(error, 'moved')
  })
  return {...route.recount(sorted), unrouted: route.returned.unmatched}
}

/** Says why a move has left messages in the source that the destination would lose; `undefined` if it has left none. */
export function describeHeldBack(
  source: ResourceRef,
  {lookahead, deadLetterKeys}: MoveDestination,
  {unrouted = 0}: QueueMoveResult,
): string | undefined {
  const consent = 'To move them anyway, add --allow-data-loss.'
  if (lookahead?.obstacle !== undefined) return `the rest remain in '${source.name}': ${lookahead.obstacle}. ${consent}`
  if (!deadLetterKeys || unrouted === 0) return undefined
  return `${pluralize(unrouted, 'remains', 'remain')} in '${source.name}': ${describeKeyLoss(deadLetterKeys)}. ${consent}`
}
