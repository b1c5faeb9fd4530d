import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy, groupValues} from '../../../lib/collections.js'
import {omitFields} from '../../../lib/json.js'
import {mapConcurrently} from '../../../lib/parallel.js'
import {resolvePossiblePolicies} from '../../../model/effective_policy.js'
import {affectsRoutes} from '../../../model/policy.js'
import {countOf} from '../../../model/queue_counts.js'
import {findArrivalRisks, hasRoom} from '../../../model/risks/arrivals.js'
import {findChangeRisks, findDelayedRisks} from '../../../model/risks/changes.js'
import {dependsOnBacklog, isExempt} from '../../../model/risks/exemptions.js'
import {followExceededLimit, inferContents} from '../../../model/risks/requeues.js'
import {type Hazard, type Risk, type RiskObject, toQueueRisks, toRisk, toRiskKey} from '../../../model/risks/risk.js'
import {findExchangeRisks} from '../../../model/risks/routes.js'
import {emptyVolume, type QueueRecord, type VhostState} from '../../../model/vhost_state.js'
import {temporaryObjectName} from '../../replace/item.js'
import {toTemporaryQueue} from '../../replace/queues/definition.js'
import {planReplacementLimits} from '../../replace/queues/delivery_limits.js'
import {temporaryQueuePolicy} from '../../replace/queues/temporary_policy.js'
import {type IdlePeriod, observeQueues} from '../../state/idle_queues.js'
import {loadVhost, type Needs, withoutTemporaryPolicies} from '../../state/load.js'
import {binding, exchange, operatorPolicy, policy, queue, vhost} from '../kinds/index.js'
import {type Kind, keyOf} from '../kinds/kind.js'
import {toQueueDefinition} from '../kinds/queues.js'
import {toMap} from '../kinds/values.js'
import {toResourceRef} from './live_state.js'
import {type Change, isPolicyKind, keepsMessages, movesMessages, replacesQueue, vhostNameOf} from './plan.js'

type Step = Pick<Change, 'kind' | 'action' | 'item'>

/** Whether a change deletes or replaces a queue, an exchange, a binding or a virtual host. */
export const removesObject = ({kind, action}: Step): boolean =>
  [queue, exchange, binding, vhost].includes(kind) && (action === 'replace' || action === 'delete')

/** Whether a change can make its virtual host lose messages. */
export const needsState = (change: Step): boolean => isPolicyKind(change.kind) || removesObject(change)

/** Loads what `findPlanRisks` needs for the changes of a virtual host. */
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

/** Begins or continues to observe the quorum queues that changes delete, so that all virtual hosts share one wait. */
export async function observeDeletedQueues(client: HttpClient, changes: readonly Change[]): Promise<IdlePeriod[]> {
  const deletions = changes.filter(({action, effects}) => action === 'delete' && !effects.hasRisk)
  const deleted = await mapConcurrently(deletions, async ({kind, item}) => {
    if (kind !== vhost) return kind === queue ? [item] : []
    const listed = await queues.list(client, String(item.name), ['name', 'type'])
    return listed.map(({name, type}) => ({vhost: String(item.name), name, type}))
  })
  const quorumQueues = deleted.flat().filter(({type}) => type === 'quorum')
  return observeQueues(client, quorumQueues.map(toResourceRef))
}

