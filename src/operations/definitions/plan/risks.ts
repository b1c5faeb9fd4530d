import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy, groupValues} from '../../../lib/collections.ts'
import {omitFields} from '../../../lib/json.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {resolvePossiblePolicies} from '../../../model/effective_policy.ts'
import {affectsRoutes} from '../../../model/policy.ts'
import {hasRoom} from '../../../model/risks/arrivals.ts'
import {findChangeRisks, findDelayedRisks} from '../../../model/risks/changes.ts'
import {dependsOnBacklog, isExempt} from '../../../model/risks/exemptions.ts'
import {type Risk, toQueueRisks, toRiskKey} from '../../../model/risks/risk.ts'
import {findExchangeRisks} from '../../../model/risks/routes.ts'
import type {QueueRecord, VhostState} from '../../../model/vhost_state.ts'
import {type IdlePeriods, observeQueues} from '../../state/idle_queues.ts'
import {loadVhost, type Needs, withoutTemporaryPolicies} from '../../state/load.ts'
import {orderPolicyChanges} from '../apply/policy_order.ts'
import {binding, exchange, operatorPolicy, policy, queue, vhost} from '../kinds/index.ts'
import type {Kind} from '../kinds/kind.ts'
import {toMap} from '../kinds/values.ts'
import {toResourceRef} from './live_state.ts'
import {type Change, isPolicyKind, replacesQueue, vhostNameOf} from './plan.ts'
import {predictState, type Step} from './prediction.ts'
import {findReplacementRisks} from './replacement_risks.ts'

/** Whether a change deletes or replaces a queue, an exchange, a binding or a virtual host. */
export const removesObject = ({kind, action}: Step): boolean =>
  [queue, exchange, binding, vhost].includes(kind) && (action === 'replace' || action === 'delete')

/** Whether checking a change for message loss needs a `VhostState`: it changes a policy, or `removesObject` is true. */
export const needsState = (change: Step): boolean => isPolicyKind(change.kind) || removesObject(change)

/** Loads the policies and queues of a virtual host, and its exchanges and bindings if `changes` may affect routing. */
export async function loadPlanState(
  client: HttpClient,
  name: string,
  changes: readonly Step[],
  listedQueues?: Needs['listedQueues'],
): Promise<VhostState> {
  const setsRoute = ({item}: Step) => affectsRoutes(toMap(item.definition))
  const routes = changes.some((change) => removesObject(change) || setsRoute(change)) ? 'all' : []
  return withoutTemporaryPolicies(await loadVhost(client, name, {queues: 'all', exchanges: routes, listedQueues}))
}

/**
 * Starts or continues to watch the quorum queues that `changes` delete without a risk. Their counts lag, so 0 means
 * empty only after an idle period. All virtual hosts are watched together, so that rmqctl waits only once.
 */
export async function observeDeletedQueues(client: HttpClient, changes: readonly Change[], known: IdlePeriods) {
  const deletions = changes.filter(({action, effects}) => action === 'delete' && !effects.hasRisk)
  const deleted = await mapConcurrently(deletions, async ({kind, item}) => {
    if (kind !== vhost) return kind === queue ? [item] : []
    const listed = await queues.list(client, String(item.name), ['name', 'type'])
    return listed.map(({name, type}) => ({vhost: String(item.name), name, type}))
  })
  const quorumQueues = deleted.flat().filter(({type}) => type === 'quorum')
  return observeQueues(client, quorumQueues.map(toResourceRef), known)
}

/** Finds the risks of all pending `changes` of a virtual host together, since one may restore what another breaks. */
export function findPlanRisks(before: VhostState, changes: readonly Change[]): Risk[] {
  const forecast = createForecast(before, changes)
  const {after} = forecast
  const exchangeRisks = findPlanExchangeRisks(forecast)
  const candidates = selectExposedQueues(before, after, changes).map((live) => ({
    live,
    found: findQueueRisks(forecast, live),
  }))
  const queueRisks = candidates.flatMap(({live, found}) => omitExemptRisks(forecast, live, found))
  // A risk that is exempt for an empty queue still endangers the messages that delay queues hold for that queue.
  const backlogRisks = candidates.flatMap(({found}) => found.map(({risk}) => risk)).filter(dependsOnBacklog)
  const delayedRisks = findDelayedRisks(before, after, backlogRisks).filter(({name}) => !before.isEmpty(name))

  const changeRisks = [...queueRisks, ...delayedRisks, ...exchangeRisks]
  const replacementRisks = findReplacementRisks(before, after, changes)
  const displacementRisks = findDisplacementRisks(before, [...changeRisks, ...replacementRisks])
  return [...groupValues(changeRisks, toRiskKey).map(([first]) => first), ...replacementRisks, ...displacementRisks]
}

