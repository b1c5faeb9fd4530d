import {getProperties} from '../../../client/api/messages/losses.ts'
import {fetchPolicyRules} from '../../../client/api/policies/rules.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupValues} from '../../../lib/collections.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {supports} from '../../../model/capabilities.ts'
import {readDeaths} from '../../../model/deaths.ts'
import {type Expiry, findArrivalRisks} from '../../../model/risks/arrivals.ts'
import {isExempt} from '../../../model/risks/exemptions.ts'
import type {Risk} from '../../../model/risks/risk.ts'
import {unknownVolume, type VhostState} from '../../../model/vhost_state.ts'
import {hasAmqp10Clients} from '../../state/amqp10.ts'
import {listPermanentRetentions} from './delivery_limit.ts'
import {selectMessages} from './header_filter.ts'
import type {MoveRequest} from './request.ts'
import type {Sample} from './sample.ts'
import {type MoveSource, mayHaveConsumers} from './source.ts'

/** What decides whether a moved message expires in its destination. */
export interface ExpiryRules {
  /** Whether its `expiration` counts. */
  hasOwnTtl: boolean
  /** Whether the destination is a delay queue. */
  mayDelay: boolean
  /** Whether the broker looks for a dead-letter cycle in its earlier deaths. */
  readsDeaths: boolean
}

/** Returns `undefined` if all messages of `source` would expire alike in `queue`, so that they need no peek. */
export async function fetchExpiryRules(
  client: HttpClient,
  state: VhostState,
  queue: string,
  source: MoveSource,
): Promise<ExpiryRules | undefined> {
  const hasOwnTtl = state.findQueue(queue)?.type !== 'stream' && (await savesExpiringMessages(client, state, source))
  if (!hasOwnTtl && !state.mayDelay(queue)) return undefined
  // A `local` shovel does not publish a message anew, and so keeps its history.
  const readsDeaths =
    !supports(state.facts.rules.version, 'ignoredDeathHeader') || (await hasAmqp10Clients(client, source.vhost))
  return {hasOwnTtl, mayDelay: state.mayDelay(queue), readsDeaths}
}

/** Lists the ways in which the moved messages would expire, as far as the sample shows them. The result is never empty. */
export function listExpiries(
  {hasOwnTtl, mayDelay, readsDeaths}: ExpiryRules,
  sample: Pick<Sample, 'messages' | 'isComplete'>,
  {filter, routingKey}: MoveRequest,
): Expiry[] {
  const expiries = selectMessages(sample.messages, filter).map((message) => {
    const {expiration, headers} = getProperties(message)
    return {
      routingKey: routingKey ?? message.routing_key,
      ttlMs: hasOwnTtl && expiration !== undefined ? Number(expiration) : undefined,
      cycleQueues: readsDeaths ? listCycleQueues(headers) : [],
    }
  })
  const expiring = expiries.filter(({ttlMs}) => ttlMs !== undefined || mayDelay)
  const byTtl = expiring.toSorted(({ttlMs: a = Number.MAX_VALUE}, {ttlMs: b = Number.MAX_VALUE}) => a - b)
  const earliest = groupValues(byTtl, (each) => JSON.stringify([each.routingKey, each.cycleQueues])).map(([a]) => a)
  return sample.isComplete && earliest.length > 0 ? earliest : [...earliest, {routingKey}]
}

/**
 * Whether some message could be lost by expiring in `queue`, in the worst case.
 *
 * @param state the whole virtual host
 */
export function mayExpire(state: VhostState, queue: string, rules: ExpiryRules, {routingKey}: MoveRequest): boolean {
  const cycleQueues = rules.readsDeaths ? state.queues.map(({name}) => name) : []
  const incoming = {...unknownVolume, routingKey, ttlMs: rules.hasOwnTtl ? 0 : undefined, cycleQueues}
  return findArrivalRisks(state, queue, incoming).some(isExpiryLoss)
}

/** Whether a risk is that of a TTL which a move does not accept. */
export const isExpiryLoss = (risk: Risk): boolean => risk.cause === 'message-ttl' && !isExempt('move', risk)

/** In a source without a consumer or a dead-letter exchange, messages with their own TTL would be dropped even sooner. */
async function savesExpiringMessages(client: HttpClient, {facts}: VhostState, source: MoveSource): Promise<boolean> {
  const rules = facts.vhost === source.vhost ? facts.rules : await fetchPolicyRules(client, source.vhost)
  const retentions = listPermanentRetentions(source, rules)
  if (retentions.some((each) => each.deadLetterExchange !== undefined)) return true
  return mayHaveConsumers(client, source)
}

/** Lists the queues that have dead-lettered a message since a consumer last rejected it. */
function listCycleQueues(headers: JsonObject | undefined): string[] {
  const deaths = readDeaths(headers)
  const rejection = deaths.findIndex(({reason}) => reason === 'rejected')
  return deaths.slice(0, rejection === -1 ? undefined : rejection).map(({queue}) => queue)
}
