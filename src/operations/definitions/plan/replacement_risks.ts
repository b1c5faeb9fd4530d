import {groupBy} from '../../../lib/collections.ts'
import {countOf} from '../../../model/queue_counts.ts'
import type {Retention} from '../../../model/retention.ts'
import {findArrivalRisks} from '../../../model/risks/arrivals.ts'
import {isExempt} from '../../../model/risks/exemptions.ts'
import {followExceededLimit, inferContents} from '../../../model/risks/requeues.ts'
import {type Hazard, type Risk, type RiskObject, toRisk} from '../../../model/risks/risk.ts'
import {emptyVolume, type QueueRecord, type VhostState} from '../../../model/vhost_state.ts'
import {raisedLimit} from '../../messages/move/delivery_limit.ts'
import {toTemporaryQueue} from '../../replace/queues/definition.ts'
import {planReplacementLimits} from '../../replace/queues/delivery_limits.ts'
import {temporaryQueuePolicy} from '../../replace/queues/temporary_policy.ts'
import {temporaryObjectName} from '../../temporary.ts'
import {exchange, queue} from '../kinds/index.ts'
import {toResourceRef} from './live_state.ts'
import {type Change, keepsMessages, movesMessages, replacesQueue} from './plan.ts'
import {predictState} from './prediction.ts'

/** Finds how replacements may lose messages, such as dead letters that are sent to an exchange while it is missing. */
export function findReplacementRisks(before: VhostState, after: VhostState, changes: readonly Change[]): Risk[] {
  const replacements = changes.filter(({action}) => action === 'replace')
  if (replacements.length === 0) return []
  const {vhost: vhostName, rules} = after.facts
  const routes = listRoutes(before)
  const routesByQueue = groupBy(listDirectRoutes(before), ({retention}) => retention.deadLetterKey)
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
    const route =
      change.kind === queue
        ? routesByQueue.get(object.name)?.find((each) => mayDeadLetterMeanwhile(before, after, each, change))
        : routes.find(({retention}) => retention.deadLetterExchange === object.name)
    if (route) {
      const needsOption = change.kind === exchange || mayDiscard([before, after], route.name)
      hazards.push({
        ...duringReplacement('may lose the messages dead-lettered during the replacement'),
        remedy: `empty '${route.name}' and stop its clients${needsOption ? ', then add --allow-data-loss' : ''}`,
      })
    }
    if (change.kind === exchange && alternates.has(object.name))
      hazards.push({
        ...duringReplacement('is an alternate exchange, and may lose the messages routed during the replacement'),
        remedy: 'set another alternate exchange meanwhile',
      })
    return hazards.map((hazard) => toRisk(object, hazard))
  })
}

const listRoutes = (state: VhostState) =>
  state.queues.flatMap(({name}) => state.possibleRetentions(name).map((retention) => ({name, retention})))

/** Lists the queues that dead-letter through the default exchange, once for each policy that may apply. */
export const listDirectRoutes = (state: VhostState) =>
  listRoutes(state).filter(({retention}) => retention.deadLetterExchange === '')

const mayDiscard = (states: readonly VhostState[], name: string): boolean =>
  states.some((state) => state.findQueue(name) && state.possibleRetentions(name).some((each) => each.mayDiscard))

/**
 * Whether a queue may dead-letter a message while the queue of `change` is missing. The API does not show whether messages
 * have their own TTL. That is assumed for any backlog, because blocked workers leave it to expire.
 */
function mayDeadLetterMeanwhile(
  before: VhostState,
  after: VhostState,
  {name, retention}: {name: string; retention: Retention},
  {effects}: Change,
): boolean {
  const consumers = before.consumers(name)
  const blockedCount = effects.blockedSources?.get(name)
  if (mayDiscard([before, after], name) || before.lastCount(name) !== 0) return true
  if (consumers === 0) return false
  if (blockedCount === undefined || consumers === 'unknown' || consumers > blockedCount) return true
  // A disconnection requeues messages, which can take them past a delivery limit.
  return retention.limit('delivery-limit') < raisedLimit
}

/** Creates a risk of losing messages while a queue or an exchange is being replaced, described by `detail`. */
export const duringReplacement = (detail: string): Hazard => ({cause: 'replacement', when: 'now', detail})

/** Identifies the queue or exchange of a change. */
export const toRiskObject = ({kind, item}: Change): RiskObject => ({
  kind: kind === queue ? 'queue' : 'exchange',
  ...toResourceRef(item),
})
