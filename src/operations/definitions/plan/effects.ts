import * as overview from '../../../client/api/overview.ts'
import * as permissions from '../../../client/api/permissions/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {treatsDownQueuesAsMissing} from '../../../client/api/queues/single.ts'
import {listWithUnknownBindings} from '../../../client/api/queues/unavailable.ts'
import * as session from '../../../client/api/session/index.ts'
import {countNodes} from '../../../client/api/versions.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {describeUnwritable} from '../../../client/table_values.ts'
import {clock} from '../../../lib/clock.ts'
import {countBy, groupBy} from '../../../lib/collections.ts'
import {ignoreError, ignoreStatus, StatisticsDisabled} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {formatList} from '../../../lib/text.ts'
import {withDefaultType} from '../../../model/behaviour/clients.ts'
import {compareFutureQueues, compareKeptQueues} from '../../../model/behaviour/default_type.ts'
import {replicaFields} from '../../../model/queue.ts'
import {describeOutage, isAvailable, sumOf} from '../../../model/queue_counts.ts'
import {deadLettersExcess} from '../../../model/risks/changes.ts'
import {type Risk, toRisk} from '../../../model/risks/risk.ts'
import type {QueueRecord, VhostState} from '../../../model/vhost_state.ts'
import {
  type Delivery,
  describeDeniedConsumers,
  listPermissionWarnings,
  planDeliveries,
} from '../../messages/lasting_exchange.ts'
import {isReplicated, nodeFailureDetail} from '../../messages/move/node_failures.ts'
import {listJournals} from '../../replace/journal.ts'
import {findStaleReplicaRisk, listDownNodes} from '../../replace/queues/members.ts'
import {type ClientFacts, fetchDeclarationRules, findCeleryQueues} from '../../state/activity.ts'
import type {IdlePeriods} from '../../state/idle_queues.ts'
import {loadWholeVhost} from '../../state/load.ts'
import {assumeChangeRisks, measureChangeRisks} from '../../state/risks.ts'
import {isRmqctlObject, isTemporary} from '../../temporary.ts'
import {binding, exchange, operatorPolicy, policy, queue, sortByKindAndName, vhost} from '../kinds/index.ts'
import {itemKeyOf, nameOf} from '../kinds/kind.ts'
import {hasPluginType} from '../kinds/queues.ts'
import {quote} from '../load/naming.ts'
import {loadAffectedState} from './affected_state.ts'
import {describeClientLosses, fetchClientEffects, noQueueUsers, toBlockingEffects} from './client_effects.ts'
import {fetchLinkRisks, fetchShovelRouteRisks} from './links.ts'
import {fetchVhostContents, toResourceRef} from './live_state.ts'
import {
  type Change,
  changesDefaultType,
  type Effects,
  isPolicyKind,
  keepsMessages,
  movesMessages,
  type Plan,
  replacesQueue,
  vhostNameOf,
  withEffects,
} from './plan.ts'
import {predictState} from './prediction.ts'
import {duringReplacement, toRiskObject} from './replacement_risks.ts'
import {findPlanRisks, needsState, observeDeletedQueues} from './risks.ts'
import {analyseTopicGrants} from './topic_grants.ts'
import {withDefaultTypeBlockers} from './untyped_queues.ts'

interface Analysis extends Pick<Plan, 'changes' | 'risks'> {
  /** Notes for the user about side effects that lose no messages, as sentences without a full stop. */
  notes?: string[]
}

/** What a command such as `convert_queues` has already read of a virtual host, for planning to reuse. */
export interface LoadedVhost {
  state: VhostState
  clients: ClientFacts
}

export interface AnalysisOptions {
  /** The state and clients of every virtual host in the plan, by name, if the command has just read them. */
  loaded?: ReadonlyMap<string, LoadedVhost>
  /** Whether every risk is accepted. Planning then waits for no current counts, and so may report more risks. */
  acceptsAllRisks?: boolean
  /** Whether users who may publish to the default exchange, but have no connected publisher, need not be blocked. */
  ignoresUnseenPublishers?: boolean
  /** Receives the observations of quorum queues, so that applying the plan need not wait for their counts again. */
  idlePeriods?: IdlePeriods
}

