import {groupBy} from '../../lib/collections.ts'
import {omitUndefined, toCanonicalJson} from '../../lib/json.ts'
import {listPossiblePolicies} from '../behaviour/settings.ts'
import {findDeadLetterRoute} from '../dead_letters.ts'
import {type EffectivePolicy, resolvePossiblePolicies} from '../effective_policy.ts'
import {hasStaleCounts, isAvailable} from '../queue_counts.ts'
import {lengthLimits, Retention, timeLimits} from '../retention.ts'
import type {VhostState, Volume} from '../vhost_state.ts'
import {
  findDeadLetterHazards,
  findOverflows,
  followDeadLetters,
  hasRoom,
  withMetadata,
  withNextMessage,
} from './arrivals.ts'
import {type Hazard, type Risk, toQueueRisks} from './risk.ts'
import {findDisplacement, findLostRoute} from './routes.ts'

/** A queue before and after a change. If several policies may apply, each pair of settings has its own. */
interface Transition {
  name: string
  before: VhostState
  after: VhostState
  from: Retention
  to: Retention
  /** Whether the queue is replaced or migrated, so that its messages move to a new queue of the same name. */
  isMoved: boolean
}

/**
 * Finds the risks from deleting a queue, or changing its settings or its dead-letter route, under the worst policy.
 *
 * @param before must include the queue and, if it has or gets a dead-letter exchange, all routes
 * @param after a result of `before.withChanges`, or a virtual host of another cluster
 */
export function findChangeRisks(before: VhostState, after: VhostState, name: string): Risk[] {
  const {queue} = before.queueState(name)
  const successor = after.findQueue(name)
  const isMoved = successor !== queue
  // A shovel cannot drain a stream or an unavailable queue.
  const isDiscarded = !successor || (isMoved && (queue.type === 'stream' || !isAvailable(queue)))
  const hazards = isDiscarded ? findDeletionHazards(before, name) : []
  const pairs = successor ? listRetentionPairs(before, after, name, isMoved) : []
  for (const [from, to] of pairs) {
    const transition = {name, before, after, from, to, isMoved}
    const finders = [findLengthHazards, findLimitHazards, findDeadLetterChanges, findNewTargetHazards]
    const found = finders.flatMap((find) => find(transition))
    hazards.push(...found.map((hazard): Hazard => (pairs.length > 1 ? {...hazard, messages: 'unknown'} : hazard)))
  }
  return toQueueRisks(before, name, hazards)
}

/**
 * Whether a change lowers a queue's length limit below its last known backlog, so that the queue dead-letters its
 * oldest messages. False if the queue is replaced or deleted.
 */
export function deadLettersExcess(before: VhostState, after: VhostState, name: string): boolean {
  const messages = before.lastCount(name)
  if (messages === 0 || after.findQueue(name) !== before.findQueue(name)) return false
  const usage = {'max-length': messages, 'max-length-bytes': before.volume(name).bytes}
  const isNewlyExceeded = (from: Retention, to: Retention) =>
    lengthLimits.some((each) => to.limit(each) < Number(usage[each]) && to.limit(each) < from.limit(each))
  return listRetentionPairs(before, after, name, false).every(
    ([from, to]) => to.dropsOldest && to.deadLetterExchange !== undefined && isNewlyExceeded(from, to),
  )
}

/** Only a queue proven empty and without consumers is safe to delete: one in use may get a message at any moment. */
function findDeletionHazards(state: VhostState, name: string): Hazard[] {
  const {queue} = state.queueState(name)
  const activity = state.facts.activity?.get(name)
  const messages = state.lastCount(name)
  const hazard = {cause: 'deletion', when: 'now'} as const
  if (messages !== 0) return [{...hazard, messages}]
  if (state.consumers(name) === 'unknown')
    return [{...hazard, detail: 'may have consumers', remedy: 'check yourself that it is unused'}]
  if (state.consumers(name) !== 0) return [{...hazard, detail: 'has consumers', remedy: 'stop its consumers'}]
  if (activity === 'active')
    return [{...hazard, detail: 'was used during the check, so it may hold messages', remedy: 'stop its clients'}]
  if (activity === 'unchecked') return [{...hazard, detail: 'was not checked, so it may hold messages'}]
  if (activity === 'idle' || !hasStaleCounts(queue)) return []
  const source = queue.type === 'quorum' ? 'Raft state' : 'current count'
  const detail = `cannot be proven empty, because the broker does not report its ${source}`
  return [{...hazard, detail, remedy: 'check yourself that it is unused'}]
}