/** A virtual host's current state, and its predicted states during and after a plan. */
interface Forecast {
  before: VhostState
  /** The predicted states of the virtual host while the plan is partly applied. */
  stages: VhostState[]
  after: VhostState
  /** Like `after`, if replaced queues kept their types. It shows which risks come from a change of type alone. */
  withOldTypes: VhostState
  /** The definitions of all objects that the plan changes. */
  plannedItems: ReadonlySet<unknown>
  /** The names of the queues that are replaced by classic queues, and that no client consumes from or polls. */
  unusedClassicReplacements: ReadonlySet<unknown>
}

function createForecast(before: VhostState, changes: readonly Change[]): Forecast {
  const classicReplacements = changes.filter((change) => replacesQueue(change) && change.item.type === 'classic')
  return {
    before,
    after: predictState(before, changes),
    stages: listStages(changes).map((steps) => predictState(before, steps)),
    withOldTypes: predictState(before, changes.map(withOldType)),
    plannedItems: new Set(changes.map(({item}) => item)),
    unusedClassicReplacements: new Set(
      classicReplacements.filter(({effects}) => !effects.hasReceivers).map(({item}) => item.name),
    ),
  }
}

function findPlanExchangeRisks({before, stages, after}: Forecast): Risk[] {
  const risks = (before.facts.topology?.exchanges ?? []).flatMap(({name}) => {
    const states = after.routing.findExchange(name) ? [after, ...stages] : [after]
    return states.flatMap((state) => findExchangeRisks(before, state, name))
  })
  return risks.filter((risk) => !isExempt('update', risk))
}

interface QueueRisk {
  risk: Risk
  /** Whether the risk arises while the original queue exists, as from a new policy. */
  isUpdate: boolean
}

/** Finds the risks of a queue during and after a plan, including exempt ones. */
function findQueueRisks({before, stages, after}: Forecast, live: QueueRecord): QueueRisk[] {
  const {name} = live
  const successor = after.findQueue(name)
  // The messages of a queue that is about to be deleted may still push out those of another.
  return [after, ...stages].flatMap((state) =>
    findChangeRisks(before, state, name)
      .filter((risk) => successor || state === after || risk.displaced?.length)
      .map((risk) => ({risk, isUpdate: state.findQueue(name) === live})),
  )
}

function omitExemptRisks(forecast: Forecast, live: QueueRecord, found: readonly QueueRisk[]): Risk[] {
  if (found.length === 0) return []
  const {before, after, withOldTypes} = forecast
  const {name, type} = live
  const successor = after.findQueue(name)
  const sideEffects = successor && successor.type !== type ? findChangeRisks(withOldTypes, after, name) : []
  const circumstances = {isEmpty: before.isEmpty(name), isTtlExplicit: hasExplicitTtl(forecast, live)}
  const isAllowed = ({risk, isUpdate}: QueueRisk) => {
    const replacement = sideEffects.some(({cause}) => cause === risk.cause) ? 'convert' : 'replace'
    // An empty queue or an explicit TTL does not justify the loss of another queue's messages.
    return isExempt(isUpdate ? 'update' : replacement, risk, overflowsFullQueue(forecast, risk) ? {} : circumstances)
  }
  return found.filter((each) => !isAllowed(each) && !isUnreachableLimit(forecast, each.risk)).map(({risk}) => risk)
}

/** Whether a queue's `message-ttl` will come from a policy of the plan, so that the user has asked for it. */
const hasExplicitTtl = ({after, plannedItems}: Forecast, {name, type}: QueueRecord): boolean =>
  resolvePossiblePolicies({queue: name, type, reported: after.findQueue(name) ?? {}}, after.facts.rules).every(
    (effective) =>
      [effective.policy, effective.operatorPolicy].some(
        (each) => plannedItems.has(each) && each?.definition['message-ttl'] === effective.definition['message-ttl'],
      ),
  )

