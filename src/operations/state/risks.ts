import {listAttached} from '../../client/api/bindings/index.ts'
import {fetchRouting} from '../../client/api/bindings/topology.ts'
import * as consumers from '../../client/api/consumers.ts'
import * as parameters from '../../client/api/parameters.ts'
import {listUnavailable} from '../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {groupBy} from '../../lib/collections.ts'
import {ToolError} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {maxOf} from '../../lib/numbers.ts'
import {type Count, countOf, describeOutage, isAvailable, sumOf} from '../../model/queue_counts.ts'
import type {Retention} from '../../model/retention.ts'
import {type Expiry, findArrivalRisks, type Incoming, leavesAmpleRoom} from '../../model/risks/arrivals.ts'
import {dependsOnBacklog} from '../../model/risks/exemptions.ts'
import type {Risk} from '../../model/risks/risk.ts'
import {deletesBuffer, findLinkRisks} from '../../model/risks/routes.ts'
import {keyOf} from '../../model/topology.ts'
import {emptyVolume, type QueueRecord, sumVolumes, type VhostState} from '../../model/vhost_state.ts'
import {
  fetchFreshDepth,
  fetchMessageBytes,
  fetchVolumes,
  type QueueDepth,
  quorumRefreshMs,
  type ResourceRef,
  type VolumeRequest,
} from './counts.ts'
import {type IdlePeriod, type IdlePeriods, observeQueues} from './idle_queues.ts'
import {loadVhost} from './load.ts'

const fullQueueCauses: readonly Risk['cause'][] = ['displacement', 'rejection', 'flooding']

/**
 * Calls `findRisks`, measures any unknown count or size that a length limit makes relevant, and calls it again.
 * Measuring takes about 5 seconds for the counts of quorum queues, and 10 seconds for sizes. A count that
 * `leavesAmpleRoom` is not measured.
 *
 * @param since the `clock.now()` time after which counts and sizes must have been refreshed
 */
export async function measureRisks(
  client: HttpClient,
  state: VhostState,
  findRisks: (state: VhostState) => Risk[],
  since = clock.now(),
): Promise<{state: VhostState; risks: Risk[]}> {
  const risks = findRisks(state)
  const requests = listOpenVolumes(state, risks)
  if (requests.length === 0) return {state, risks}
  const measured = await withVolumes(client, state, requests, since)
  return {state: measured, risks: findRisks(measured)}
}

/**
 * Finds the risks of message loss from changes to queues and their routing. Calls `findRisks`, measures what the risks
 * depend on, and calls it again with the results. It measures message counts and sizes, and whether quorum queues are
 * empty and idle. A quorum queue that an earlier call has proven empty is not measured again unless it has changed.
 *
 * @param since when the check began, as returned by `clock.now()`. A quorum queue that is to be deleted can be proven
 *   idle only if `observeQueues` had read its Raft log by then.
 * @param idlePeriods the earlier observations of quorum queues, to which this call adds its own
 */