function listRetentionPairs(before: VhostState, after: VhostState, name: string, isMoved: boolean) {
  const {queue, rules} = before.queueState(name)
  const current = listPossiblePolicies({queue, rules}).map((policy) => new Retention(queue, policy, rules.version))
  if (!isMoved && serializePolicies(before, name) === serializePolicies(after, name))
    return current.map((from) => [from, from] as const)
  const rivals = isMoved ? [] : listInterimPolicies(before, after, name)
  const next = [...after.possibleRetentions(name), ...rivals.map((each) => new Retention(queue, each, rules.version))]
  return current.flatMap((from) => next.map((to) => [from, to] as const))
}

/** When policies of equal priority are changed one by one, any of them may apply meanwhile, unless the winner stays. */
function listInterimPolicies(before: VhostState, after: VhostState, name: string): EffectivePolicy[] {
  const {queue, rules} = before.queueState(name)
  const tied = resolvePossiblePolicies({queue: name, type: queue.type}, rules)
  const [outcome, rival] = after.possiblePolicies(name)
  const stays = (list: 'policy' | 'operatorPolicy', reported: string | null | undefined) =>
    new Set(tied.map((each) => each[list])).size === 1 || (!rival && reported && outcome?.[list]?.name === reported)
  return stays('policy', queue.policy) && stays('operatorPolicy', queue.operator_policy) ? [] : tied
}

/** If several policies may apply, patterns are included, because a changed one may put another policy into effect. */
function serializePolicies(state: VhostState, name: string): string {
  return toCanonicalJson(
    state
      .possiblePolicies(name)
      .map(({definition, policy, operatorPolicy}, _, all) =>
        all.length > 1 ? [definition, policy?.pattern ?? '', operatorPolicy?.pattern ?? ''] : definition,
      ),
  )
}

const toFields = ({from, to}: Transition, ...paths: Parameters<Retention['get']>[0][]): Risk['fields'] =>
  paths
    .filter((path) => from.get(path) !== to.get(path))
    .map((path) => ({path, ...omitUndefined({from: from.get(path), to: to.get(path)})}))

function findLengthHazards(transition: Transition): Hazard[] {
  const {name, before, after, from, to, isMoved} = transition
  // A classic queue applies a new length limit before it switches from dropping messages to rejecting them.
  const dropsOnce = !isMoved && before.findQueue(name)?.type === 'classic' && from.dropsOldest
  const addsMetadata = to.countsMetadata && !from.countsMetadata
  const volume = addsMetadata ? withMetadata(before.volume(name)) : before.volume(name)
  return lengthLimits.flatMap((cause) => {
    const findExcess = (each: Volume) => findOverflows(to, each).find((hazard) => hazard.cause === cause)
    const excess = findExcess(volume)
    const isLower = to.limit(cause) < (from.dropsOldest ? from.limit(cause) : Number.POSITIVE_INFINITY)
    const fillsSooner = isLower || (addsMetadata && cause === 'max-length-bytes' && Number.isFinite(to.limit(cause)))
    if (!fillsSooner || !(to.dropsOldest || (dropsOnce && excess))) return []
    const fields = toFields(transition, cause, 'overflow')
    const hazard = {...excess, cause, fields, detail: undefined, isBelowLimit: !findExcess(withNextMessage(volume))}
    if (hazard.isBelowLimit) return hazard
    return excess ? followExcess(transition, hazard) : followDeadLetters(after, name, to, hazard)
  })
}

/** The excess is safe only if it is certain to reach dead-letter queues that have no limits and are not changing. */
function followExcess(transition: Transition, hazard: Hazard): Hazard[] {
  const {name, after, to} = transition
  const remaining = followDeadLetters(after, name, to, hazard)
  if (remaining.length > 0) return remaining.map((each) => ({...each, delayMs: 0}))
  // The excess leaves at once, so its route must not be changing at the same moment.
  const detail = 'dead-letters its excess while its dead-letter route or queue is changing'
  return hasStableTargets(transition) ? [] : [{...hazard, messages: 'unknown', delayMs: 0, detail}]
}

function findLimitHazards(transition: Transition): Hazard[] {
  const {name, before, after, from, to} = transition
  const stricterLimits = [...timeLimits, 'delivery-limit' as const].filter((each) => to.limit(each) < from.limit(each))
  const hazards = stricterLimits.flatMap((cause) => {
    // The delivery limit has a default.
    const fields = [{path: cause, ...omitUndefined({from: from.get(cause), to: to.get(cause) ?? to.limit(cause)})}]
    const hazard = {cause, fields, delayMs: cause === 'delivery-limit' ? 0 : to.limit(cause)}
    return cause === 'expires' ? hazard : followDeadLetters(after, name, to, hazard)
  })
  // Seen on 3.13.7 and 4.2.5. Publishers keep a delay queue alive by declaring it before each message.
  const becomesQuorum = before.findQueue(name)?.type !== 'quorum' && after.findQueue(name)?.type === 'quorum'
  if (becomesQuorum && Number.isFinite(to.limit('expires')) && !(Number(before.consumers(name)) > 0))
    hazards.push({cause: 'expiry-renewal', delayMs: to.limit('expires')})
  return hazards
}

