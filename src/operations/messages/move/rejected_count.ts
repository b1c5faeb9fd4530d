import type {HttpClient} from '../../../client/http/client.js'
import {fetchFreshDepth, type QueueDepth, type ResourceRef} from './counts.js'

/** The message counts of the source and the destination before a move. */
export interface InitialDepths {
  source: QueueDepth
  /** `undefined` if the destination is an exchange. */
  destination?: QueueDepth | undefined
}

/**
 * Counts the messages that did not reach the destination and were requeued in the source. Clients may change the count
 * of either queue during the move, so the result is the smaller of the source's surplus and the destination's
 * shortfall.
 *
 * @param size the number of messages that the shovels counted as moved
 */
export async function fetchRejectedCount(
  client: HttpClient,
  {source, destination, size}: {source: ResourceRef; destination?: ResourceRef | undefined; size: number},
  initial: InitialDepths,
): Promise<number> {
  const surplus = ({messages}: QueueDepth) => messages - (initial.source.messages - size)
  const sourceSurplus = surplus(await fetchFreshDepth(client, source, (depth) => surplus(depth) <= 0))
  if (sourceSurplus <= 0 || !destination || !initial.destination) return Math.min(size, Math.max(0, sourceSurplus))
  const {messages: initialCount} = initial.destination
  const shortfall = ({messages}: QueueDepth) => initialCount + size - messages
  const destinationShortfall = shortfall(await fetchFreshDepth(client, destination, (depth) => shortfall(depth) <= 0))
  return Math.max(0, Math.min(size, sourceSurplus, destinationShortfall))
}
