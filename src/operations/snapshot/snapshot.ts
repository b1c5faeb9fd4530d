import {listDeclaredFrom} from '../../client/api/bindings/index.ts'
import {list as listChannels} from '../../client/api/channels.ts'
import {type Connection, listAllProtocols} from '../../client/api/connections/index.ts'
import type {Consumer} from '../../client/api/consumers.ts'
import type * as federation from '../../client/api/federation.ts'
import * as health from '../../client/api/health.ts'
import {list as listNodes, type MonitoredNode} from '../../client/api/nodes/index.ts'
import * as overview from '../../client/api/overview.ts'
import type {Parameter} from '../../client/api/parameters.ts'
import {addBlockedCounts, listAtPath} from '../../client/api/queues/listing.ts'
import {listUnsynchronised} from '../../client/api/queues/mirrors.ts'
import {indexByKey} from '../../client/api/queues/request.ts'
import {listVhostsIfAllReadable} from '../../client/api/session/access.ts'
import * as session from '../../client/api/session/index.ts'
import type * as shovels from '../../client/api/shovels.ts'
import {hasRates, hasStatistics} from '../../client/api/statistics.ts'
import {listVisible, toListPath, type VhostResource} from '../../client/api/vhosts/contents.ts'
import {exists as vhostExists} from '../../client/api/vhosts/index.ts'
import {PluginDisabled, VhostNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {countBy, groupBy} from '../../lib/collections.ts'
import {HttpError, StatisticsDisabled, UnsupportedFeature} from '../../lib/errors.ts'
import type {Json} from '../../lib/json.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {supports} from '../../model/capabilities.ts'
import type {NamedPolicy} from '../../model/policy.ts'
import {pollFields} from '../../model/polling.ts'
import type {Queue} from '../../model/queue.ts'
import {countConsumers, isAvailable} from '../../model/queue_counts.ts'
import {bindingFields} from '../../model/routing.ts'
import {type Binding, type Exchange, keyOf} from '../../model/topology.ts'
import {applicationFields} from '../state/clients.ts'
import {listDeadLetterBindings} from './bindings.ts'
import {
  awaitChannelCounts,
  type ChannelSnapshot,
  type QueueSnapshot,
  type RateStats,
  recentRatesQuery,
} from './history.ts'
import {listSettledQueues} from './starting_queues.ts'

/**
 * A point-in-time view of the parts of a cluster that are visible to the user. The average rates (`avg_rate`) of
 * channels and exchanges cover the last 20 seconds. Rates are absent without traffic.
 */
export interface Snapshot {
  version: string
  alarms: health.Alarm[]
  nodes: MonitoredNode[]
  queues: QueueSnapshot[]
  consumers: ConsumerSnapshot[]
  channels: ChannelSnapshot[]
  connections: Connection[]
  exchanges: ExchangeSnapshot[]
  /** The explicit bindings that decide where dead letters go; see `listDeadLetterBindings`. */
  bindings: BindingSnapshot[]
  policies: NamedPolicy[]
  operatorPolicies: NamedPolicy[]
  /** The shovels and their states. Empty until `withLinks` adds the shovels and federation links. */
  shovels: ShovelSnapshot[]
  links: federation.FederationLink[]
  /** The federation upstreams and upstream sets. Absent if the user may not list them. */
  upstreams?: Parameter[] | undefined
  /** What the shovels lack in this cluster. Filled in by `findMissingEnds`. */
  missingEnds?: MissingEnd[]
  /** The virtual hosts in which the serving node traces messages, although nothing is bound to the firehose. */
  idlyTracedVhosts?: string[]
  /** The connections that clients open per second, and the node that gets most. Set only if the rate is excessive. */
  connectionChurn?: {rate: number; node: string} | undefined
  /** The limits of virtual hosts and users. Filled in by `createLimitLoader`. */
  limits?: LimitUsage[]
  /** The mirrored queues that have an unsynchronised mirror. */
  unsynchronisedQueues?: Queue[]
  /** The resources that the user may not list, such as `nodes`. */
  hidden: string[]
  /** Whether statistics are disabled, so that consumers, channels, rates and the details of nodes are unknown. */
  lacksStatistics?: boolean
  /** Whether `management.rates_mode` is `none`. */
  lacksRates?: boolean
  /** Whether the snapshot is for one queue, and so may lack the queues that dead-letter to it. */
  isPartial?: boolean
  /** Whether the snapshot covers one virtual host of a cluster that is too large to read at once. */
  isSplit?: boolean
}

/** A limit of a virtual host or a user, and how much of it is in use. */
export interface LimitUsage {
  owner: {kind: 'vhost' | 'user'; name: string}
  resource: 'connection' | 'channel' | 'queue'
  limit: number
  /** A lower bound if the user cannot see all connections, or if some have no statistics yet. */
  used: number
}

/** `value` is the definition of the shovel or, if the user may not read that, what its status tells of it. */
export type ShovelSnapshot = Pick<shovels.Shovel, 'vhost' | 'name' | 'state' | 'reason'> & {value?: Json}

/** An object of this cluster that a shovel needs, and that does not exist. */
export interface MissingEnd {
  shovel: ShovelSnapshot
  side: 'src' | 'dest'
  kind: 'vhost' | 'queue' | 'exchange'
  vhost: string
  name: string
  /** Whether the shovel declares this queue each time it starts. */
  isDeclaredAtStart: boolean
}

export type ConsumerSnapshot = Omit<Consumer, 'queue'> & {queue: {name: string; vhost: string}}

type BindingSnapshot = Binding & {vhost: string}

export type ExchangeSnapshot = Exchange & {
  vhost: string
  message_stats?: RateStats<'publish_in' | 'publish_out'> & {publish_in?: number}
}

/** `avg_rate` is absent if a large cluster is read one virtual host at a time, without samples. */
const channelRates = ['publish', 'drop_unroutable'].flatMap((name) =>
  ['avg_rate', 'rate'].map((rate) => `message_stats.${name}_details.${rate}`),
)

const columns = {
  queues:
    'vhost,name,type,state,node,members,online,durable,exclusive,auto_delete,arguments,policy,operator_policy,messages,messages_ready,messages_unacknowledged',
  consumers: 'queue.vhost,queue.name,active,prefetch_count,channel_details.name,channel_details.connection_name',
  exchanges:
    'vhost,name,type,auto_delete,arguments,policy,message_stats.publish_in,message_stats.publish_in_details.avg_rate,message_stats.publish_out_details.avg_rate',
  bindings: ['vhost', ...bindingFields].join(),
  channels: `vhost,name,user,connection_details.name,messages_unacknowledged,prefetch_count,global_prefetch_count,message_stats.ack_details.rate,${[...channelRates, ...pollFields].join()}`,
  connections: ['vhost', 'type', 'protocol', 'state', 'channels', 'channel_max', 'frame_max', ...applicationFields],
  nodes:
    'name,type,running,being_drained,applications.name,applications.version,enabled_plugins,mem_used,mem_limit,disk_free,disk_free_limit,partitions,fd_used,fd_total,proc_used,proc_total',
}

/**
 * Awaits a request. If the user may not see the resource, appends its name to `hidden` and returns `undefined`. Also
 * returns `undefined` if the version lacks the resource, or if its plugin or the statistics are disabled.
 */
export async function findIfVisible<T>(name: string, request: Promise<T>, hidden: string[]): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if ([PluginDisabled, StatisticsDisabled, UnsupportedFeature].some((kind) => error instanceof kind)) return undefined
    // 4.3 responds with 404 for a virtual host that the user has no access to.
    if (!HttpError.is(error, 401, 403, 404)) throw error
    hidden.push(name)
    // The responses arrive in any order.
    hidden.sort()
    return undefined
  }
}