function findDeadLetterChanges(transition: Transition): Hazard[] {
  const {from, to} = transition
  if (from.deadLetterExchange === undefined) return []
  const hazards: Hazard[] =
    to.deadLetterExchange === undefined
      ? [{cause: 'dead-letter-exchange', fields: toFields(transition, 'dead-letter-exchange')}]
      : [...findRouteHazards(transition), ...findRejectingTargets(transition)]
  if (from.deadLettersAtLeastOnce && !to.deadLettersAtLeastOnce) {
    const fields = [{path: 'dead-letter-strategy', from: 'at-least-once', to: 'at-most-once'}]
    hazards.push({cause: 'dead-letter-strategy', when: 'now', fields})
  } else if (from.deadLettersAtLeastOnce) hazards.push(...findHeldHazards(transition))
  // Without reject-publish-dlx, the messages of publishers that ignore rejections are gone.
  if (from.deadLettersRejections && to.mayReject && !to.deadLettersRejections)
    hazards.push({cause: 'rejection', fields: toFields(transition, 'overflow')})
  return hazards
}

/**
 * With at-least-once dead-lettering, a queue holds its undelivered dead letters. Shovels cannot move them, and the TTL
 * of a new dead-letter queue may expire them.
 */
function findHeldHazards(transition: Transition): Hazard[] {
  const {name, before, after, from, to, isMoved} = transition
  if (keepsRoute(transition)) return []
  const route = findDeadLetterRoute({name, retention: from}, before.routing, before.isLongLived)
  const newTargets = listTargets(after, name, to).filter((target) => !route?.queues.includes(target))
  // Following a chain of delay queues, as Celery has, takes seconds.
  if (!isMoved && newTargets.length === 0) return []
  const mayRefuse = (target: string) =>
    toOutlet(before, name, from)
      .findHazards(target)
      .some(({cause}) => cause === 'rejection' || cause === 'dead-letter-route')
  if (route?.arrival === 'certainly' && !route.queues.some(mayRefuse)) return []
  if (isMoved) return [{cause: 'dead-letter-strategy', when: 'now'}]
  const timeouts = newTargets
    .flatMap(toOutlet(after, name, to).findHazards)
    .filter(({delayMs}) => delayMs !== undefined)
  return timeouts.map(({delayMs = 0}) => ({cause: 'dead-letter-route', isDeadLettered: true, delayMs}))
}

const toOutlet = (state: VhostState, name: string, retention: Retention) => ({
  state,
  exchange: String(retention.deadLetterExchange),
  routingKey: retention.deadLetterKey,
  findHazards: (target: string) => findDeadLetterHazards(state, name, target, retention.deadLetterKey),
})

const listTargets = (state: VhostState, name: string, retention: Retention) =>
  findDeadLetterRoute({name, retention}, state.routing, state.isLongLived)?.queues ?? []

function findNewTargetHazards(transition: Transition): Hazard[] {
  const {name, before, after, from, to} = transition
  if (to.deadLetterExchange === undefined) return []
  const sendsMore =
    to.deadLettersRejections &&
    (!from.deadLettersRejections || lengthLimits.some((each) => to.limit(each) < from.limit(each)))
  if (!sendsMore && keepsRoute(transition)) return []
  const oldTargets = new Set(sendsMore || from.deadLetterExchange === undefined ? [] : listTargets(before, name, from))
  const targets = listTargets(after, name, to).filter((target) => !oldTargets.has(target))
  const displacement = findDisplacement(toOutlet(after, name, to), targets)
  const fields = toFields(transition, 'dead-letter-exchange', 'dead-letter-routing-key', 'overflow')
  const detail = 'dead-letters to a queue that may be full'
  return displacement ? [{...displacement, cause: 'dead-letter-route', fields, detail}] : []
}

