import * as exchanges from '../../../client/api/exchanges/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {listNamed} from '../../../client/api/queues/listing.ts'
import {maxNamedObjects} from '../../../client/api/queues/single.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {InvalidName, ignoreError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {compileBytePatterns} from '../../../model/byte_pattern.ts'
import type {Queue} from '../../../model/queue.ts'
import {isAvailable} from '../../../model/queue_counts.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {recordFields} from '../../state/load.ts'
import {type Change, isPolicyKind} from './plan.ts'
import {predictState} from './prediction.ts'
import {loadPlanState, removesObject} from './risks.ts'

/**
 * Loads the state that is needed to check `changes` for risks. Counting messages is slow, so unless a change removes an
 * object, it first lists without counts (`GET /api/queues/{vhost}`, `GET /api/exchanges/{vhost}`).
 *
 * @returns `undefined` if no change removes an object, and no changed policy matches a queue or an exchange
 */
export async function loadAffectedState(
  client: HttpClient,
  vhost: string,
  changes: readonly Change[],
): Promise<VhostState | undefined> {
  if (changes.some(removesObject)) return loadPlanState(client, vhost, changes)
  const policies = changes.filter(({kind}) => isPolicyKind(kind)).flatMap(({item, live = item}) => [item, live])
  const queuePolicies = policies.filter((each) => each['apply-to'] !== 'exchanges')
  const exchangePolicies = policies.filter((each) => ['exchanges', 'all'].includes(String(each['apply-to'])))
  const hasOnlyPolicies = changes.every(({kind}) => isPolicyKind(kind))
  const fields = hasOnlyPolicies ? [...recordFields, 'operator_policy'] : ['name']
  const [listed, listedExchanges] = await Promise.all([
    queuePolicies.length > 0 ? queues.list(client, vhost, fields, {source: 'metadata'}) : [],
    exchangePolicies.length > 0 ? exchanges.list(client, vhost, ['name']) : [],
  ])
  if (selectMatching(exchangePolicies, listedExchanges).length > 0) return loadPlanState(client, vhost, changes)
  const matching = selectMatching(queuePolicies, listed)
  if (matching.length === 0) return undefined
  const canCountFew = hasOnlyPolicies && listed.length > maxNamedObjects
  const state = canCountFew ? await loadWithFewCounts(client, vhost, changes, listed, matching) : undefined
  return state ?? loadPlanState(client, vhost, changes)
}

/**
 * Returns the names of the objects that match any policy's pattern, regardless of `apply-to`. A match that cannot be
 * evaluated counts too.
 */
export function selectMatching(policies: readonly JsonObject[], objects: readonly {name: string}[]): string[] {
  const patterns = [...new Set(policies.map(({pattern}) => String(pattern)))]
  const match = compileBytePatterns(patterns)
  return objects.map(({name}) => name).filter((name) => patterns.some((_, index) => match(name)(index) !== false))
}

/** Counts only the `matching` queues and those linked by dead-lettering; `undefined` if all must be counted. */
async function loadWithFewCounts(
  client: HttpClient,
  vhost: string,
  changes: readonly Change[],
  listed: readonly Queue[],
  matching: readonly string[],
): Promise<VhostState | undefined> {
  const ownCounts = await fetchCounts(client, vhost, matching)
  if (!ownCounts) return undefined
  const state = await loadPlanState(client, vhost, changes, listed)
  const related = state.facts.topology ? listRelatedQueues([state, predictState(state, changes)], matching) : []
  const relatedCounts = await fetchCounts(client, vhost, related)
  if (!relatedCounts) return undefined
  const records = new Map(state.facts.queues)
  // The listed record takes precedence, because it shows outages that a queue does not report itself.
  for (const counted of [...ownCounts, ...relatedCounts])
    records.set(counted.name, {...counted, ...records.get(counted.name)})
  return state.withFacts({queues: records})
}

/** Fetches the counts of a few queues one by one; `undefined` if a full listing is needed. */
async function fetchCounts(client: HttpClient, vhost: string, names: readonly string[]): Promise<Queue[] | undefined> {
  if (names.length > maxNamedObjects) return undefined
  const counted = await listNamed(client, vhost, ['name', 'messages'], names).catch(ignoreError(InvalidName))
  return counted?.length === names.length && counted.every(isAvailable) ? counted : undefined
}

/** Lists the other queues that dead-lettering links to `names`. A result of more than 20 may be incomplete. */
function listRelatedQueues(states: readonly VhostState[], names: readonly string[]): string[] {
  const routes = states.flatMap(groupByDeadLetterRoute)
  const maxCount = names.length + maxNamedObjects
  const reversed = routes.map(({sources, targets}) => ({sources: targets, targets: sources}))
  const withUpstream = followRoutes(reversed, names, maxCount)
  return followRoutes(routes, withUpstream, maxCount).slice(names.length)
}

/** Returns `names`, then the queues that their dead letters may reach. Beyond `maxCount`, the list is incomplete. */
function followRoutes(routes: readonly SharedRoute[], names: readonly string[], maxCount: number): string[] {
  const reached = new Set(names)
  for (const name of reached) {
    if (reached.size > maxCount) break
    for (const {targets} of routes.filter(({sources}) => sources.has(name)))
      for (const target of targets) reached.add(target)
  }
  return [...reached]
}

/** Queues with the same dead-letter exchange and routing key, and the queues that may get their dead letters. */
interface SharedRoute {
  sources: Set<string>
  targets: Set<string>
}

function groupByDeadLetterRoute(state: VhostState): SharedRoute[] {
  const routes = new Map<string, SharedRoute>()
  const names = state.queues.map(({name}) => name)
  for (const name of names)
    for (const {deadLetterExchange: exchange, deadLetterKey: routingKey} of state.possibleRetentions(name)) {
      if (exchange === undefined) continue
      const reachesAll = exchange === '' && routingKey === undefined
      const createRoute = () => ({
        sources: new Set<string>(),
        targets: new Set(reachesAll ? names : state.findReceivers(exchange, {routingKey})),
      })
      routes.getOrInsertComputed(JSON.stringify([exchange, routingKey]), createRoute).sources.add(name)
    }
  return [...routes.values()]
}