/** Like `findIfVisible`, but returns an empty array instead of `undefined`. */
export const listIfVisible = async <T>(resource: string, request: Promise<T[]>, hidden: string[]): Promise<T[]> =>
  (await findIfVisible(resource, request, hidden)) ?? []

/** Keeps the objects that are in `vhost` or in no virtual host, such as static shovels. Without `vhost`, keeps all. */
export const filterByVhost = <T extends {vhost?: string}>(items: T[], vhost?: string): T[] =>
  items.filter((item) => vhost === undefined || (item.vhost ?? vhost) === vhost)

/** Creates the functions that list the parts of a snapshot, each as `listIfVisible` does. */
export function createSnapshotLists(client: HttpClient, vhost: string | undefined, hidden: string[]) {
  const listInVhost = <T>(resource: VhostResource, query: Record<string, string> = {}) =>
    listIfVisible(resource.replace('-', ' '), listVisible<T>(client, resource, vhost, query), hidden)
  return {
    consumers: () => listInVhost<ConsumerSnapshot>('consumers', {columns: columns.consumers}),
    channels: (sampling: object = recentRatesQuery) =>
      listIfVisible<ChannelSnapshot>(
        'channels',
        listChannels(client, columns.channels.split(','), vhost, sampling),
        hidden,
      ),
    connections: () => listIfVisible('connections', listAllProtocols(client, columns.connections, vhost), hidden),
    exchanges: (query: Record<string, string>) =>
      listInVhost<ExchangeSnapshot>('exchanges', {columns: columns.exchanges, ...query}),
    policies: () => listInVhost<NamedPolicy>('policies'),
    operatorPolicies: () => listInVhost<NamedPolicy>('operator-policies'),
    /** Lists the explicit bindings from the given exchanges. The result may include those of other exchanges. */
    bindings: (sources: readonly {vhost: string; name: string}[]) =>
      listDeclaredFrom(client, sources, columns.bindings.split(','), () =>
        listInVhost<BindingSnapshot>('bindings', {columns: columns.bindings}),
      ),
  }
}

