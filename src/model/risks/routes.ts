import {isObject, type JsonObject, omitUndefined, toCanonicalJson} from '../../lib/json.ts'
import {maxOf} from '../../lib/numbers.ts'
import {type Messages, matchBinding} from '../binding_match.ts'
import {federates} from '../policy.ts'
import {unknownVolume, type VhostState} from '../vhost_state.ts'
import {displacesOthers, findArrivalRisks, findEarliestMs, hasRoom, listDisplaced} from './arrivals.ts'
import {type Hazard, type Risk, toRisk} from './risk.ts'

/** A dead-letter or alternate exchange, or a shovel's destination. `state` is its virtual host before or after a change. */
interface Outlet {
  state: VhostState
  exchange: string
  /** The dead-letter routing key, which replaces the keys of the messages. */
  routingKey?: string | undefined
  /** Returns the ways in which a queue may lose the messages that this exchange routes to it. */
  findHazards: (queue: string) => Hazard[]
}

/** Returns the outlet of an exchange that gets an unknown number of messages with their own routing keys. */
export const toOutlet = (state: VhostState, exchange: string): Outlet => ({
  state,
  exchange,
  findHazards: (target) => findArrivalRisks(state, target, unknownVolume),
})

type RouteHazard = Pick<Risk, 'routingKey' | 'lostTarget' | 'isDeadLettered' | 'delayMs' | 'isBelowLimit' | 'displaced'>

const ranks = {never: 0, possibly: 1, certainly: 2}

/**
 * Returns a hazard if, through `to` instead of `from`, some messages are less certain to reach a queue, or go to queues
 * that drop them sooner. New limits on a queue that stays on the route are left to `findChangeRisks`.
 */
export function findLostRoute(from: Outlet, to: Outlet, contents: readonly Messages[]): RouteHazard | undefined {
  const toSent = ({routingKey}: Outlet, messages: Messages) => ({
    ...messages,
    routingKey: routingKey ?? messages.routingKey,
  })
  const rank = (outlet: Outlet, messages: Messages, counts = outlet.state.isLongLived) =>
    ranks[outlet.state.routing.reachesQueue(outlet.exchange, toSent(outlet, messages), counts)]
  const listTargets = (outlet: Outlet, messages: Messages) =>
    [...outlet.state.routing.findReachableQueues(outlet.exchange, toSent(outlet, messages))].filter(
      outlet.state.isLongLived,
    )
  const samples = [...new Set([...contents, ...listUnboundSamples(from, to, contents)])]
  const unrouted = samples.find((messages) => rank(to, messages) < rank(from, messages))
  if (unrouted) {
    const remaining = new Set(listTargets(to, unrouted))
    const lostTarget = listTargets(from, unrouted).find((target) => !remaining.has(target))
    return {routingKey: toSent(to, unrouted).routingKey, lostTarget}
  }

  const hazards = samples.flatMap((messages): Hazard[] => {
    const [oldTargets, newTargets] = [listTargets(from, messages), new Set(listTargets(to, messages))]
    // An old target may never reach its length limit, so only its time limits lower the requirement.
    const findKeptMs = (target: string) => findEarliestMs(from.findHazards(target).filter(({delayMs}) => delayMs))
    const lostTargets = oldTargets.filter((target) => !newTargets.has(target))
    if (lostTargets.length === 0) return []
    // A delay queue that passed some of the messages on to a lost target does not replace it. Such chains are long.
    const requiredRank = rank(from, messages)
    if (requiredRank < ranks.certainly)
      for (const target of oldTargets) if (delaysFor(from.state, target, lostTargets)) newTargets.delete(target)
    if (newTargets.size === 0) return [{cause: 'dead-letter-route', lostTarget: lostTargets[0]}]
    const requiredMs = maxOf(lostTargets.map(findKeptMs))
    const findEarlier = (target: string) => to.findHazards(target).filter(({delayMs = 0}) => delayMs < requiredMs)
    const results = new Map<string, boolean>()
    const keeps = (target: string) =>
      newTargets.has(target) && results.getOrInsertComputed(target, () => findEarlier(target).length === 0)
    if (rank(to, messages, keeps) >= requiredRank) return []
    const wasLimited = lostTargets.every((target) => findEarliestMs(from.findHazards(target)) === 0)
    return [...newTargets].flatMap((target) =>
      findEarlier(target).map((hazard) => {
        const isOverflow = displacesOthers(hazard) || hazard.cause === 'rejection'
        return {...hazard, isBelowLimit: wasLimited && isOverflow && hasRoom(to.state, target)}
      }),
    )
  })
  if (hazards.length === 0) return undefined
  const isBelowLimit = hazards.every((hazard) => hazard.isBelowLimit)
  return {isDeadLettered: true, delayMs: findEarliestMs(hazards), isBelowLimit, lostTarget: hazards[0]?.lostTarget}
}

const delaysFor = (state: VhostState, name: string, targets: readonly string[]) =>
  state.mayDelay(name) && state.deadLetterRoute(name)?.queues.some((each) => targets.includes(each))

