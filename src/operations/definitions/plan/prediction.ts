import {groupBy} from '../../../lib/collections.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {binding, exchange, operatorPolicy, policy, queue, vhost} from '../kinds/index.ts'
import {itemKeyOf, type Kind} from '../kinds/kind.ts'
import {toQueueDefinition} from '../kinds/queues.ts'
import type {Change} from './plan.ts'

export type Step = Pick<Change, 'kind' | 'action' | 'item'>

/** Predicts a virtual host after changes. The creation of an object that exists has no effect. */
export function predictState(state: VhostState, changes: readonly Step[]): VhostState {
  const {rules, topology, vhost: vhostName} = state.facts
  if (changes.some(({kind, action}) => kind === vhost && action === 'delete'))
    return state.withChanges({deletedQueues: state.queues.map(({name}) => name), exchanges: []})
  const changesByKind = groupBy(changes, ({kind}) => kind)
  const apply = <T extends object>(kind: Kind, objects: readonly T[]): readonly T[] => {
    const steps = changesByKind.get(kind)
    if (!steps) return objects
    const byKey = new Map(objects.map((object) => [itemKeyOf(kind, {...object, vhost: vhostName}), object]))
    for (const {action, item} of steps) {
      const key = itemKeyOf(kind, item)
      if (action === 'delete') byKey.delete(key)
      else if (action !== 'create' || !byKey.has(key)) byKey.set(key, item as T)
    }
    return [...byKey.values()]
  }
  const queueChanges = changesByKind.get(queue) ?? []
  const declaredQueues = queueChanges.flatMap(({action, item}) => {
    const live = state.findQueue(String(item.name))
    const isDeclared = action === 'replace' || (action === 'create' && !live)
    return isDeclared ? toQueueDefinition({type: live?.type ?? 'classic', ...item}) : []
  })
  return state.withChanges({
    rules: {
      ...rules,
      policies: apply(policy, rules.policies),
      operatorPolicies: apply(operatorPolicy, rules.operatorPolicies),
    },
    declaredQueues,
    deletedQueues: queueChanges.filter(({action}) => action === 'delete').map(({item}) => String(item.name)),
    ...(topology && changesByKind.has(exchange) && {exchanges: apply(exchange, topology.exchanges)}),
    ...(topology && changesByKind.has(binding) && {bindings: apply(binding, topology.bindings)}),
  })
}
