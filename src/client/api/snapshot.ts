import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {type Binding, listDeclaredFrom} from './bindings.js'
import {PluginDisabled} from './broker_errors.js'
import {clientMembers} from './clients.js'
import type {Connection} from './connections.js'
import type {Consumer} from './consumers.js'
import type {Exchange} from './exchanges.js'
import type * as federation from './federation.js'
import * as health from './health.js'
import type {MonitoredNode} from './monitor.js'
import * as overview from './overview.js'
import type {NamedPolicy} from './policies.js'
import {listWithTotals} from './queues.js'
import {
  addChannelHistories,
  addQueueHistories,
  lastSeconds,
  type Rates,
  type SeenChannel,
  type SeenQueue,
} from './recent.js'
import * as session from './session.js'
import type * as shovels from './shovels.js'

/**
 * A cluster at one moment, as far as the user may see it. Rates are of the last 20 seconds, and missing without traffic. A few
 * channels and queues also have samples of the last minutes.
 */
export interface Snapshot {
  release: string
  alarms: health.Alarm[]
  nodes: MonitoredNode[]
  queues: SeenQueue[]
  consumers: SeenConsumer[]
  channels: SeenChannel[]
  connections: Connection[]
  exchanges: SeenExchange[]
  /** Where messages go from exchanges other than the default one. Only if a queue has dead letters. */
  bindings: SeenBinding[]
  policies: NamedPolicy[]
  operatorPolicies: NamedPolicy[]
  shovels: shovels.Shovel[]
  links: federation.Link[]
  /** What the user may not see, such as `nodes`. */
  hidden: string[]
}

export type SeenConsumer = Omit<Consumer, 'queue'> & {queue: {name: string; vhost: string}}

export type SeenBinding = Binding & {vhost: string}

export type SeenExchange = Exchange & {vhost: string; message_stats?: Rates<'publish_in' | 'publish_out'>}

const columns = {
  queues: 'vhost,name,type,state,durable,exclusive,auto_delete,arguments,messages,messages_ready',
  consumers: 'queue.vhost,queue.name,ack_required,prefetch_count,channel_details',
  exchanges:
    'vhost,name,type,arguments,policy,message_stats.publish_in_details.avg_rate,message_stats.publish_out_details.avg_rate',
  bindings: 'vhost,source,destination,destination_type,routing_key',
  channels:
    'vhost,name,user,connection_details.name,messages_unacknowledged,prefetch_count,global_prefetch_count,message_stats.publish_details.avg_rate,message_stats.drop_unroutable_details.avg_rate,message_stats.ack_details.rate',
  connections: ['vhost', 'type', 'protocol', 'state', 'channels', 'frame_max', ...clientMembers].join(),
  nodes: 'name,type,running,enabled_plugins,mem_used,mem_limit,disk_free,disk_free_limit,partitions,fd_used,fd_total',
}

/** Returns nothing, and adds its name to `hidden`, if the user may not see it. */
export async function findIfVisible<T>(what: string, answer: Promise<T>, hidden: string[]): Promise<T | undefined> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof PluginDisabled) return undefined
    // 4.3 answers 404 for a virtual host that the user has no access to.
    if (!HttpError.is(error, 401, 403, 404)) throw error
    hidden.push(what)
    return undefined
  }
}

/** The same for a list, which is then empty. */
export const listIfVisible = async <T>(what: string, list: Promise<T[]>, hidden: string[]): Promise<T[]> =>
  (await findIfVisible(what, list, hidden)) ?? []

/**
 * Reads a cluster in a dozen requests, and at most twenty small ones, whatever its size.
 * @param vhost undefined for all that the user may see
 */