export async function measureChangeRisks(
  client: HttpClient,
  loaded: VhostState,
  findRisks: (state: VhostState) => Risk[],
  since: number,
  idlePeriods: IdlePeriods,
): Promise<{state: VhostState; risks: Risk[]}> {
  const state = await withProvenEmpty(client, loaded, idlePeriods)
  const risks = findRisks(state)
  const toRef = (name: string) => ({vhost: state.facts.vhost, name})
  const selectQuorum = (objects: readonly {name: string}[]) =>
    [...new Set(objects.map(({name}) => name))].filter(
      (name) => state.findQueue(name)?.type === 'quorum' && isMeasurable(state.findQueue(name)),
    )
  const findPeriod = (name: string) => idlePeriods.get(keyOf(toRef(name)))
  const findPeriods = (names: string[]) => names.flatMap((name) => findPeriod(name) ?? [])
  const limited = listOpenVolumes(state, risks)
  const possiblyEmpty = risks.filter(dependsOnBacklog)
  const deleted = selectQuorum(risks.filter(({cause, name}) => cause === 'deletion' && state.consumers(name) === 0))
  await observeQueues(client, selectQuorum([...limited, ...possiblyEmpty]).map(toRef), idlePeriods)
  const periods = [
    ...findPeriods(selectQuorum(possiblyEmpty)),
    ...findPeriods(deleted).filter((each) => each.since <= since),
  ]
  const requests = [...limited, ...periods.map(({queue: {name}}) => ({name, type: 'quorum', needsBytes: false}))]
  if (requests.length === 0) return {state, risks}

  const findLastChange = ({name, type}: VolumeRequest) =>
    (type === 'quorum' ? findPeriod(name)?.since : undefined) ?? since
  const lastChange = maxOf(requests.map(findLastChange))
  // Once another virtual host has waited, this one does not start over.
  const start = clock.now() < since + quorumRefreshMs ? lastChange : Math.min(since, lastChange)
  const counted = await withVolumes(client, state, requests, start)
  const current = findPeriods(deleted).length > 0 ? await withCurrentConsumers(client, counted, deleted) : counted
  const unreadable = selectQuorum(possiblyEmpty).filter((name) => !findPeriod(name))
  const observed = periods.map(({queue}) => queue)
  const latest = new Set(await observeQueues(client, observed, idlePeriods))
  const measured = withActivity(withUnreadableLogs(current, unreadable), periods, latest, start)
  return {state: measured, risks: findRisks(measured)}
}

/** Finds the risks of changes without measuring. A risk that depends on an unknown count or size is kept. */
export function assumeChangeRisks(
  loaded: VhostState,
  findRisks: (state: VhostState) => Risk[],
): {state: VhostState; risks: Risk[]} {
  const quorumQueues = loaded.queues.filter(({type}) => type === 'quorum')
  const state = loaded.withFacts({activity: new Map(quorumQueues.map(({name}) => [name, 'unchecked']))})
  return {state, risks: findRisks(state)}
}

/** Marks as empty the quorum queues that `measureChangeRisks` has proven empty before, and that are unchanged since. */
async function withProvenEmpty(client: HttpClient, state: VhostState, idlePeriods: IdlePeriods): Promise<VhostState> {
  const candidates = state.queues.filter((queue) => isAvailable(queue) && countOf(queue) === 0)
  const refs = candidates.map(({name}) => ({vhost: state.facts.vhost, name}))
  const proven = refs.filter((ref) => idlePeriods.get(keyOf(ref))?.isEmpty)
  const periods = await observeQueues(client, proven, idlePeriods)
  const names = periods.filter(({isEmpty}) => isEmpty).map(({queue}) => queue.name)
  if (names.length === 0) return state
  const volumes = new Map(state.facts.volumes)
  for (const name of names) volumes.set(name, emptyVolume)
  return state.withFacts({volumes, activity: new Map(names.map((name) => [name, 'idle']))})
}

/** Lists the queues whose unknown count or size decides whether they reach a length limit. */
function listOpenVolumes(state: VhostState, risks: readonly Risk[]): VolumeRequest[] {
  const open = risks.flatMap((risk) => {
    const {cause, name, displaced = []} = risk
    if (!cause.startsWith('max-length') && !fullQueueCauses.includes(cause) && displaced.length === 0) return []
    if (cause === 'max-length' && risk.isBelowLimit) return []
    const field = dependsOnSize(state, risk) ? 'bytes' : 'messages'
    return [name, ...displaced]
      .filter((each) => isMeasurable(state.findQueue(each)) && state.volume(each)[field] === 'unknown')
      .map((each) => ({name: each, field}))
  })
  return [...groupBy(open, ({name}) => name)].map(([name, group]) => ({
    name,
    type: state.queueState(name).queue.type,
    needsBytes: group.some(({field}) => field === 'bytes'),
  }))
}

