import type {HttpClient} from '../../../client/http/client.js'
import {countNow, type Place, type QueueDepth} from './counts.js'

/** The numbers of both ends before a move. */
export interface Before {
  source: QueueDepth
  /** Missing if the messages go to an exchange. */
  destination?: QueueDepth | undefined
}

/**
 * Counts the messages that did not get to their destination. They are in the source again. Clients may change the numbers of
 * one of the ends at the same time, so that both have to say it.
 */
export async function countRefused(
  client: HttpClient,
  {source, destination, size}: {source: Place; destination?: Place | undefined; size: number},
  before: Before,
): Promise<number> {
  const surplus = ({messages}: QueueDepth) => messages - (before.source.messages - size)
  const kept = surplus(await countNow(client, source, (now) => surplus(now) <= 0))
  if (kept <= 0 || !destination || !before.destination) return Math.min(size, Math.max(0, kept))
  const {messages: had} = before.destination
  const lack = ({messages}: QueueDepth) => had + size - messages
  const missing = lack(await countNow(client, destination, (now) => lack(now) <= 0))
  return Math.max(0, Math.min(size, kept, missing))
}