/** Reads the affected virtual hosts, and finds the side effects, blockers and risks of the changes. */
export async function analyseChanges(
  client: HttpClient,
  changes: readonly Change[],
  {loaded, acceptsAllRisks = false, ignoresUnseenPublishers = false, idlePeriods = new Map()}: AnalysisOptions,
): Promise<Analysis> {
  if (!acceptsAllRisks) await observeDeletedQueues(client, changes, idlePeriods)
  const since = clock.now()
  const analyses = await mapConcurrently(groupBy(changes, vhostNameOf), async ([name, group]): Promise<Analysis> => {
    if (group.some(({kind, action}) => kind === vhost && action === 'create'))
      return {changes: await withDefaultTypeBlockers(client, name, group), risks: []}
    const known = loaded?.get(name)
    const state = known ? group.some(needsState) && known.state : await loadAffectedState(client, name, group)
    const analysis = state
      ? await analyseVhost(
          client,
          group,
          {since, acceptsAllRisks, ignoresUnseenPublishers, idlePeriods},
          {...known, state},
        )
      : {changes: group.map((each) => (isPolicyKind(each.kind) ? withEffects(each, {queues: 0}) : each)), risks: []}
    const grants = state ? await analyseTopicGrants(client, state, analysis.changes, changes) : analysis
    const described = await withDefaultTypeEffects(client, grants.changes, known)
    const checked = await withDefaultTypeBlockers(client, name, described)
    const risks = [...analysis.risks, ...grants.risks]
    return {...analysis, risks, changes: await withOutageBlockers(client, name, checked)}
  })
  return {
    changes: sortByKindAndName(analyses.flatMap((each) => each.changes)),
    risks: [
      ...analyses.flatMap((each) => each.risks),
      ...(await fetchLinkRisks(client, changes, () => acceptsAllRisks)),
      ...(await fetchShovelRouteRisks(client, changes)),
    ],
    notes: analyses.flatMap((each) => each.notes ?? []),
  }
}

async function analyseVhost(
  client: HttpClient,
  planned: readonly Change[],
  {since, idlePeriods, ...consent}: Required<Omit<AnalysisOptions, 'loaded'>> & {since: number},
  loaded: Partial<LoadedVhost> & {state: VhostState},
): Promise<Analysis> {
  const before = await ignorePendingDeletions(client, loaded.state)
  const after = predictState(before, planned)
  const caller = await session.whoami(client)
  const findStateEffects = indexStateEffects(before, after)
  // Without statistics, the plan can be shown, and its preflight refuses the replacements.
  const findClientEffects = planned.some(replacesQueue)
    ? await fetchClientEffects(client, before, after, planned, {loaded: loaded.clients, ...consent}).catch(
        ignoreError(StatisticsDisabled),
      )
    : undefined
  const downNodes = planned.some(replacesQuorumQueue) ? await listDownNodes(client) : []

  const changes: Change[] = []
  const clientRisks: Risk[] = []
  for (const each of planned) {
    const {queueUsers = noQueueUsers, ...behaviour} = (replacesQueue(each) && findClientEffects?.(each)) || {}
    const change = withEffects(each, {
      ...findStateEffects(each),
      ...behaviour,
      ...toBlockingEffects(queueUsers, caller.name),
      ...(await fetchContentEffects(client, each)),
    })
    changes.push(await withReplacementBlocker(client, change, downNodes))
    const detail = change.action === 'replace' && (await describeClientLosses(client, change, queueUsers))
    if (detail) clientRisks.push(toRisk(toRiskObject(change), duringReplacement(detail)))
    if (await mayLoseReturningMessages(client, change, after))
      clientRisks.push(toRisk(toRiskObject(change), duringReplacement(nodeFailureDetail)))
  }
  const findRisks = (each: VhostState) => findPlanRisks(each, changes)
  const {risks, state} = consent.acceptsAllRisks
    ? assumeChangeRisks(before, findRisks)
    : await measureChangeRisks(client, before, findRisks, since, idlePeriods)
  const returns = await analyseReturns(client, before, changes)
  return {
    changes: returns.changes.map((change) => withDeletedContents(change, state)),
    risks: [...risks, ...clientRisks, ...returns.risks],
    notes: [...describeExcess(state, planned), ...returns.notes],
  }
}

/** Whether a replacement moves messages back from its temporary quorum queue to a queue that can fail without it. */
async function mayLoseReturningMessages(client: HttpClient, change: Change, after: VhostState): Promise<boolean> {
  const {vhost, name} = toResourceRef(change.item)
  if (!movesMessages(change) || !keepsMessages(change) || after.findQueue(name)?.type !== 'classic') return false
  if (!(await treatsDownQueuesAsMissing(client)) || (await countNodes(client)) === 1) return false
  return change.live?.type !== 'classic' || !isReplicated(await queues.get(client, vhost, name, replicaFields))
}

const replacesQuorumQueue = (change: Change) => keepsMessages(change) && change.live?.type === 'quorum'

/** Records the contents of a virtual host to be deleted, so that objects added after planning can be detected. */
async function fetchContentEffects(client: HttpClient, change: Change): Promise<Effects> {
  if (change.kind !== vhost || change.action !== 'delete') return {}
  const contents = await fetchVhostContents(client, vhostNameOf(change))
  return {contents: new Set(contents.map(({kind, item}) => itemKeyOf(kind, item)))}
}

