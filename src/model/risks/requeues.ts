import type {Messages} from '../binding_match.ts'
import type {Retention} from '../retention.ts'
import type {VhostState} from '../vhost_state.ts'
import {findDeadLetterHazards, listDisplaced, startPath} from './arrivals.ts'
import {isExempt} from './exemptions.ts'
import {type Risk, toQueueRisks} from './risk.ts'

/** Whether messages are dead-lettered or lost if requeueing them exceeds the delivery limit of their quorum queue. */
export interface RequeueOutcome {
  /** The queues that keep the dead-lettered messages. Empty if the messages may be lost, which `risks` then explains. */
  deadLetterQueues: string[]
  risks: Risk[]
}

/**
 * Predicts what happens if all messages of a quorum queue exceed its delivery limit, under the worst possible policy.
 *
 * @param state the virtual host, loaded with the queue and the routes of its dead-letter exchanges
 * @param contents the routing keys of the messages; by default, any
 * @see https://www.rabbitmq.com/docs/quorum-queues#poison-message-handling
 */
export function followExceededLimit(
  state: VhostState,
  name: string,
  contents: readonly Messages[] = [{}],
): RequeueOutcome {
  const outcomes = state.possibleRetentions(name).flatMap((retention) => {
    const {deadLetterKey: routingKey} = retention
    const deadLetters = routingKey === undefined ? contents : [{routingKey}]
    return deadLetters.map((messages) => followRoute(state, name, retention, messages))
  })
  const risks = outcomes.flatMap((outcome) => outcome.risks)
  const targets = new Set(outcomes.flatMap((outcome) => outcome.deadLetterQueues))
  return {deadLetterQueues: risks.length > 0 ? [] : [...targets], risks}
}

function followRoute(state: VhostState, name: string, retention: Retention, messages: Messages): RequeueOutcome {
  const {deadLetterExchange: exchange} = retention
  const toLoss = (displaced: string[]) => ({
    deadLetterQueues: [],
    risks: toQueueRisks(state, name, [{cause: 'requeue', displaced}]),
  })
  if (exchange === undefined) return toLoss([])
  const path = {...startPath(name), volume: state.volume(name)}
  const keeping = new Set<string>()
  const displaced: string[] = []
  const rejecting: string[] = []
  for (const target of state.findReceivers(exchange, messages)) {
    const hazards = findDeadLetterHazards(state, name, target, messages.routingKey, path)
    const risks = toQueueRisks(state, target, hazards).filter((risk) => !isExempt('move', risk))
    if (risks.length === 0) keeping.add(target)
    if (risks.some(({cause}) => cause === 'rejection')) rejecting.push(target)
    displaced.push(...listDisplaced(target, risks))
  }
  const isKept = state.routing.reachesQueue(exchange, messages, (target) => keeping.has(target)) === 'certainly'
  if (!isKept || displaced.length > 0) return toLoss([...displaced, ...rejecting])
  return {deadLetterQueues: [...keeping], risks: []}
}

/** Infers the routing keys in a queue from its bindings, or else its name. `state` must have all routes. */
export function inferContents(state: VhostState, name: string): Messages[] {
  const bound = state.routing.listBoundMessages(name)
  return bound.length > 0 ? bound : [{routingKey: name}]
}
