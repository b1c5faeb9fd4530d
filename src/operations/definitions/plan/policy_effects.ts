import {type EffectivePolicy, type PolicyRules, possiblePolicies} from '../../../client/api/effective_policy.js'
import * as overview from '../../../client/api/overview.js'
import type {NamedPolicy} from '../../../client/api/policies.js'
import type {Queue} from '../../../client/api/queue.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {operatorPolicy, policy, queue} from '../kinds/index.js'
import {type Kind, keyOf} from '../kinds/kind.js'
import type {Change} from './plan.js'
import {lossOf, type QueueLoss} from './queue_losses.js'

/**
 * Finds out what changes do to the queues of a virtual host, by all policies together. Notes in each change of a policy on
 * how many queues it is in effect, before or after.
 *
 * @returns what queues lose
 */
export async function addPolicyEffects(
  client: HttpClient,
  vhost: string,
  changes: readonly Change[],
): Promise<QueueLoss[]> {
  const [{rabbitmq_version: release}, own, ofOperator, all] = await Promise.all([
    overview.get(client),
    policy.list(client, [vhost]),
    operatorPolicy.list(client, [vhost]),
    queues.listCounted(client, vhost, ['arguments']),
  ])
  const rules = (policies: JsonObject[], operatorPolicies: JsonObject[]) =>
    ({policies, operatorPolicies, release}) as unknown as PolicyRules
  const before = rules(own, ofOperator)
  const after = rules(changed(own, policy, changes), changed(ofOperator, operatorPolicy, changes))
  const named = new Set<unknown>(changes.map(({item}) => item))
  const ofQueues = new Map(changes.flatMap((each) => (each.kind === queue ? [[each.item.name, each] as const] : [])))
  const counts = new Map<string, number>()
  const losses = all.flatMap((each) => {
    const change = ofQueues.get(each.name)
    if (change?.action === 'delete') return []
    const now = {queue: each, policies: possiblePolicies({queue: each.name, type: each.type}, before)}
    const next = change ? asReplaced(now.queue, change.item) : now.queue
    const then = {queue: next, policies: possiblePolicies({queue: next.name, type: next.type}, after)}
    for (const name of new Set([now, then].flatMap(({policies: [first]}) => namesOf(first as EffectivePolicy))))
      counts.set(name, (counts.get(name) ?? 0) + 1)
    return lossOf(now, then, {release, isNamed: (found: NamedPolicy) => named.has(found)}) ?? []
  })
  for (const change of changes)
    if (change.kind === policy || change.kind === operatorPolicy)
      change.queues = counts.get(`${change.kind.name} ${change.item.name}`) ?? 0
  return losses
}

/** Policies as they are after changes. */
function changed(before: readonly JsonObject[], kind: Kind, changes: readonly Change[]): JsonObject[] {
  const own = changes.filter((change) => change.kind === kind)
  const keys = new Set(own.map(({item}) => keyOf(kind, item)))
  const kept = before.filter((item) => !keys.has(keyOf(kind, item)))
  return [...kept, ...own.filter(({action}) => action !== 'delete').map(({item}) => item)]
}

const asReplaced = (before: Queue, {type, arguments: own}: JsonObject): Queue => ({
  ...before,
  ...(type !== undefined && {type: String(type)}),
  arguments: own as JsonObject,
})

const namesOf = ({policy: own, operatorPolicy: ofOperator}: EffectivePolicy) => [
  ...(own ? [`${policy.name} ${own.name}`] : []),
  ...(ofOperator ? [`${operatorPolicy.name} ${ofOperator.name}`] : []),
]
