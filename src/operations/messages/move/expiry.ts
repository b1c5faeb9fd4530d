import {getProperties} from '../../../client/api/messages/losses.js'
import {fetchPolicyRules} from '../../../client/api/policies/rules.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupValues} from '../../../lib/collections.js'
import type {JsonObject} from '../../../lib/json.js'
import {supports} from '../../../model/capabilities.js'
import {readDeaths} from '../../../model/deaths.js'
import type {Expiry} from '../../../model/risks/arrivals.js'
import type {VhostState} from '../../../model/vhost_state.js'
import {hasAmqp10Clients} from '../../state/amqp10.js'
import {listPermanentRetentions} from './delivery_limit.js'
import {selectMessages} from './header_filter.js'
import type {MoveRequest} from './request.js'
import {type MoveSource, mayHaveConsumers} from './source.js'

/**
 * Lists the ways in which the moved messages would expire in `queue`, as far as the sample shows them. The result is never
 * empty. It peeks only if that can matter.
 */
export async function listExpiries(
  client: HttpClient,
  state: VhostState,
  queue: string,
  {source, backlog, filter, routingKey}: MoveRequest,
): Promise<Expiry[]> {
  const unread = {routingKey}
  const hasOwnTtl = state.findQueue(queue)?.type !== 'stream' && (await savesExpiringMessages(client, source))
  if (!hasOwnTtl && !state.mayDelay(queue)) return [unread]
  const sample = await backlog.fetchSample()
  // A `local` shovel does not publish a message anew, and so keeps its history.
  const readsDeaths =
    !supports(state.facts.rules.version, 'ignoredDeathHeader') || (await hasAmqp10Clients(client, source.vhost))
  const expiries = selectMessages(sample.messages, filter).map((message) => {
    const {expiration, headers} = getProperties(message)
    return {
      routingKey: routingKey ?? message.routing_key,
      ttlMs: hasOwnTtl && expiration !== undefined ? Number(expiration) : undefined,
      cycleQueues: readsDeaths ? listCycleQueues(headers) : [],
    }
  })
  const expiring = expiries.filter(({ttlMs}) => ttlMs !== undefined || state.mayDelay(queue))
  const byTtl = expiring.toSorted(({ttlMs: a = Number.MAX_VALUE}, {ttlMs: b = Number.MAX_VALUE}) => a - b)
  const earliest = groupValues(byTtl, (each) => JSON.stringify([each.routingKey, each.cycleQueues])).map(([a]) => a)
  return sample.isComplete && earliest.length > 0 ? earliest : [...earliest, unread]
}

/** In a source without a consumer or a dead-letter exchange, messages with their own TTL would be dropped even sooner. */
async function savesExpiringMessages(client: HttpClient, source: MoveSource): Promise<boolean> {
  const retentions = listPermanentRetentions(source, await fetchPolicyRules(client, source.vhost))
  if (retentions.some((each) => each.deadLetterExchange !== undefined)) return true
  return mayHaveConsumers(client, source)
}

/** Lists the queues that have dead-lettered a message since a consumer last rejected it. */
function listCycleQueues(headers: JsonObject | undefined): string[] {
  const deaths = readDeaths(headers)
  const rejection = deaths.findIndex(({reason}) => reason === 'rejected')
  return deaths.slice(0, rejection === -1 ? undefined : rejection).map(({queue}) => queue)
}