export async function takeSnapshot(client: HttpClient, vhost?: string): Promise<Snapshot> {
  const caller = await session.whoami(client)
  const hidden: string[] = []
  const ifSeen = <T>(what: string, list: Promise<T[]>) => listIfVisible(what, list, hidden)
  const isHere = (each: {vhost?: string}) => vhost === undefined || (each.vhost ?? vhost) === vhost
  const inAll = async <T extends object>(what: keyof typeof columns): Promise<T[]> =>
    (
      await ifSeen(what, client.list<T>(`/${what}`, {columns: columns[what], ...(what === 'channels' && lastSeconds)}))
    ).filter(isHere)
  const inVhost = <T>(what: string, query: Record<string, string> = {}): Promise<T[]> =>
    ifSeen(
      what.replace('-', ' '),
      client.list<T>(vhost === undefined ? `/${what}` : `/${what}${path`/${vhost}`}`, query),
    )
  const [
    {rabbitmq_version: release},
    ...[consumers, queues, channels, connections, nodes, exchanges, policies, operatorPolicies, alarms]
  ] = await Promise.all([
    overview.get(client),
    inVhost<SeenConsumer>('consumers', {columns: columns.consumers}),
    ifSeen('queues', listQueues(client, vhost === undefined ? '/queues' : path`/queues/${vhost}`, caller)),
    inAll<SeenChannel>('channels'),
    inAll<Connection>('connections'),
    inAll<MonitoredNode>('nodes'),
    inVhost<SeenExchange>('exchanges', {columns: columns.exchanges, ...lastSeconds}),
    inVhost<NamedPolicy>('policies'),
    inVhost<NamedPolicy>('operator-policies'),
    ifSeen('alarms', health.listAlarms(client)),
  ])
  if (!session.seesAll(caller)) hidden.push('connections of other users')
  const ways = () => inVhost<SeenBinding>('bindings', {columns: columns.bindings})
  const bindings = hasDeadLetters(queues, [...policies, ...operatorPolicies])
    ? await listDeclaredFrom(client, exchanges, columns.bindings.split(','), ways)
    : []
  const consumed = session.isAdministrator(caller) ? withConsumers(queues, consumers) : queues
  return {
    ...{release, alarms, nodes, consumers, connections, exchanges, bindings, policies, operatorPolicies},
    hidden: hidden.sort(),
    queues: await addQueueHistories(client, consumed),
    channels: await addChannelHistories(client, channels),
    // See addLinks.
    shovels: [],
    links: [],
  }
}

/**
 * Only administrators surely see all consumers and policies. Others get them from the statistics, which takes ten times as
 * long.
 */
const listQueues = (client: HttpClient, at: string, caller: session.Whoami): Promise<SeenQueue[]> =>
  session.isAdministrator(caller)
    ? listWithTotals(client, at, columns.queues.split(','))
    : client.list<SeenQueue>(at, {columns: `${columns.queues},consumers,effective_policy_definition`, sort: ''})

/** Bindings cost the broker as much as queues do, and only dead letters make them interesting. */
const hasDeadLetters = (queues: readonly SeenQueue[], policies: readonly NamedPolicy[]) =>
  policies.some(({definition}) => 'dead-letter-exchange' in definition) ||
  queues.some(({arguments: own}) => 'x-dead-letter-exchange' in own)

/**
 * Whether a monitoring user has no permissions in some virtual hosts. It sees how many exchanges there are, and every virtual
 * host has some.
 */
export async function hasHiddenVhosts(client: HttpClient, {exchanges}: Snapshot): Promise<boolean> {
  const caller = await session.whoami(client)
  if (session.isAdministrator(caller) || !session.seesAll(caller)) return false
  const query = {columns: 'object_totals.exchanges'}
  const {object_totals: totals} = await client.get<{object_totals?: {exchanges?: number}}>('/overview', query)
  return exchanges.length < Number(totals?.exchanges ?? 0)
}

function withConsumers(queues: readonly SeenQueue[], consumers: readonly SeenConsumer[]): SeenQueue[] {
  const counts = new Map<string, number>()
  for (const {queue} of consumers) counts.set(keyOf(queue), (counts.get(keyOf(queue)) ?? 0) + 1)
  return queues.map((queue) => ({...queue, consumers: counts.get(keyOf(queue)) ?? 0}))
}

/** Tells apart objects of the same name in different virtual hosts. */
export const keyOf = ({vhost, name}: {vhost: string; name: string}) => JSON.stringify([vhost, name])