/**
 * Takes a snapshot of a virtual host, or of all that are visible, and returns the result of `convert` for it. A cluster
 * that is too large to read at once gets one snapshot per virtual host, if the user can read them all.
 *
 * A snapshot takes about a dozen requests: `GET /api/overview`, `/api/nodes`, `/api/health/checks/alarms`, and the
 * connections, channels, queues, consumers, exchanges, dead-letter bindings, policies and operator policies.
 */
export async function mapSnapshots<T>(
  client: HttpClient,
  vhost: string | undefined,
  convert: (snapshot: Snapshot, vhost: string | undefined) => Promise<T>,
): Promise<T[]> {
  const hidden: string[] = []
  const [nodeSnapshot, isLarge, channels] = await Promise.all([
    takeNodeSnapshot(client),
    vhost === undefined && overview.isLarge(client, 'queues', 'exchanges', 'connections'),
    vhost === undefined ? undefined : listCountedChannels(client, {hidden}, vhost),
  ])
  const names = isLarge ? await listVhostsIfAllReadable(client) : undefined
  const convertVhost = async (name: string | undefined) => {
    const base = {...nodeSnapshot, hidden: [...nodeSnapshot.hidden, ...hidden], isSplit: names !== undefined}
    return convert(await addObjects(client, base, name, channels), name)
  }
  if (!names) return [await convertVhost(vhost)]
  const results = await mapConcurrently(names.sort(compareBytes), async (name) => {
    const result = convertVhost(name)
    await Promise.allSettled([result])
    // A virtual host that is deleted meanwhile causes errors, or looks as if the user had no permissions in it.
    return (await vhostExists(client, name)) ? [await result] : []
  })
  return results.flat()
}

/** Takes a snapshot with only the cluster-wide data: the version, nodes, alarms and statistics settings. */
export async function takeNodeSnapshot(client: HttpClient): Promise<Snapshot> {
  const hidden: string[] = []
  const [{rabbitmq_version: version}, caller, hasStats, collectsRates, nodes, alarms] = await Promise.all([
    overview.get(client),
    session.whoami(client),
    hasStatistics(client),
    hasRates(client),
    listIfVisible('nodes', listNodes<MonitoredNode>(client, columns.nodes.split(',')), hidden),
    listIfVisible('alarms', health.listAlarms(client), hidden),
  ])
  if (!session.canMonitor(caller)) hidden.push('connections of other users')
  return {
    ...createEmptySnapshot(version),
    nodes,
    alarms,
    hidden,
    lacksStatistics: !hasStats,
    lacksRates: !collectsRates,
  }
}

/** With `isSplit`, average rates would make the broker scan all channels of the cluster for every virtual host. */
function listCountedChannels(
  client: HttpClient,
  {hidden, isSplit}: Pick<Snapshot, 'hidden' | 'isSplit'>,
  vhost: string | undefined,
) {
  const list = createSnapshotLists(client, vhost, hidden)
  return awaitChannelCounts(client, () => list.channels(isSplit ? {} : recentRatesQuery))
}

/** Adds the queues, exchanges, policies and clients of one virtual host, or of all, to a snapshot of the nodes. */
export async function addObjects(
  client: HttpClient,
  base: Snapshot,
  vhost: string | undefined,
  listedChannels?: ChannelSnapshot[],
): Promise<Snapshot> {
  const {hidden, lacksStatistics, isSplit} = base
  const isAdministrator = session.isAdministrator(await session.whoami(client))
  const list = createSnapshotLists(client, vhost, hidden)
  // First, so that the consumers and connections are not older than the counts of their channels.
  const channels = listedChannels ?? (await listCountedChannels(client, base, vhost))
  const listQueues = () => fetchQueues(client, vhost, !lacksStatistics && !isAdministrator)
  const areNodesRunning = base.nodes.every(({running}) => running)
  const [consumers, queues, connections, exchanges, policies, operatorPolicies] = await Promise.all([
    list.consumers(),
    listIfVisible('queues', areNodesRunning ? listSettledQueues(client, listQueues) : listQueues(), hidden),
    list.connections(),
    list.exchanges(recentRatesQuery),
    list.policies(),
    list.operatorPolicies(),
  ])
  if (!lacksStatistics && isAdministrator) setConsumerCounts(queues, consumers)
  const snapshot = {...base, queues, consumers, channels, connections, exchanges, policies, operatorPolicies}
  if (isAdministrator) await setOperatorPolicies(client, snapshot, vhost)
  if (base.nodes.length > 1 && !lacksStatistics) await setStreamMembers(client, queues, vhost)
  snapshot.bindings = await listBindings(client, snapshot)
  if (base.nodes.length !== 1 && [...policies, ...operatorPolicies].some(({definition}) => 'ha-mode' in definition))
    snapshot.unsynchronisedQueues = await listUnsynchronised(client, vhost)
  if (vhost !== undefined && !isSplit) await assertNotDeleted(client, vhost, hidden)
  hidden.sort()
  return snapshot
}