/** Whether a risk sends messages into an existing queue that is full, by the limits that it has after the plan. */
const overflowsFullQueue = ({before, after}: Forecast, {displaced = []}: Risk): boolean =>
  displaced.some((name) => before.findQueue(name) && after.findQueue(name) && !hasRoom(after, name, before))

/**
 * No message can reach this `delivery-limit`: no client receives from the queue, rmqctl raises the limit while it moves the
 * messages, and the new classic queue has no such limit.
 */
const isUnreachableLimit = ({before, unusedClassicReplacements}: Forecast, {cause, name}: Risk): boolean =>
  cause === 'delivery-limit' && unusedClassicReplacements.has(name) && before.consumers(name) === 0

/** Displacement is a separate risk so that, if A overflows B, `--allow-data-loss-for=A` does not cover B. */
const findDisplacementRisks = (before: VhostState, risks: readonly Risk[]): Risk[] =>
  [...new Set(risks.flatMap((risk) => risk.displaced ?? []))]
    .filter((name) => before.findQueue(name))
    .flatMap((name) => toQueueRisks(before, name, [{cause: 'displacement'}]))

/**
 * To save time, this skips the empty queues that the plan keeps, if the changes add no routes and all delay queues are
 * empty. At worst, such a queue loses its dead-letter destination, which is exempt.
 */
function selectExposedQueues(before: VhostState, after: VhostState, changes: readonly Change[]): QueueRecord[] {
  const mayAddRoutes =
    changes.some(({kind, action}) => action !== 'delete' || isPolicyKind(kind)) ||
    before.facts.topology?.exchanges.some(({name}) => before.routing.findAlternateExchange(name) !== undefined)
  if (mayAddRoutes || before.queues.some(({name}) => before.mayDelay(name) && !before.isEmpty(name)))
    return before.queues
  return before.queues.filter(({name}) => !before.isEmpty(name) || !after.findQueue(name))
}

/**
 * Lists the intermediate states of a plan, each as the changes applied so far. A step that changes policies or replaces
 * objects may break routing until a later step repairs it.
 */
function listStages(changes: readonly Change[]): Change[][] {
  const ofKind = (selected: Kind) => changes.filter(({kind}) => kind === selected)
  const stages = [
    ofKind(exchange).filter(({action}) => action !== 'delete'),
    selectNewRoutes(changes),
    ofKind(policy),
    ofKind(operatorPolicy),
    ofKind(queue).filter(({action}) => action !== 'delete'),
  ]
  // The temporary copy of a policy that has lost a tie may win it.
  const {temporaryPolicies} = orderPolicyChanges(changes.filter(({kind}) => isPolicyKind(kind)))
  const copies = temporaryPolicies.map(({creation}) => creation)
  return stages
    .map((_, index) => stages.slice(0, index + 1).flat())
    .filter((applied, index) => stages[index]?.some(needsState) && applied.length < changes.length)
    .concat(copies.length > 0 ? [copies] : [])
}

const withOldType = (change: Change): Step =>
  replacesQueue(change) ? {...change, item: omitFields(change.item, ['type'])} : change

/**
 * Selects the creations of the bindings and queues of a dead-letter or alternate exchange that the plan assigns to
 * existing objects. They must precede the policies, or the exchange would drop messages that it cannot route yet.
 */
export const selectNewRoutes = (changes: readonly Change[]): Change[] =>
  groupValues(changes, vhostNameOf).flatMap((group) => {
    const settings = group
      .filter(({action, effects}) => action === 'update' || action === 'replace' || effects.queues)
      .flatMap(({item}) => Object.entries(toMap(item.definition ?? item.arguments)))
    const valuesOf = (suffix: string) =>
      new Set<unknown>(settings.flatMap(([key, value]) => (key.endsWith(suffix) ? value : [])))
    const targets = {exchange: valuesOf('-exchange'), queue: valuesOf('dead-letter-routing-key')}
    const creations = group.filter(({action}) => action === 'create')
    const bySource = groupBy(creations, ({item}): unknown => item.source)
    for (const source of targets.exchange)
      for (const {item} of bySource.get(source) ?? [])
        targets[item.destination_type === 'queue' ? 'queue' : 'exchange'].add(item.destination)
    return creations.filter(({kind, item}) =>
      kind === queue ? targets.queue.has(item.name) : targets.exchange.has(item.source),
    )
  })