/** Predicts a virtual host after changes. The creation of an object that exists has no effect. */
export function predictState(state: VhostState, changes: readonly Step[]): VhostState {
  const {rules, topology, vhost: vhostName} = state.facts
  if (changes.some(({kind, action}) => kind === vhost && action === 'delete'))
    return state.withChanges({deletedQueues: state.queues.map(({name}) => name), exchanges: []})
  const changesByKind = groupBy(changes, ({kind}) => kind)
  const apply = <T extends object>(kind: Kind, objects: readonly T[]): readonly T[] => {
    const steps = changesByKind.get(kind)
    if (!steps) return objects
    const byKey = new Map(objects.map((object) => [keyOf(kind, {...object, vhost: vhostName}), object]))
    for (const {action, item} of steps) {
      const key = keyOf(kind, item)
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

/**
 * Finds the risks that need `--allow-data-loss`. The plan and its revalidation both call it.
 *
 * @param changes all pending changes of the virtual host, since one may restore what another breaks
 */
export function findPlanRisks(before: VhostState, changes: readonly Change[]): Risk[] {
  const after = predictState(before, changes)
  const stages = listStages(changes).map((steps) => predictState(before, steps))
  const withOldTypes = predictState(before, changes.map(withOldType))
  const plannedItems = new Set<unknown>(changes.map(({item}) => item))

  // Only a client could reach a delivery limit that ends when its queue becomes classic. The replacement raises it.
  const becomesClassic = (change: Change) => replacesQueue(change) && change.item.type === 'classic'
  const withoutClients = new Set(
    changes.filter((change) => becomesClassic(change) && !change.effects.blockedUsers).map(({item}) => item.name),
  )
  const isUnreachable = ({cause, name}: Risk) =>
    cause === 'delivery-limit' && withoutClients.has(name) && before.consumers(name) === 0
  // An empty queue or an explicit TTL does not justify the loss of another queue's messages.
  const isFull = (name: string) => before.findQueue(name) && after.findQueue(name) && !hasRoom(after, name, before)
  const backlogRisks: Risk[] = []
  const findQueueRisks = (live: QueueRecord): Risk[] => {
    const {name, type} = live
    const successor = after.findQueue(name)
    // The messages of a queue that is about to be deleted may still push out those of another.
    const found = [after, ...stages].flatMap((state) =>
      findChangeRisks(before, state, name)
        .filter((risk) => successor || state === after || risk.displaced?.length)
        .map((risk) => ({risk, isUpdate: state.findQueue(name) === live})),
    )
    if (found.length === 0) return []
    backlogRisks.push(...found.map(({risk}) => risk).filter(dependsOnBacklog))
    const sideEffects = successor && successor.type !== type ? findChangeRisks(withOldTypes, after, name) : []
    const toOperation = ({cause}: Risk) => (sideEffects.some((each) => each.cause === cause) ? 'convert' : 'replace')
    const isTtlExplicit = resolvePossiblePolicies({queue: name, type}, after.facts.rules).every((effective) =>
      [effective.policy, effective.operatorPolicy].some(
        (each) => plannedItems.has(each) && each?.definition['message-ttl'] === effective.definition['message-ttl'],
      ),
    )
    const circumstances = {isEmpty: before.isEmpty(name), isTtlExplicit}
    const isAllowed = ({risk, isUpdate}: (typeof found)[number]) =>
      isExempt(isUpdate ? 'update' : toOperation(risk), risk, risk.displaced?.some(isFull) ? {} : circumstances)
    return found.filter((each) => !isAllowed(each) && !isUnreachable(each.risk)).map(({risk}) => risk)
  }
  const exchangeRisks = (before.facts.topology?.exchanges ?? [])
    .flatMap(({name}) =>
      [after, ...(after.routing.findExchange(name) ? stages : [])].flatMap((state) =>
        findExchangeRisks(before, state, name),
      ),
    )
    .filter((risk) => !isExempt('update', risk))
  const queueRisks = selectExposedQueues(before, after, changes).flatMap(findQueueRisks)
  const delayedRisks = findDelayedRisks(before, after, backlogRisks).filter(({name}) => !before.isEmpty(name))
  const changeRisks = [...queueRisks, ...delayedRisks, ...exchangeRisks]
  const replacementRisks = findReplacementRisks(before, after, changes)
  // Accepting the risk of one queue does not allow it to push messages out of another.
  const displaced = [...new Set([...changeRisks, ...replacementRisks].flatMap((risk) => risk.displaced ?? []))]
    .filter((name) => before.findQueue(name))
    .flatMap((name) => toQueueRisks(before, name, [{cause: 'displacement'}]))
  return [...groupValues(changeRisks, toRiskKey).map(([first]) => first), ...replacementRisks, ...displaced]
}

/**
 * Selects the queues whose risks need analysing. It omits empty queues that can only lose a dead-letter route on which
 * no message waits: that risk is exempt, and slow to work out for a chain of delay queues.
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
 * Lists the intermediate points of a plan, each as the changes applied so far. It includes only the stages that may
 * remove a route or a setting which a later stage restores.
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

/** Finds what may be lost while objects are missing, clients are blocked, and messages wait in temporary queues. */
function findReplacementRisks(before: VhostState, after: VhostState, changes: readonly Change[]): Risk[] {
  const replacements = changes.filter(({action}) => action === 'replace')
  if (replacements.length === 0) return []
  const {vhost: vhostName, rules} = after.facts
  const routes = before.queues.flatMap(({name}) =>
    before.possibleRetentions(name).map((retention) => ({name, retention})),
  )
  const mayDeadLetter = ({name, retention}: (typeof routes)[number]) =>
    before.consumers(name) !== 0 || before.lastCount(name) !== 0 || retention.mayDiscard
  const directRoutes = routes.filter((each) => each.retention.deadLetterExchange === '' && mayDeadLetter(each))
  const deadLetterSources = {
    exchange: new Map(routes.map(({name, retention}) => [retention.deadLetterExchange, name])),
    queue: new Map(directRoutes.map(({name, retention}) => [retention.deadLetterKey, name])),
  }
  const alternates = new Set(before.topology.exchanges.map(({name}) => before.routing.findAlternateExchange(name)))
  const oldQueues = replacements.filter(replacesQueue).flatMap(({item}) => before.findQueue(String(item.name)) ?? [])
  const emptied = before.withChanges({rules, declaredQueues: oldQueues})
  const withTemporaryQueues = before.withChanges({
    rules: {...rules, policies: [...rules.policies, {...temporaryQueuePolicy, vhost: vhostName, name: ''}]},
    declaredQueues: oldQueues.map(({name}) => toTemporaryQueue(name, emptied.retention(name))),
  })

  let withOldQueues: VhostState | undefined
  const keepsDeadLetters = (name: string) => {
    withOldQueues ??= predictState(
      before,
      changes.filter((change) => !replacesQueue(change)),
    )
    const {deadLetterQueues} = followExceededLimit(withOldQueues, name, inferContents(before, name))
    return deadLetterQueues.length > 0 && oldQueues.every((each) => !deadLetterQueues.includes(each.name))
  }

  const findBacklogHazards = (change: Change, live: QueueRecord): Hazard[] => {
    const {name} = live
    const volume = keepsMessages(change) ? before.volume(name) : emptyVolume
    const prefix = (text: string) => (risk: Risk) => ({...risk, detail: `${text} ${risk.detail}`})
    // Length limits count only ready messages, so a queue can overflow when its unacknowledged messages are requeued.
    const whileBlocked = change.effects.blockedUsers ? findArrivalRisks(emptied, name, volume) : []
    const temporaryName = temporaryObjectName({kind: 'queue', name})
    const needsTemporaryQueue = movesMessages(change) || volume.messages !== 0
    const whileMoved = needsTemporaryQueue
      ? findArrivalRisks(withTemporaryQueues, temporaryName, {...volume, mustFit: true})
      : []
    const {risk: limitRisk, mayDeadLetter} = planReplacementLimits({...live, vhost: vhostName}, rules)
    const atLimit = mayDeadLetter && keepsDeadLetters(name) ? undefined : limitRisk
    return [
      ...whileBlocked
        .filter(({cause}) => cause === 'expires')
        .map((risk) => ({...risk, detail: 'may expire with its messages and bindings while its clients are blocked'})),
      ...whileBlocked
        .filter(({when}) => when === 'now')
        .map(prefix('gets the unacknowledged messages of its disconnected consumers back, but')),
      ...whileMoved.map(prefix('needs a temporary queue, and under an operator policy that queue')),
      ...(atLimit && keepsMessages(change) && countOf(live) !== 0 ? [atLimit] : []),
    ]
      .filter((risk) => !isExempt('hold', risk, {previousTtlMs: emptied.retention(name).limit('message-ttl')}))
      .map((risk) => ({...risk, backlog: countOf(live), ...(risk.when === 'later' && {messages: 'unknown'})}))
  }
  return replacements.flatMap((change) => {
    const object = toRiskObject(change)
    const live = change.kind === queue && before.findQueue(object.name)
    const hazards = live ? findBacklogHazards(change, live) : []
    const source = deadLetterSources[object.kind].get(object.name)
    if (source !== undefined)
      hazards.push({
        ...duringReplacement('may lose the messages dead-lettered during the replacement'),
        remedy: `let '${source}' dead-letter through another exchange meanwhile`,
      })
    if (change.kind === exchange && alternates.has(object.name))
      hazards.push({
        ...duringReplacement('is an alternate exchange, and may lose the messages routed during the replacement'),
        remedy: 'set another alternate exchange meanwhile',
      })
    return hazards.map((hazard) => toRisk(object, hazard))
  })
}

/** Creates a hazard of the procedure that replaces an object. */
export const duringReplacement = (detail: string): Hazard => ({cause: 'replacement', when: 'now', detail})

/** Identifies the queue or exchange of a change. */
export const toRiskObject = ({kind, item}: Change): RiskObject => ({
  kind: kind === queue ? 'queue' : 'exchange',
  ...toResourceRef(item),
})

/**
 * Selects the new queues and bindings behind the dead-letter and alternate exchanges that existing objects get. They are
 * created before the policies, because the broker would drop messages until they exist.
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