async function withVolumes(client: HttpClient, state: VhostState, requests: VolumeRequest[], since: number) {
  const {vhost, volumes = []} = state.facts
  return state.withFacts({volumes: new Map([...volumes, ...(await fetchVolumes(client, vhost, requests, since))])})
}

/** The counts in `state` may miss consumers that were too new for the statistics. */
async function withCurrentConsumers(client: HttpClient, state: VhostState, names: readonly string[]) {
  const counts = new Map(state.facts.consumers)
  const selected = new Set(names)
  for (const queue of await consumers.listQueuesWithCounts(client, state.facts.vhost, ['consumers']))
    if (selected.has(queue.name)) counts.set(queue.name, countOf(queue, 'consumers'))
  return state.withFacts({consumers: counts})
}

/** Without the Raft log, recent traffic cannot be ruled out, so a count of 0 does not prove a queue empty. */
function withUnreadableLogs(state: VhostState, names: readonly string[]): VhostState {
  const activity = new Map(state.facts.activity)
  for (const name of names) activity.set(name, 'unreadable')
  return state.withFacts({activity})
}

/**
 * Checks whether the quorum queues in `periods` have had traffic, and returns `state` with the results in `activity`. A
 * queue is `active` if its period is not among the `latest`, because its Raft log has moved. It is `idle`, so that its
 * message count is exact, if the log has not changed since the time `since`. Also sets each period's `isEmpty` to
 * whether its queue is idle and has no messages.
 */
function withActivity(state: VhostState, periods: readonly IdlePeriod[], latest: Set<IdlePeriod>, since: number) {
  const activity = new Map(state.facts.activity)
  for (const period of periods) {
    const {name} = period.queue
    if (!latest.has(period)) activity.set(name, 'active')
    else if (period.since <= since) activity.set(name, 'idle')
    period.isEmpty = activity.get(name) === 'idle' && state.volume(name).messages === 0
  }
  return state.withFacts({activity})
}

const isMeasurable = (queue: QueueRecord | undefined) => queue && queue.type !== 'stream' && isAvailable(queue)

function dependsOnSize(state: VhostState, {cause, name, displaced = []}: Risk): boolean {
  const limited = fullQueueCauses.includes(cause) ? [name] : displaced
  const retentions = limited.flatMap((each) => (state.findQueue(each) ? state.possibleRetentions(each) : []))
  return cause === 'max-length-bytes' || retentions.some((each) => Number.isFinite(each.limit('max-length-bytes')))
}

interface Arrival extends Omit<Incoming, 'bytes'> {
  source: ResourceRef
  bytes?: number
  /** The kinds of message among them, if they differ. */
  expiries?: readonly Expiry[]
}

/** Measures the risks of moving a queue's messages to the named queues, each of which may get all of them. */
export async function measureArrivalRisks(
  client: HttpClient,
  state: VhostState,
  names: readonly string[],
  {source, expiries = [{}], ...incoming}: Arrival,
  since = clock.now(),
): Promise<Risk[]> {
  const findRisks = (each: VhostState, bytes: Count) => {
    const elsewhere = sumVolumes(names.slice(1).map(() => ({messages: incoming.messages, bytes})))
    const kinds = expiries.map((expiry) => ({elsewhere, ...incoming, ...expiry, bytes}))
    return names.flatMap((name) => kinds.flatMap((kind) => findArrivalRisks(each, name, kind)))
  }
  let bytes: Count = incoming.messages === 0 ? 0 : (incoming.bytes ?? 'unknown')
  if (bytes === 'unknown' && findRisks(state, bytes).some((risk) => dependsOnSize(state, risk)))
    bytes = await fetchMessageBytes(client, source, since)
  return (await measureRisks(client, state, (each) => findRisks(each, bytes), since)).risks
}

/**
 * Finds the exchanges that may lose buffered messages because changing federation upstreams restarts their links. It looks
 * at all virtual hosts: changing an upstream affects all upstreams of that name (seen on 4.2.5), and changing an upstream
 * set affects all links (rabbit_federation_link_sup.erl).
 */
