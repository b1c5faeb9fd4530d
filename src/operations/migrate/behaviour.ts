import {withDefaultType} from '../../model/behaviour/clients.ts'
import {compareBehaviour} from '../../model/behaviour/compare.ts'
import {compareFutureQueues} from '../../model/behaviour/default_type.ts'
import {derivePreservingPolicies} from '../../model/behaviour/policies.ts'
import {listPossibleSettings} from '../../model/behaviour/settings.ts'
import {createLastingChooser} from '../../model/lasting_exchanges.ts'
import type {NamedPolicy} from '../../model/policy.ts'
import {findChangeRisks} from '../../model/risks/changes.ts'
import {isExempt} from '../../model/risks/exemptions.ts'
import {keyOf} from '../../model/topology.ts'
import {queue} from '../definitions/kinds/index.ts'
import type {DefinitionItem} from '../definitions/kinds/kind.ts'
import {toQueueDefinition} from '../definitions/kinds/queues.ts'
import type {MigratedQueue} from '../definitions/plan/comparison.ts'
import {predictState} from '../definitions/plan/prediction.ts'
import type {Delivery} from '../messages/lasting_exchange.ts'
import {fetchClientFacts, fetchHasRelaxedChecks} from '../state/activity.ts'
import {loadWholeVhost, predictNewVhost} from '../state/load.ts'
import type {ClusterClients} from './sides.ts'

export interface PreservedBehaviour {
  /** The extra policies that the new cluster needs for its queues to behave as on the old one. */
  policies: NamedPolicy[]
  /** The risks and behaviour changes of each queue that the new cluster does not have yet, by `keyOf`. */
  queues: Map<string, MigratedQueue>
  /** The exchange through which each queue on the new cluster receives shovelled messages. */
  deliveries: Delivery[]
}

/** The definitions of one virtual host, adapted to the new cluster. */
export interface TranslatedVhost {
  name: string
  items: readonly DefinitionItem[]
  /** Whether the new cluster has the virtual host already. */
  exists: boolean
  /** The default queue type on the new cluster after the migration. */
  defaultType: string | undefined
}

/**
 * Derives the policies that the queues about to be created on the new cluster need in order to keep their settings from the
 * old one. Queues that already exist on the new cluster are left alone, and checked by `findSwitchRisks` instead.
 */
export async function preserveBehaviour(
  clusters: ClusterClients,
  translated: TranslatedVhost,
): Promise<PreservedBehaviour> {
  const {name: vhost, items} = translated
  const existing = await (translated.exists ? loadWholeVhost : predictNewVhost)(clusters.new, vhost)
  const copied = predictState(
    existing,
    items.map((each) => ({...each, action: 'create'})),
  )
  const allQueues = items.flatMap(({kind, item}) => (kind === queue ? toQueueDefinition(item) : []))
  const chooseExchange = createLastingChooser(copied.topology)
  const deliveries = allQueues.flatMap(({name}) => {
    const exchange = chooseExchange(name)
    return exchange === undefined ? [] : {queue: name, exchange}
  })
  const newQueues = allQueues.filter(({name}) => !existing.findQueue(name))
  if (newQueues.length === 0) return {policies: [], queues: new Map(), deliveries}
  const loaded = await loadWholeVhost(clusters.old, vhost)
  const {activities, declarations: oldDeclarations} = await fetchClientFacts(clusters.old, loaded)
  const hasRelaxedChecks = await fetchHasRelaxedChecks(clusters.new)
  const before = loaded.withConsumers((name) => activities.get(name)?.clients)
  const transitions = newQueues.flatMap((after) =>
    before.findQueue(after.name) ? {before: before.queueState(after.name), after} : [],
  )
  const {rules} = copied.facts
  const target = {vhost, rules, existingQueues: existing.queues, includesFutureQueues: true}
  const policies = derivePreservingPolicies(transitions, target)
  const after = copied.withChanges({rules: {...rules, policies: [...rules.policies, ...policies]}})

  const declarations = {...withDefaultType(oldDeclarations, translated.defaultType), hasRelaxedChecks}
  const vhostBehaviour = compareFutureQueues(before, declarations)
  const queues = new Map<string, MigratedQueue>()
  for (const {name} of newQueues) {
    const activity = activities.get(name)
    if (!activity) continue
    const [from, to] = [before.queueState(name), after.queueState(name)]
    // Messages move when the queue is switched, and the present count says nothing about then.
    const behaviour = compareBehaviour(from, to, {...activity, messages: 'unknown'}, declarations)
    const risks = findChangeRisks(before, after, name).filter((risk) => !isExempt('migrate', risk))
    const effects = {behaviour, expectedSettings: listPossibleSettings(to)}
    queues.set(keyOf({vhost, name}), {effects, risks, vhostBehaviour})
  }
  return {policies, queues, deliveries}
}