/**
 * Checks that a virtual host with `hidden` resources was not deleted meanwhile: `GET /api/vhosts/{vhost}`. Does nothing
 * without the monitoring tag, because a deleted virtual host then looks like a missing permission.
 *
 * @throws VhostNotFound (65)
 */
export async function assertNotDeleted(client: HttpClient, vhost: string, hidden: readonly string[]): Promise<void> {
  if (hidden.length === 0 || !session.canMonitor(await session.whoami(client))) return
  if (!(await vhostExists(client, vhost))) throw new VhostNotFound(vhost)
}

/** Reading each virtual host separately takes the broker less time than listing all bindings of the cluster. */
async function listBindings(client: HttpClient, {queues, exchanges, policies, operatorPolicies, hidden}: Snapshot) {
  const groupByVhost = <T extends {vhost: string}>(items: T[]) => groupBy(items, ({vhost}) => vhost)
  const [queuesByVhost, policiesByVhost] = [groupByVhost(queues), groupByVhost([...policies, ...operatorPolicies])]
  const lists = await mapConcurrently(groupByVhost(exchanges), async ([vhost, inVhost]) => {
    const objects = {
      exchanges: inVhost,
      queues: queuesByVhost.get(vhost) ?? [],
      policies: policiesByVhost.get(vhost) ?? [],
    }
    const bindings = await listIfVisible('bindings', listDeadLetterBindings(client, vhost, objects), hidden)
    return bindings.map((binding) => Object.assign(binding, {vhost}))
  })
  return lists.flat()
}

/** Creates a snapshot without nodes, objects or clients. */
export const createEmptySnapshot = (version: string): Snapshot => ({
  version,
  alarms: [],
  nodes: [],
  queues: [],
  consumers: [],
  channels: [],
  connections: [],
  exchanges: [],
  bindings: [],
  policies: [],
  operatorPolicies: [],
  shovels: [],
  links: [],
  hidden: [],
})

/**
 * @param usesStatistics whether to read consumer counts and effective policies too, which takes ten times as long. It
 *   is for non-administrators, who may be unable to list all consumers and policies.
 */
async function fetchQueues(
  client: HttpClient,
  vhost: string | undefined,
  usesStatistics: boolean,
): Promise<QueueSnapshot[]> {
  const requestPath = toListPath('queues', vhost)
  const fields = columns.queues.split(',')
  if (usesStatistics) return listAtPath(client, requestPath, [...fields, 'consumers', 'effective_policy_definition'])
  return addBlockedCounts(client, requestPath, await listAtPath(client, requestPath, fields, {source: 'queue'}))
}

/** Sets `operator_policy` on each queue in place, if the listing lacks it and two operator policies may tie. */
async function setOperatorPolicies(client: HttpClient, snapshot: Snapshot, vhost: string | undefined): Promise<void> {
  const {queues, operatorPolicies, version} = snapshot
  const ranks = new Set(operatorPolicies.map((policy) => `${policy.priority} ${policy.vhost}`))
  if (ranks.size === operatorPolicies.length || supports(version, 'listedOperatorPolicy')) return
  const listed = indexByKey(await listAtPath(client, toListPath('queues', vhost), ['name', 'operator_policy']))
  for (const queue of queues) queue.operator_policy = listed.get(keyOf(queue))?.operator_policy ?? null
}

/** Sets `members` on each stream in place, if the listing lacks them: before 3.13, only the statistics have them. */
async function setStreamMembers(client: HttpClient, queues: QueueSnapshot[], vhost: string | undefined): Promise<void> {
  const streams = queues.filter((queue) => queue.type === 'stream' && isAvailable(queue) && !queue.members)
  if (streams.length === 0) return
  const listed = indexByKey(await listVisible<Queue>(client, 'queues', vhost, {columns: 'vhost,name,members'}))
  for (const stream of streams) {
    const members = listed.get(keyOf(stream))?.members
    if (Array.isArray(members)) stream.members = members
  }
}

/** Sets `consumers` on each available queue. It changes the queues in place, because copies take much more memory. */
function setConsumerCounts(queues: readonly QueueSnapshot[], consumers: readonly ConsumerSnapshot[]): void {
  const counts = countBy(consumers, ({queue}) => keyOf(queue))
  for (const queue of queues.filter(isAvailable)) queue.consumers = countConsumers(queue, counts.get(keyOf(queue)))
}
