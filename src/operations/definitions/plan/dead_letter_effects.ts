import {fetchTopology} from '../../../client/api/bindings/topology.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {type DeadLetterRoute, findDeadLetterRoute} from '../../../model/dead_letters.js'
import {type PolicyRules, resolveEffectivePolicy} from '../../../model/effective_policy.js'
import type {Queue} from '../../../model/queue.js'
import {countOf} from '../../../model/queue_counts.js'
import {Retention} from '../../../model/retention.js'
import {Routing, type Topology} from '../../../model/routing.js'
import {binding, exchange, queue} from '../kinds/index.js'
import type {Change} from './plan.js'
import {fetchPlannedRules, toPlannedItems, toReplacedQueue} from './policy_effects.js'
import type {QueueLoss} from './queue_losses.js'

/**
 * Finds the queues that may hold messages, and whose dead-lettered messages the changes make unroutable: by deleting a
 * part of the route, or by pointing it elsewhere.
 *
 * @param changes all changes in the virtual host, since one may restore a route that another breaks
 * @see https://www.rabbitmq.com/docs/dlx#routing
 */
export async function findDeadLetterLosses(
  client: HttpClient,
  vhost: string,
  changes: readonly Change[],
): Promise<QueueLoss[]> {
  if (!changes.some(mayBreakRoute)) return []
  const liveQueues = await queues.listWithCounts(client, vhost, ['arguments'])
  const queueChanges = new Map(changes.filter(({kind}) => kind === queue).map((change) => [change.item.name, change]))
  const liveNames = new Set(liveQueues.map(({name}) => name))
  const willExist = (name: string) =>
    queueChanges.has(name) ? queueChanges.get(name)?.action !== 'delete' : liveNames.has(name)
  const inUse = liveQueues.filter(
    (each) => willExist(each.name) && (queues.hasStaleCounts(each) || countOf(each) !== 0),
  )
  if (inUse.length === 0) return []

  const {rulesBefore, rulesAfter} = await fetchPlannedRules(client, vhost, changes)
  const sources = inUse.filter(
    (each) => withRetention(each, rulesBefore).retention.get('dead-letter-exchange') !== undefined,
  )
  if (sources.length === 0) return []

  const topology = {...(await fetchTopology(client, vhost)), policies: rulesBefore.policies}
  const [routingBefore, routingAfter] = [
    new Routing(topology),
    new Routing(toPlannedTopology(topology, vhost, changes)),
  ]
  return sources.flatMap((source) => {
    const replacement = queueChanges.get(source.name)
    const planned = replacement ? toReplacedQueue(source, replacement.item) : source
    const before = findDeadLetterRoute(withRetention(source, rulesBefore), routingBefore, (name) => liveNames.has(name))
    const after = findDeadLetterRoute(withRetention(planned, rulesAfter), routingAfter, willExist)
    // `findQueueLoss` reports the removal of the setting itself.
    if (!before || !after || countDeadEnds(after) <= countDeadEnds(before)) return []
    return {vhost, name: source.name, fields: [{path: 'dead-letter route', from: 'routed', to: 'unroutable'}]}
  })
}

function mayBreakRoute({kind, action, item, live}: Change): boolean {
  if ([exchange, binding, queue].includes(kind)) return action !== 'create'
  const keys = [item, live].flatMap((each) => Object.keys(each?.definition ?? {}))
  return keys.some((key) => key.startsWith('dead-letter-'))
}

function withRetention(source: Queue, rules: PolicyRules) {
  const policy = resolveEffectivePolicy({queue: source.name, type: source.type}, rules)
  return {name: source.name, retention: new Retention(source, policy, rules.version)}
}

function toPlannedTopology(topology: Topology, vhost: string, changes: readonly Change[]): Topology {
  const toItems = (objects: readonly object[]): JsonObject[] => objects.map((object) => ({...object, vhost}))
  return {
    ...topology,
    exchanges: toPlannedItems(toItems(topology.exchanges), exchange, changes) as Topology['exchanges'][number][],
    bindings: toPlannedItems(toItems(topology.bindings), binding, changes) as Topology['bindings'][number][],
  }
}

/** Counts the bindings of the queue whose messages cannot be dead-lettered; `Infinity` if no message can. */
const countDeadEnds = ({arrival, uncertainRoutes}: DeadLetterRoute): number =>
  arrival === 'never' ? Number.POSITIVE_INFINITY : uncertainRoutes.filter((route) => route.arrival === 'never').length