export async function fetchUpstreamRisks(
  client: HttpClient,
  changedParameters: readonly JsonObject[],
): Promise<Risk[]> {
  const changed = changedParameters.filter(({component}) => String(component).startsWith('federation-upstream'))
  if (changed.length === 0) return []
  const isStopped = (upstream?: string) =>
    changed.some(({component, name}) => component === 'federation-upstream-set' || name === (upstream ?? name))
  const vhosts = new Set(changed.map(({vhost}) => String(vhost)))
  const all = await parameters.list(client, [...vhosts], 'federation-upstream')
  const affected = all.filter((each) => deletesBuffer(each) && isStopped(each.name))
  const risks: Risk[] = []
  for (const vhost of new Set(affected.map((each) => each.vhost))) {
    const state = await loadVhost(client, vhost, {exchanges: 'all'})
    risks.push(...state.topology.exchanges.flatMap(({name}) => findLinkRisks(state, name, isStopped)))
  }
  return risks
}

interface CapacityOptions {
  lossyQueues?: readonly string[]
  since?: number | undefined
  arriving?: Count
}

/**
 * Returns how many more messages fit into every receiver before one rejects publishes at its `max-length`, or
 * `Infinity`. A shovel requeues rejected messages, and a quorum queue drops them at its delivery limit.
 *
 * @param lossyQueues the receivers whose `max-length` counts even with `drop-head`
 * @param since the `clock.now()` time after which the counts must have been refreshed
 * @param arriving the most messages that the caller will send. If they leave ample room, the last count is used.
 */
export async function fetchMinCapacity(
  client: HttpClient,
  state: VhostState,
  receivers: readonly string[],
  {lossyQueues = [], since, arriving = 'unknown'}: CapacityOptions = {},
): Promise<number> {
  const capacities = receivers.map(async (name) => {
    const retentions = state.possibleRetentions(name).filter((each) => !each.dropsOldest || lossyQueues.includes(name))
    const limit = Math.min(...retentions.map((each) => each.limit('max-length')))
    if (!Number.isFinite(limit)) return limit
    const isAmple = (depth: QueueDepth) => leavesAmpleRoom(sumOf([depth.messages, arriving]), limit)
    const {messages} = await fetchFreshDepth(client, {vhost: state.facts.vhost, name}, isAmple, since)
    return Math.max(0, limit - messages)
  })
  return Math.min(...(await Promise.all(capacities)))
}

/** Throws ToolError (69) if a dead-letter queue of a queue is down, because the broker would drop its dead letters. */
export async function assertDeadLettersArrive(client: HttpClient, {vhost, name}: ResourceRef): Promise<void> {
  const state = await loadVhost(client, vhost, {queues: [name]})
  const receivers = new Set<string>()
  for (const retention of state.findQueue(name) ? state.possibleRetentions(name) : [])
    for (const receiver of await fetchDeadLetterQueues(client, {vhost, name}, retention)) receivers.add(receiver)
  const [unavailableReceiver] = await listUnavailable(client, vhost, [...receivers])
  if (unavailableReceiver)
    throw new ToolError(
      `dead-letter ${describeOutage(unavailableReceiver)}, so rejected messages would be dropped: try again when it is running.`,
      'unavailable',
    )
}

async function fetchDeadLetterQueues(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  {deadLetterExchange, deadLetterKey}: Retention,
): Promise<string[]> {
  if (deadLetterExchange === undefined) return []
  const routing = await fetchRouting(client, vhost, deadLetterExchange)
  const listReachable = (routingKey?: string) => [...routing.findReachableQueues(deadLetterExchange, {routingKey})]
  // Messages that were moved to the queue can have any routing key. The default exchange needs a particular one.
  if (deadLetterExchange !== '' || deadLetterKey !== undefined) return listReachable(deadLetterKey)
  const bindings = await listAttached(client, {vhost, name, kind: 'queue'})
  return [name, ...bindings.map(({routing_key: key}) => key)].flatMap(listReachable)
}
