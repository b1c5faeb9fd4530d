import type {HttpClient} from '../../../src/client/http/client.ts'
import {clock} from '../../../src/lib/clock.ts'
import {findArrivalRisks} from '../../../src/model/risks/arrivals.ts'
import {findChangeRisks} from '../../../src/model/risks/changes.ts'
import type {Risk} from '../../../src/model/risks/risk.ts'
import {findExchangeRisks} from '../../../src/model/risks/routes.ts'
import {emptyVolume, type VhostState} from '../../../src/model/vhost_state.ts'
import {observeQueues} from '../../../src/operations/state/idle_queues.ts'
import {loadVhost} from '../../../src/operations/state/load.ts'
import {measureChangeRisks, measureRisks} from '../../../src/operations/state/risks.ts'
import type {Arrival, Change} from './scenarios.ts'
import {toId} from './testbed.ts'

/** Loads a virtual host as the commands do, and returns the risks of an operation, before exemptions. */
export async function predictRisks(client: HttpClient, vhost: string, operation: Arrival | Change): Promise<Risk[]> {
  if (operation.type === 'arrival') {
    const state = await loadVhost(client, vhost, {queues: [operation.name]})
    return (await measureRisks(client, state, (each) => predictArrival(each, operation))).risks
  }
  const state = await loadVhost(client, vhost, {queues: 'all', exchanges: 'all'})
  const idlePeriods = new Map()
  if (operation.type === 'delete queue' && state.findQueue(operation.name)?.type === 'quorum')
    await observeQueues(client, [{vhost, name: operation.name}], idlePeriods)
  const findRisks = (each: VhostState) => predictChange(each, operation)
  return (await measureChangeRisks(client, state, findRisks, clock.now(), idlePeriods)).risks
}

const predictArrival = (state: VhostState, {name, count, ifRejected}: Arrival) =>
  findArrivalRisks(state, name, {
    messages: count,
    bytes: count * toId(0).length,
    routingKey: name,
    ifRejected,
    elsewhere: emptyVolume,
  })

function predictChange(before: VhostState, change: Change): Risk[] {
  const after = before.withChanges(toChanges(before, change))
  return [
    ...before.queues.flatMap(({name}) => findChangeRisks(before, after, name)),
    ...before.topology.exchanges.flatMap(({name}) => findExchangeRisks(before, after, name)),
  ]
}

function toChanges({facts, topology}: VhostState, change: Change): Parameters<VhostState['withChanges']>[0] {
  switch (change.type) {
    case 'delete queue':
      return {deletedQueues: [change.name]}
    case 'delete exchange':
      return {exchanges: topology.exchanges.filter(({name}) => name !== change.name)}
    case 'delete binding': {
      const {source, destination, key} = change.binding
      const bindings = topology.bindings.filter(
        (each) => each.source !== source || each.destination !== destination || each.routing_key !== key,
      )
      return {bindings}
    }
    case 'replace queue':
      return {declaredQueues: [{...change.queue, durable: true, auto_delete: false}]}
    default: {
      const {kind, ...policy} = change.policy
      const field = kind === 'policies' ? kind : 'operatorPolicies'
      const policies = facts.rules[field].filter(({name}) => name !== policy.name)
      if (change.type !== 'delete policy') policies.push({...policy, vhost: facts.vhost})
      return {rules: {...facts.rules, [field]: policies}}
    }
  }
}
