import {listUnavailable} from '../../../client/api/queues/unavailable.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {describeOutage} from '../../../model/queue_counts.js'
import type {VhostState} from '../../../model/vhost_state.js'
import {fetchFreshDepth, type ResourceRef} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'

/**
 * Returns how many messages can be published before any of these queues rejects one; `Infinity` if there is no such
 * limit. A shovel requeues a rejected message, and a quorum queue counts that toward its delivery limit, at which it
 * drops the message.
 *
 * @param lossyQueues queues with `drop-head` overflow that must not overflow either
 */
export async function fetchMinCapacity(
  client: HttpClient,
  state: VhostState,
  receivers: readonly string[],
  lossyQueues: readonly string[] = [],
): Promise<number> {
  const capacities = receivers.map(async (name) => {
    const retentions = state.possibleRetentions(name).filter((each) => !each.dropsOldest || lossyQueues.includes(name))
    const limit = Math.min(...retentions.map((each) => each.limit('max-length')))
    if (!Number.isFinite(limit)) return limit
    return Math.max(0, limit - (await fetchFreshDepth(client, {vhost: state.facts.vhost, name})).messages)
  })
  return Math.min(...(await Promise.all(capacities)))
}

/** Selects the queues whose overflow behaviour may be to reject publishes. */
export const selectRejecting = (state: VhostState, names: readonly string[]): string[] =>
  names.filter((name) => state.possibleRetentions(name).some((each) => !each.dropsOldest))

/**
 * Checks that the dead-letter queues of a queue are available. The broker drops dead letters routed to a queue that is
 * down.
 *
 * @throws ToolError (69) if one of them is not
 */
export async function assertDeadLettersArrive(client: HttpClient, {vhost, name}: ResourceRef): Promise<void> {
  const unavailable = await listUnavailable(client, vhost)
  if (unavailable.length === 0) return
  const state = await loadVhost(client, vhost, {queues: 'all'})
  const route = state.findQueue(name) && state.deadLetterRoute(name)
  if (!route) return
  // Messages that were moved to the queue can have any routing key.
  const receivers = new Set([
    ...route.queues,
    ...state.routing.findReachableQueues(route.exchange, {routingKey: route.routingKey}),
  ])
  const unavailableReceiver = unavailable.find((queue) => receivers.has(queue.name))
  if (unavailableReceiver)
    throw new ToolError(
      `dead-letter ${describeOutage(unavailableReceiver)}, so rejected messages would be dropped: try again when it is running.`,
      'unavailable',
    )
}