/** A replacement must not leave a stale replica on a down node, or delete a binding that rmqctl cannot restore. */
async function withReplacementBlocker(client: HttpClient, change: Change, downNodes: string[]): Promise<Change> {
  const ref = toResourceRef(change.item)
  const staleReplica = replacesQuorumQueue(change) ? await findStaleReplicaRisk(client, ref, downNodes) : undefined
  return {...change, blocker: change.blocker ?? staleReplica ?? findUnwritableBinding(change)}
}

function toUsage(state: VhostState, queues: readonly QueueRecord[]): Effects {
  const unavailable = queues.find((each) => !isAvailable(each))
  return {
    messages: sumOf(queues.map((each) => state.lastCount(each.name))),
    consumers: sumOf(queues.map(({name}) => state.consumers(name))),
    outage: unavailable && describeOutage({...unavailable, vhost: state.facts.vhost}),
  }
}

function withDeletedContents(change: Change, state: VhostState): Change {
  if (change.action !== 'delete') return change
  const toLosses = (records: readonly QueueRecord[]): Effects => ({
    ...toUsage(state, records),
    messages: sumOf(records.map(({name}) => state.backlog(name))),
  })
  if (change.kind === vhost) return withEffects(change, {queues: state.queues.length, ...toLosses(state.queues)})
  const record = change.kind === queue && state.findQueue(String(change.item.name))
  return record ? withEffects(change, toLosses([record])) : change
}

/**
 * Chooses the lasting exchange through which the messages of each replaced queue are moved back.
 *
 * @throws ToolError (65) if other exchanges have taken all the possible names
 */
async function analyseReturns(client: HttpClient, state: VhostState, changes: readonly Change[]) {
  const names = changes.filter(movesMessages).map(({item}) => String(item.name))
  if (names.length === 0) return {changes, notes: [], risks: []}
  // An interrupted replacement may have moved the binding of a lasting exchange to its temporary queue.
  const bindings = state.topology.bindings.filter(({destination}) => !isTemporary(destination))
  const deliveries = planDeliveries({...state.topology, bindings}, names)
  const exchangesByQueue = new Map(deliveries.map((each) => [each.queue, each.exchange]))
  const withExchange = (change: Change) => {
    const returnExchange = movesMessages(change) && exchangesByQueue.get(String(change.item.name))
    return returnExchange ? withEffects(change, {returnExchange}) : change
  }
  return {
    changes: changes.map(withExchange),
    notes: await listPermissionWarnings(client, state.facts.vhost, deliveries),
    risks: await fetchRetryRisks(client, state, deliveries),
  }
}

/** Celery publishes a retry to the exchange that its task arrived from, and loses the task if it may not write there. */
async function fetchRetryRisks(
  client: HttpClient,
  state: VhostState,
  deliveries: readonly Delivery[],
): Promise<Risk[]> {
  const {vhost} = state.facts
  const celeryQueues = findCeleryQueues(state)
  const retried = deliveries.filter(({queue}) => celeryQueues.has(queue) && state.lastCount(queue) !== 0)
  if (retried.length === 0) return []
  const grants = (await permissions.listInVhost(client, vhost).catch(ignoreStatus(401, 403))) ?? []
  return retried.flatMap((delivery) =>
    describeDeniedConsumers(grants, [delivery]).map((denial) =>
      toRisk(
        {kind: 'queue', vhost, name: delivery.queue},
        duringReplacement(`seems to hold Celery tasks, and ${denial}`),
      ),
    ),
  )
}

async function withDefaultTypeEffects(client: HttpClient, changes: readonly Change[], loaded: LoadedVhost | undefined) {
  const vhostChange = changes.find(changesDefaultType)
  if (!vhostChange) return changes
  const state = loaded?.state ?? (await loadWholeVhost(client, vhostNameOf(vhostChange)))
  const current = loaded?.clients.declarations ?? (await fetchDeclarationRules(client, state))
  const declarations = withDefaultType(current, String(vhostChange.item.default_queue_type))
  const retyped = changes.filter(
    ({kind, action, differences}) =>
      kind === queue && (action === 'delete' || differences.some(({path}) => path === 'type')),
  )
  const retypedNames = new Set(retyped.map(({item}) => item.name))
  const kept = state.queues.filter(({name}) => !retypedNames.has(name) && !isRmqctlObject(name) && !hasPluginType(name))
  const behaviour = [...compareFutureQueues(state, declarations), ...compareKeptQueues(kept, declarations)]
  return changes.map((change) => (change === vhostChange ? withEffects(change, {behaviour}) : change))
}

