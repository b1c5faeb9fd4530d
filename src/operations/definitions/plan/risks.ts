import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy, groupValues} from '../../../lib/collections.js'
import {omitFields} from '../../../lib/json.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {resolvePossiblePolicies} from '../../../model/effective_policy.js'
import {affectsRoutes} from '../../../model/policy.js'
import {hasRoom} from '../../../model/risks/arrivals.js'
import {findChangeRisks, findDelayedRisks} from '../../../model/risks/changes.js'
import {dependsOnBacklog, isExempt} from '../../../model/risks/exemptions.js'
import {type Risk, toQueueRisks, toRiskKey} from '../../../model/risks/risk.js'
import {findExchangeRisks} from '../../../model/risks/routes.js'
import type {QueueRecord, VhostState} from '../../../model/vhost_state.js'
import {type IdlePeriods, observeQueues} from '../../state/idle_queues.js'
import {loadVhost, type Needs, withoutTemporaryPolicies} from '../../state/load.js'
import {binding, exchange, operatorPolicy, policy, queue, vhost} from '../kinds/index.js'
import type {Kind} from '../kinds/kind.js'
import {toMap} from '../kinds/values.js'
import {toResourceRef} from './live_state.js'
import {type Change, isPolicyKind, replacesQueue, vhostNameOf} from './plan.js'
import {predictState, type Step} from './prediction.js'
import {findReplacementRisks} from './replacement_risks.js'

/** Whether a change deletes or replaces a queue, an exchange, a binding or a virtual host. */
export const removesObject = ({kind, action}: Step): boolean =>
  [queue, exchange, binding, vhost].includes(kind) && (action === 'replace' || action === 'delete')

/** Whether checking a change for message loss needs a `VhostState`: it changes a policy, or `removesObject` is true. */
export const needsState = (change: Step): boolean => isPolicyKind(change.kind) || removesObject(change)

/**
 * Loads a virtual host to check changes for message loss: its policies and queues, and all exchanges and bindings if a
 * change satisfies `removesObject` or concerns a policy that affects routing.
 */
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
 * Starts or continues to watch for activity on the quorum queues that `changes` delete. The message count of a quorum
 * queue lags, so 0 means empty only after the queue has been idle for a while. The queues of all virtual hosts are
 * watched together, so that rmqctl waits only once. Deletions with `effects.hasRisk` are skipped.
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

/**
 * Finds the ways in which the changes to a virtual host may lose messages, and so need `--allow-data-loss`. It is called
 * when planning, and again before applying.
 *
 * @param changes all pending changes of the virtual host, since one may restore what another breaks
 */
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

/**
 * A virtual host's current state, and its predicted states during and after a plan. They are compared to find changes that
 * may lose messages.
 */
interface Forecast {
  before: VhostState
  /** The predicted states of the virtual host while the plan is partly applied. */
  stages: VhostState[]
  after: VhostState
  /**
   * The virtual host after the plan, if replaced queues kept their old types. Comparing it with `after` shows which risks
   * come from a change of queue type alone.
   */
  withOldTypes: VhostState
  /** The definitions of all objects that the plan changes. */
  plannedItems: ReadonlySet<unknown>
  /**
   * The names of the queues that the plan deletes and declares again as classic queues, and that have no clients to
   * disconnect.
   */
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
      classicReplacements.filter(({effects}) => !effects.blockedUsers).map(({item}) => item.name),
    ),
  }
}

/**
 * Finds how a plan may make exchanges lose messages, in ways that need `--allow-data-loss`. An exchange that outlasts the
 * plan is also checked in each intermediate state (`Forecast.stages`).
 */
function findPlanExchangeRisks({before, stages, after}: Forecast): Risk[] {
  const risks = (before.facts.topology?.exchanges ?? []).flatMap(({name}) => {
    const states = after.routing.findExchange(name) ? [after, ...stages] : [after]
    return states.flatMap((state) => findExchangeRisks(before, state, name))
  })
  return risks.filter((risk) => !isExempt('update', risk))
}

interface QueueRisk {
  risk: Risk
  /**
   * True if the risk arises while the original queue exists, as from a new policy. False if it arises from replacing or
   * deleting the queue, or afterwards.
   */
  isUpdate: boolean
}

/** Finds the ways in which a queue may lose messages during and after a plan, even those that need no `--allow-data-loss`. */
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

/** Returns the risks of a queue that need `--allow-data-loss`. */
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

/**
 * Whether a queue's `message-ttl` will come from a policy that the plan creates or updates, so that the user has asked
 * for it. If several policies might apply to the queue, the answer must be yes whichever does.
 */
const hasExplicitTtl = ({after, plannedItems}: Forecast, {name, type}: QueueRecord): boolean =>
  resolvePossiblePolicies({queue: name, type}, after.facts.rules).every((effective) =>
    [effective.policy, effective.operatorPolicy].some(
      (each) => plannedItems.has(each) && each?.definition['message-ttl'] === effective.definition['message-ttl'],
    ),
  )

/**
 * Whether a risk involves dead-lettering or rerouting messages into an existing queue that is full. The
 * queue's current length is compared with the limits that it will have after the plan.
 */
const overflowsFullQueue = ({before, after}: Forecast, {displaced = []}: Risk): boolean =>
  displaced.some((name) => before.findQueue(name) && after.findQueue(name) && !hasRoom(after, name, before))

/**
 * Whether a `delivery-limit` risk of a replaced queue can be ignored, because no message can reach the limit: the queue has
 * no clients, rmqctl raises the limit while it moves the messages, and the new classic queue has no such limit.
 */
const isUnreachableLimit = ({before, unusedClassicReplacements}: Forecast, {cause, name}: Risk): boolean =>
  cause === 'delivery-limit' && unusedClassicReplacements.has(name) && before.consumers(name) === 0

/**
 * Creates a `displacement` risk for each existing queue that may overflow with messages dead-lettered or rerouted from
 * elsewhere. It is a separate risk so that, if queue A overflows queue B, `--allow-data-loss-for=A` does not accept the loss
 * in B.
 */
const findDisplacementRisks = (before: VhostState, risks: readonly Risk[]): Risk[] =>
  [...new Set(risks.flatMap((risk) => risk.displaced ?? []))]
    .filter((name) => before.findQueue(name))
    .flatMap((name) => toQueueRisks(before, name, [{cause: 'displacement'}]))

/**
 * Selects the queues to check for message loss, normally all. To save time, it skips the empty queues that the plan
 * keeps if both of these hold:
 * - the changes cannot route messages anywhere new
 * - all delay queues (queues with a message TTL and a dead-letter exchange) are empty
 *
 * At worst, a skipped queue then loses its dead-letter destination, which does not require `--allow-data-loss`.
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
 * Lists the intermediate states of a plan to check for message loss, each as the changes applied so far. There is one after
 * each step that changes policies or replaces objects, since such a step may break routing until a later step repairs it.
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
  return stages
    .map((_, index) => stages.slice(0, index + 1).flat())
    .filter((applied, index) => stages[index]?.some(needsState) && applied.length < changes.length)
}

const withOldType = (change: Change): Step =>
  replacesQueue(change) ? {...change, item: omitFields(change.item, ['type'])} : change

/**
 * Selects the changes that create the bindings and destination queues of a dead-letter or alternate exchange that the
 * plan assigns to existing objects. `apply` makes these changes before it sets policies. Otherwise the exchange would
 * receive messages before it can route them, and drop them.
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
