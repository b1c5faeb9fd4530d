import * as queues from '../../client/api/queues/index.ts'
import * as versions from '../../client/api/versions.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {pluralize} from '../../lib/text.ts'
import {supports} from '../../model/capabilities.ts'
import {fetchFreshDepth, type QueueDepth, type ResourceRef} from './counts.ts'
import {loadVhost} from './load.ts'

/** Delayed messages and unconfirmed dead letters are neither ready nor unacknowledged, so no fetch or shovel sees them. */
export const countWithheld = (depth: QueueDepth): number =>
  depth.messages - depth.messages_ready - depth.messages_unacknowledged

/**
 * Counts the delayed messages of a temporary quorum queue that has no ready ones, before it is deleted. No setting
 * of a queue prevents the delay that a message asks for, and only the count of the next tick shows it.
 *
 * @param since the `clock.now()` time after which no message has arrived
 */
export async function countDelayedArrivals(client: HttpClient, queue: ResourceRef, since: number): Promise<number> {
  const mayDelay = (await versions.list(client)).some((version) => supports(version, 'delayedMessages'))
  return mayDelay ? countWithheld(await fetchFreshDepth(client, queue, undefined, since)) : 0
}

/** Says, as a clause, how many delayed messages a queue with the counts `depth` holds; `undefined` if none. */
export async function describeDelayed(client: HttpClient, {vhost, name}: ResourceRef, depth: QueueDepth) {
  const withheld = countWithheld(depth)
  if (withheld <= 0 || !(await versions.nodeSupports(client, 'quorumRedeliverySettings'))) return undefined
  const state = await loadVhost(client, vhost, {queues: [name]})
  // Only the statistics, which lag further, tell delayed messages from unconfirmed dead letters.
  const isAmbiguous = !state.findQueue(name) || state.retention(name).deadLettersAtLeastOnce
  const statistics = isAmbiguous ? await queues.find(client, vhost, name, ['messages_delayed']) : undefined
  const count = isAmbiguous ? statistics?.messages_delayed : withheld
  if (count === 0) return undefined
  const otherCause = count === undefined ? ' or waiting to be dead-lettered' : ''
  return `${pluralize(count ?? withheld, 'message is', 'messages are')} delayed${otherCause}`
}