/** Returns a hazard for each remaining dead-letter queue that starts to reject publishes, or rejects them sooner. */
function findRejectingTargets({name, before, after, from, to}: Transition): Hazard[] {
  if (to.deadLettersAtLeastOnce || !after.hasRejectingQueues) return []
  const oldTargets = new Set(listTargets(before, name, from))
  return listTargets(after, name, to).flatMap((target) => {
    if (!oldTargets.has(target) || !after.possibleRetentions(target).some((each) => each.mayReject)) return []
    const [queue, successor] = [before.findQueue(target), after.findQueue(target)]
    // A quorum queue accepts messages beyond its limit.
    const becomesClassic = queue?.type !== 'classic' && successor?.type === 'classic'
    const rejectsSooner = ([old, next]: readonly [Retention, Retention]) =>
      next.mayReject &&
      (becomesClassic || old.dropsOldest || lengthLimits.some((each) => next.limit(each) < old.limit(each)))
    if (!listRetentionPairs(before, after, target, queue !== successor).some(rejectsSooner)) return []
    const detail = `loses the dead letters that '${target}' rejects when it is full`
    return {cause: 'dead-letter-route', detail, isBelowLimit: hasRoom(after, target, before)}
  })
}

/** This quick test for an unchanged route saves simulating the routing, which takes seconds for thousands of queues. */
const keepsRoute = ({name, before, after, from, to, isMoved}: Transition): boolean =>
  !isMoved &&
  from.deadLetterExchange === to.deadLetterExchange &&
  from.deadLetterKey === to.deadLetterKey &&
  after.hasRoutesOf(before, String(to.deadLetterExchange)) &&
  JSON.stringify(before.routing.listBoundMessages(name)) === JSON.stringify(after.routing.listBoundMessages(name))

function hasStableTargets(transition: Transition): boolean {
  const {name, before, after, to} = transition
  const isUnlimited = (target: string) =>
    [before, after]
      .flatMap((state) => state.possibleRetentions(target))
      .every((each) => !each.mayReject && each.listDroppingLimits().length === 0)
  return keepsRoute(transition) && listTargets(after, name, to).every(isUnlimited)
}

const describeLostTarget = (target: string | undefined) => target && `loses its dead-letter route to '${target}'`

/**
 * Extends `risks` along chains of delay queues: if the dead letters of B will be lost, and A dead-letters to B, the
 * messages that now wait in A are at risk too.
 */
export function findDelayedRisks(before: VhostState, after: VhostState, risks: readonly Risk[]): Risk[] {
  const isBroken = ({cause}: Risk) => cause === 'dead-letter-route' || cause === 'dead-letter-exchange'
  // Only a delay queue dead-letters all that it gets.
  const reached = new Map(
    risks.filter((risk) => isBroken(risk) && before.mayDelay(risk.name)).map((risk) => [risk.name, risk]),
  )
  if (reached.size === 0) return []
  const routes = before.queues
    .filter(({name}) => after.findQueue(name) && before.mayDelay(name))
    .flatMap(({name}) =>
      after
        .possibleRetentions(name)
        .flatMap((each) => listTargets(before, name, each).map((target) => ({name, target}))),
    )
  const routesByTarget = groupBy(routes, ({target}) => target)
  const found: Risk[] = []
  // Iterating over a Map also visits the entries added during the iteration.
  for (const [target, risk] of reached)
    for (const {name} of routesByTarget.get(target) ?? []) {
      if (reached.has(name)) continue
      reached.set(name, risk)
      const detail =
        describeLostTarget(risk.lostTarget) ?? `delays messages for '${risk.name}', which loses its dead-letter route`
      found.push(...toQueueRisks(before, name, [{cause: 'dead-letter-route', detail}]))
    }
  return found
}

function findRouteHazards(transition: Transition): Hazard[] {
  if (keepsRoute(transition)) return []
  const {name, before, after, from, to, isMoved} = transition
  const fields = toFields(transition, 'dead-letter-exchange', 'dead-letter-routing-key')
  // A shovel can deliver messages with any key, whatever the bindings of the queue.
  const contents = [{routingKey: name}, ...before.routing.listBoundMessages(name), ...(isMoved ? [{}] : [])]
  const lostRoute = findLostRoute(toOutlet(before, name, from), toOutlet(after, name, to), contents)
  const key = isMoved && fields.length === 0 ? lostRoute?.routingKey : undefined
  const detail =
    key === undefined
      ? describeLostTarget(lostRoute?.lostTarget)
      : `has no dead-letter route for the routing key '${key}'`
  const hazards: Hazard[] = lostRoute ? [{...lostRoute, cause: 'dead-letter-route', fields, detail}] : []
  if (!isMoved) return hazards
  const kept = new Set([...listTargets(after, name, to), ...before.routing.queuesWithUnknownBindings])
  const lost = listTargets(before, name, from).find((target) => !kept.has(target))
  if (lost === undefined) return hazards
  return [{cause: 'dead-letter-queue', fields, detail: `does not dead-letter to '${lost}'`}, ...hazards]
}