/** Returns a hazard if messages from an outlet may displace older ones in `targets` or their dead-letter queues. */
export function findDisplacement({state, findHazards}: Outlet, targets: readonly string[]): RouteHazard | undefined {
  const displaced = targets.flatMap((target) => listDisplaced(target, findHazards(target)))
  return displaced.length > 0 ? {displaced, isBelowLimit: displaced.every((name) => hasRoom(state, name))} : undefined
}

/**
 * Builds messages that match the bindings which a change removes from a route. A message with an unknown key would not
 * reveal the loss, because it is `possibly` routed both before and after.
 */
function listUnboundSamples(from: Outlet, to: Outlet, contents: readonly Messages[]): Messages[] {
  return from.state.routing.listLostBindings(from.exchange, to.state.routing, to.exchange).flatMap((binding) =>
    contents.map((messages) => {
      const hasHeaders = from.state.routing.findExchange(binding.source)?.type === 'headers'
      if ((from.routingKey ?? messages.routingKey) !== undefined && !hasHeaders) return messages
      const mayHaveKey = () => matchBinding('topic', binding, messages) !== 'never'
      const routingKey = messages.routingKey ?? (mayHaveKey() ? binding.routing_key : undefined)
      return {...messages, routingKey, headers: binding.arguments}
    }),
  )
}

/**
 * Finds the risks from changes to an exchange's alternate exchange, and from stopping its federation links. Any update
 * of the exchange's policy restarts the links (seen on 4.2.5).
 *
 * @param before the current virtual host, loaded with all exchanges and bindings
 * @see https://www.rabbitmq.com/docs/ae
 */
export function findExchangeRisks(before: VhostState, after: VhostState, name: string): Risk[] {
  if (before.routing.lastingExchanges.has(name)) return []
  const {policy = null, possiblePolicies = [policy]} = after.routing.findExchange(name) ?? {}
  return possiblePolicies.flatMap((each) => findRisksUnderPolicy(before, after, name, each))
}

function findRisksUnderPolicy(before: VhostState, after: VhostState, name: string, policy: string | null): Risk[] {
  const [exchange, successor] = [before.routing.findExchange(name), after.routing.findExchange(name)]
  const serialize = (state: VhostState, {type = '', arguments: args = {}}, policyName?: string | null) =>
    toCanonicalJson([type, args, findPolicy(state, policyName) ?? null])
  const risks = findLinkRisks(
    before,
    name,
    () => serialize(before, exchange ?? {}, exchange?.policy) !== serialize(after, successor ?? {}, policy),
  )
  const [from, to] = [before.routing.findAlternateExchange(name), after.routing.findAlternateExchange(name, policy)]
  if (!successor) return risks
  const hazards: (RouteHazard | undefined)[] = []
  if (from !== undefined)
    hazards.push(to === undefined ? {} : findLostRoute(toOutlet(before, from), toOutlet(after, to), [{}]))
  if (to !== undefined && to !== from) {
    const targets = [...after.routing.findReachableQueues(to)].filter(after.isLongLived)
    hazards.push(findDisplacement(toOutlet(after, to), targets))
  }
  const fields = from === to ? [] : [{path: 'alternate-exchange', ...omitUndefined({from, to})}]
  const object = {kind: 'exchange', vhost: before.facts.vhost, name} as const
  return risks.concat(
    hazards.flatMap((each) => (each ? toRisk(object, {...each, cause: 'alternate-exchange', fields}) : [])),
  )
}

const findPolicy = (state: VhostState, policyName: string | null | undefined) =>
  state.facts.rules.policies.find(({name}) => name === policyName)

/**
 * Finds the risk of message loss from stopping federation links of an exchange. Unless `resource-cleanup-mode` is
 * `never`, a link deletes its queue on the upstream, with its messages (rabbit_federation_exchange_link.erl).
 *
 * @param isStopped whether the link to the named upstream stops. It is called without a name if the upstreams are
 *   unknown.
 */
export function findLinkRisks(state: VhostState, name: string, isStopped: (upstream?: string) => boolean): Risk[] {
  const definition = findPolicy(state, state.routing.findExchange(name)?.policy)?.definition ?? {}
  const {'federation-upstream': single, 'federation-upstream-set': set} = definition
  // The default exchange and internal exchanges cannot be federated.
  if (!federates(definition) || name === '' || state.routing.findExchange(name)?.internal) return []
  const {vhost, upstreams = 'unknown'} = state.facts
  const risk = toRisk({kind: 'exchange', vhost, name}, {cause: 'federation', when: 'now'})
  if (upstreams === 'unknown') return isStopped() ? [risk] : []
  const members = upstreams.find((each) => each.component === 'federation-upstream-set' && each.name === set)?.value
  const isUsed = (upstream: string) =>
    set === 'all' ||
    'federation-upstream-pattern' in definition ||
    upstream === single ||
    [members].flat().some((each) => isObject(each) && each.upstream === upstream)
  const names = upstreams.filter(deletesBuffer).map((each) => String(each.name))
  return names.some((upstream) => isUsed(upstream) && isStopped(upstream)) ? [risk] : []
}

/** Whether a runtime parameter is a federation upstream whose exchange links delete their queue when they stop. */
export const deletesBuffer = ({component, value}: JsonObject): boolean =>
  component === 'federation-upstream' && !(isObject(value) && value['resource-cleanup-mode'] === 'never')
