import * as overview from '../../../client/api/overview.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {type EffectivePolicy, type PolicyRules, resolvePossiblePolicies} from '../../../model/effective_policy.js'
import type {Queue} from '../../../model/queue.js'
import {isPolicyOverride} from '../../temporary.js'
import {operatorPolicy, policy, queue} from '../kinds/index.js'
import {type Kind, keyOf} from '../kinds/kind.js'
import {toPolicyRules} from '../kinds/policies.js'
import type {Change} from './plan.js'
import {findQueueLoss, type QueueLoss, type QueueWithPolicies} from './queue_losses.js'

/**
 * Evaluates the combined effect of the changes on the effective policies of the queues in a virtual host. Sets `queues`
 * on each policy change to the number of queues that the policy applies to before or after the change.
 *
 * @returns one entry for each queue that may lose data
 * @see https://www.rabbitmq.com/docs/policies
 */
export async function addPolicyEffects(
  client: HttpClient,
  vhost: string,
  changes: readonly Change[],
): Promise<QueueLoss[]> {
  const [{rulesBefore, rulesAfter}, liveQueues] = await Promise.all([
    fetchPlannedRules(client, vhost, changes),
    queues.listWithCounts(client, vhost, ['arguments']),
  ])
  const {version} = rulesBefore
  const plannedItems = new Set<unknown>(changes.map(({item}) => item))
  const changesByQueue = new Map(
    changes.flatMap((change) => (change.kind === queue ? [[change.item.name, change] as const] : [])),
  )
  const queueCountsByPolicy = new Map<string, number>()
  const losses = liveQueues.flatMap((liveQueue) => {
    const change = changesByQueue.get(liveQueue.name)
    if (change?.action === 'delete') return []
    const before = withPolicies(liveQueue, rulesBefore)
    const after = withPolicies(change ? toReplacedQueue(liveQueue, change.item) : liveQueue, rulesAfter)
    const policyKeys = [before, after].flatMap(({policies}) => listPolicyKeys(policies[0] as EffectivePolicy))
    for (const key of new Set(policyKeys)) queueCountsByPolicy.set(key, (queueCountsByPolicy.get(key) ?? 0) + 1)
    return findQueueLoss(before, after, {version, isSetByPlan: (candidate) => plannedItems.has(candidate)}) ?? []
  })
  for (const change of changes)
    if (change.kind === policy || change.kind === operatorPolicy)
      change.queues = queueCountsByPolicy.get(`${change.kind.name} ${change.item.name}`) ?? 0
  return losses
}

/** Fetches the permanent policies of a virtual host, and computes what they will be after its changes. */
export async function fetchPlannedRules(client: HttpClient, vhost: string, changes: readonly Change[]) {
  const [{rabbitmq_version: version}, livePolicies, liveOperatorPolicies] = await Promise.all([
    overview.get(client),
    policy.list(client, [vhost]).then((items) => items.filter(({name}) => !isPolicyOverride(String(name)))),
    operatorPolicy.list(client, [vhost]),
  ])
  return {
    rulesBefore: toPolicyRules(livePolicies, liveOperatorPolicies, version),
    rulesAfter: toPolicyRules(
      toPlannedItems(livePolicies, policy, changes),
      toPlannedItems(liveOperatorPolicies, operatorPolicy, changes),
      version,
    ),
  }
}

const withPolicies = (liveQueue: Queue, rules: PolicyRules): QueueWithPolicies => ({
  queue: liveQueue,
  policies: resolvePossiblePolicies({queue: liveQueue.name, type: liveQueue.type}, rules),
})

/** Returns the objects of a kind as they will be after the changes. */
export function toPlannedItems(liveItems: readonly JsonObject[], kind: Kind, changes: readonly Change[]): JsonObject[] {
  const kindChanges = changes.filter((change) => change.kind === kind)
  const keys = new Set(kindChanges.map(({item}) => keyOf(kind, item)))
  const unchanged = liveItems.filter((item) => !keys.has(keyOf(kind, item)))
  return [...unchanged, ...kindChanges.filter(({action}) => action !== 'delete').map(({item}) => item)]
}

/** Returns a queue as it will be after its replacement by an item. */
export const toReplacedQueue = (liveQueue: Queue, {type, arguments: args}: JsonObject): Queue => ({
  ...liveQueue,
  ...(type !== undefined && {type: String(type)}),
  arguments: args as JsonObject,
})

const listPolicyKeys = ({policy: userPolicy, operatorPolicy: effectiveOperatorPolicy}: EffectivePolicy) => [
  ...(userPolicy ? [`${policy.name} ${userPolicy.name}`] : []),
  ...(effectiveOperatorPolicy ? [`${operatorPolicy.name} ${effectiveOperatorPolicy.name}`] : []),
]
