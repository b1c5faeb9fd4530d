import {poll} from '../../../lib/poll.ts'
import type {HttpClient} from '../../http/client.ts'
import {countNodes} from '../versions.ts'

/** How long a new user or entry may take to reach every node. With Khepri, a follower can lag by seconds (seen on 4.2.5). */
export const maxLagMs = 6000

/**
 * Repeats an attempt that depends on a new user or entry, since a load balancer may have sent it to a node that lacks them.
 * Before a repetition, it asks whether there are other nodes: `GET /api/nodes` (cached).
 *
 * @returns the last result, which may not satisfy `until`
 */
export async function pollThroughLag<T>(
  client: HttpClient,
  attempt: () => Promise<T>,
  until: (result: T) => boolean,
): Promise<T> {
  const initial = await attempt()
  if (until(initial) || (await countNodes(client)) === 1) return initial
  return poll(attempt, {until, initial, intervalMs: (count) => 50 * 2 ** count, timeoutMs: maxLagMs})
}