/** Names the queues that dead-letter messages because a policy lowers their length limit. */
function describeExcess(before: VhostState, changes: readonly Change[]): string[] {
  if (!changes.some(({kind}) => isPolicyKind(kind))) return []
  const after = predictState(before, changes)
  const names = before.queues.map(({name}) => name).filter((name) => deadLettersExcess(before, after, name))
  if (names.length === 0) return []
  const subject = `${formatList(names.map(quote), 5)} in vhost ${quote(before.facts.vhost)}`
  return [`the new length limit dead-letters the oldest messages of ${subject}`]
}

/**
 * A quorum queue that an interrupted replacement has half deleted is down. It need not block the plan, since resuming
 * the replacement discards no messages.
 */
async function ignorePendingDeletions(client: HttpClient, state: VhostState): Promise<VhostState> {
  if (state.queues.every(isAvailable)) return state
  const queues = new Map(state.facts.queues)
  for (const {vhost, pending} of (await listJournals(client)).flatMap(({journal}) => journal.items)) {
    const record = vhost === state.facts.vhost && pending?.action === 'delete' && queues.get(pending.queue)
    if (!record || isAvailable(record)) continue
    const {state: _state, online: _online, messages: _messages, ...definition} = record
    queues.set(record.name, definition)
  }
  return state.withFacts({queues})
}

function indexStateEffects(before: VhostState, after: VhostState): (change: Change) => Effects {
  const {vhost: vhostName, topology} = before.facts
  const bindingEnds = (topology?.bindings ?? []).flatMap((each) => {
    const ends = new Set([`exchange ${each.source}`, `${each.destination_type} ${each.destination}`])
    return [...ends].map((end) => ({end, item: binding.normalize({...each, vhost: vhostName})}))
  })
  const bindingsByEnd = groupBy(bindingEnds, ({end}) => end)
  const listPolicyKeys = (state: VhostState, name: string) =>
    state
      .possiblePolicies(name)
      .flatMap((effective) => [
        effective.policy && `${policy.name} ${effective.policy.name}`,
        effective.operatorPolicy && `${operatorPolicy.name} ${effective.operatorPolicy.name}`,
      ])
  const policyKeys = before.queues.flatMap(({name}) =>
    after.findQueue(name) ? [...new Set([...listPolicyKeys(before, name), ...listPolicyKeys(after, name)])] : [],
  )
  const queueCounts = countBy(policyKeys, (key) => key)
  return ({kind, action, item}) => {
    const key = `${kind.name} ${item.name}`
    if (isPolicyKind(kind)) return {queues: queueCounts.get(key) ?? 0}
    if (action === 'create' || (kind !== queue && kind !== exchange)) return {}
    const record = kind === queue && before.findQueue(String(item.name))
    const attached = bindingsByEnd.get(key)?.map((each) => each.item) ?? []
    if (!record) return {bindings: attached}
    const bindings = attached.filter(({source}) => !before.routing.lastingExchanges.has(String(source)))
    return {bindings, hasLastingExchange: bindings.length < attached.length, ...toUsage(before, [record])}
  }
}

function findUnwritableBinding({action, effects: {bindings = []}}: Change): string | undefined {
  const found = action === 'replace' ? bindings.find((each) => describeUnwritable(each.arguments)) : undefined
  return found && `a binding from '${found.source}' cannot be restored: ${describeUnwritable(found.arguments)}`
}

/** While the node of a classic queue is down, RabbitMQ before 3.13 can neither delete it nor list its bindings. */
async function withOutageBlockers(client: HttpClient, vhost: string, changes: readonly Change[]) {
  const isAffected = ({kind, action, effects}: Change) =>
    kind === exchange ? action !== 'create' : kind === binding || (kind === queue && effects.outage)
  const affected = changes.filter(isAffected)
  if (affected.length === 0 || !(await treatsDownQueuesAsMissing(client))) return changes
  const names = [...new Set(affected.map(({item}) => nameOf(item)))]
  // Any queue may be bound to an exchange.
  const isOneQueue = names.length === 1 && !affected.some(({kind}) => kind === exchange)
  const hidingQueues = await listWithUnknownBindings(client, vhost, isOneQueue ? names[0] : undefined)
  if (hidingQueues.length === 0) return changes
  const {rabbitmq_version: version} = await overview.get(client)
  return changes.map((change) => {
    const {kind, item} = change
    const hidingQueue = hidingQueues.find(
      ({name}) => kind === exchange || (name === nameOf(item) && item.destination_type !== 'exchange'),
    )
    if (!hidingQueue || !isAffected(change) || change.blocker) return change
    const problem =
      kind === queue
        ? 'cannot delete a queue while its node is down'
        : `does not list all bindings while ${describeOutage(hidingQueue)}`
    return {...change, blocker: `RabbitMQ ${version} ${problem}`}
  })
}
