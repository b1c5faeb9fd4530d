import * as overview from '../../client/api/overview.js'
import {fetchPolicyRules} from '../../client/api/policies/rules.js'
import type {HttpClient} from '../../client/http/client.js'
import type {BehaviourChange} from '../../model/behaviour/change.js'
import {compareBehaviour} from '../../model/behaviour/compare.js'
import {derivePreservingPolicies} from '../../model/behaviour/policies.js'
import type {QueueState} from '../../model/behaviour/settings.js'
import type {PolicyRules} from '../../model/effective_policy.js'
import type {NamedPolicy} from '../../model/policy.js'
import {operatorPolicy, policy, queue} from '../definitions/kinds/index.js'
import type {DefinitionItem, Kind} from '../definitions/kinds/kind.js'
import {toPolicyRules} from '../definitions/kinds/policies.js'
import {toQueueDefinition} from '../definitions/kinds/queues.js'
import {fetchDefaultType} from '../definitions/plan/behaviour.js'
import {keyOf} from '../snapshot/snapshot.js'
import {fetchActivity, fetchHasRelaxedChecks, fetchQueueStates, withoutTemporaryPolicies} from '../state/activity.js'
import type {ClusterClients} from './sides.js'

/** How a queue will behave on the new cluster. */
interface MigratedQueue {
  after: QueueState
  behaviour: BehaviourChange[]
}

export interface PreservedBehaviour {
  /** The policies that the new cluster needs besides the translated ones. */
  policies: NamedPolicy[]
  /** The queues that the new cluster does not have yet, by `keyOf`. */
  queues: Map<string, MigratedQueue>
}

/** The translated definitions of one virtual host. */
export interface TranslatedVhost {
  name: string
  items: readonly DefinitionItem[]
  /** Whether the new cluster has it already. */
  exists: boolean
  /** The result of `resolveDefaultType` there, after the migration. */
  defaultType: string | undefined
}

/**
 * Compares the queues that the new cluster is about to get with those of the old one, and derives the policies that
 * preserve their settings. What the new cluster has already stays as it is; `findSwitchBlocker` checks those queues.
 */
export async function preserveBehaviour(
  clusters: ClusterClients,
  vhosts: readonly TranslatedVhost[],
): Promise<PreservedBehaviour> {
  const results: PreservedBehaviour[] = []
  for (const translated of vhosts) results.push(await preserveInVhost(clusters, translated))
  return {
    policies: results.flatMap(({policies}) => policies),
    queues: new Map(results.flatMap(({queues}) => [...queues])),
  }
}

async function preserveInVhost(clusters: ClusterClients, translated: TranslatedVhost): Promise<PreservedBehaviour> {
  const {name, items} = translated
  const itemsOf = (selectedKind: Kind) => items.flatMap(({kind, item}) => (kind === selectedKind ? [item] : []))
  const existing = await fetchExisting(clusters.new, translated)
  const newQueues = itemsOf(queue).filter((item) => !existing.queues.has(String(item.name)))
  if (newQueues.length === 0) return {policies: [], queues: new Map()}
  const [oldStates, activities, oldDefaultType, hasRelaxedChecks] = await Promise.all([
    fetchQueueStates(clusters.old, name),
    fetchActivity(clusters.old, name),
    fetchDefaultType(clusters.old, name),
    fetchHasRelaxedChecks(clusters.new),
  ])
  const transitions = newQueues.map(toQueueDefinition).flatMap((after) => {
    const before = oldStates.get(after.name)
    return before ? [{before, after}] : []
  })
  const translatedRules = toPolicyRules(itemsOf(policy), itemsOf(operatorPolicy), existing.rules.version)
  const rules = addMissingPolicies(existing.rules, translatedRules)
  const existingQueues = [...existing.queues.values()].map((state) => state.queue)
  const policies = derivePreservingPolicies(transitions, {
    vhost: name,
    rules,
    existingQueues,
    includesFutureQueues: true,
  })

  const finalRules = {...rules, policies: [...rules.policies, ...policies]}
  const declarations = {defaultType: {before: oldDefaultType, after: translated.defaultType}, hasRelaxedChecks}
  const queues = new Map<string, MigratedQueue>()
  for (const transition of transitions) {
    const after = {queue: transition.after, rules: finalRules}
    const activity = activities.get(after.queue.name)
    if (!activity) continue
    // Messages move when the queue is switched, and the present count says nothing about then.
    const behaviour = compareBehaviour(transition.before, after, {...activity, messages: 'unknown'}, declarations)
    queues.set(keyOf({vhost: name, name: after.queue.name}), {after, behaviour})
  }
  return {policies, queues}
}

async function fetchExisting(client: HttpClient, {name, exists}: TranslatedVhost) {
  if (!exists) {
    const {rabbitmq_version: version} = await overview.get(client)
    return {queues: new Map<string, QueueState>(), rules: toPolicyRules([], [], version)}
  }
  const [queues, rules] = await Promise.all([fetchQueueStates(client, name), fetchPolicyRules(client, name)])
  return {queues, rules: withoutTemporaryPolicies(rules)}
}

function addMissingPolicies(existing: PolicyRules, translated: PolicyRules): PolicyRules {
  const merge = (key: 'policies' | 'operatorPolicies') => [
    ...existing[key],
    ...translated[key].filter(({name}) => !existing[key].some((policy) => policy.name === name)),
  ]
  return {...existing, policies: merge('policies'), operatorPolicies: merge('operatorPolicies')}
}
