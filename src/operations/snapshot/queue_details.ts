import {listAttached} from '../../client/api/bindings/index.ts'
import type {Consumer} from '../../client/api/consumers.ts'
import {areAllInService} from '../../client/api/nodes/index.ts'
import {hasManyQueues} from '../../client/api/overview.ts'
import {withEffectivePolicies} from '../../client/api/policies/rules.ts'
import * as queues from '../../client/api/queues/index.ts'
import {getStatistics} from '../../client/api/queues/statistics.ts'
import * as session from '../../client/api/session/index.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreStatus, translateStatus} from '../../lib/errors.ts'
import {prefetch} from '../../lib/parallel.ts'
import {replicaFields} from '../../model/queue.ts'
import {countOf, hasStaleCounts, isAvailable, mqttQos0Type, totalFields} from '../../model/queue_counts.ts'
import type {Binding} from '../../model/topology.ts'
import {withAmqp10Owners} from '../state/clients.ts'
import {lastMinuteQuery, type QueueSnapshot, type RateStats} from './history.ts'

/** A queue with its replicas, consumers, bindings and last minute of statistics. */
export type QueueDetails = Omit<QueueSnapshot, 'message_stats' | 'longHistory'> & {
  consumer_details?: Consumer[]
  message_stats?: RateStats<'publish' | 'deliver_get' | 'ack'>
  /** The name of the connection that owns an exclusive queue. Only the queue's own node reports it. */
  owner?: string | undefined
  /** The number of a stream's segment files. Old versions, such as 3.10.8, do not report it. */
  segments?: number
  /** When a stream's oldest message was written, in milliseconds since the Unix epoch (4.3.6, but not 4.2.5). */
  first_timestamp?: number
  /** The bindings to the queue, without the implicit binding from the default exchange. */
  bindings: Binding[]
}

const propertyFields = ['durable', 'exclusive', 'auto_delete', 'arguments', 'policy']
const listedFields = ['vhost', 'name', 'type', 'state', 'node', ...propertyFields, ...totalFields]
const statisticsFields = [
  ...['node', 'leader', 'members', 'online', 'consumers', 'memory', 'operator_policy'],
  // Only the statistics have the counts of a stream.
  ...totalFields,
  ...[
    'message_bytes',
    'message_bytes_unacknowledged',
    'head_message_timestamp',
    'first_timestamp',
    'segments',
    'messages_dlx',
    'messages_delayed',
    'consumer_details',
    'owner_pid_details.name',
    'messages_details.samples',
    'message_stats.publish_details.avg_rate',
  ],
  ...['publish', 'deliver_get', 'ack'].map((name) => `message_stats.${name}_details.rate`),
]

/**
 * Fetches a queue's details: `GET /api/queues/{vhost}/{name}` and `…/bindings`. Rates are messages per second.
 *
 * @returns `undefined` if the queue does not exist, or is deleted between the requests
 * @throws ToolError (77) if the user may lack access to it
 * @throws QueueUnavailable (69) if its node is down before 3.13, which returns neither its details nor its bindings
 */
export async function findDetails(client: HttpClient, vhost: string, name: string): Promise<QueueDetails | undefined> {
  await client.awaitStatistics()
  const parts = prefetch(fetchParts(client, vhost, name))
  const queue = await queues.find(client, vhost, name, listedFields, () => findInStatistics(client, vhost, name))
  return queue && ignoreNotFound(addDetails(client, {...queue, vhost, name}, parts))
}

/** Whether the user is certain to see all policies, as only an administrator is. */
const seesAllPolicies = async (client: HttpClient) => session.isAdministrator(await session.whoami(client))

async function fetchParts(client: HttpClient, vhost: string, name: string) {
  const policyFields = (await seesAllPolicies(client)) ? [] : ['effective_policy_definition']
  const query = {...lastMinuteQuery, columns: [...statisticsFields, ...policyFields].join()}
  return Promise.all([
    getStatistics<Partial<QueueDetails> & {owner_pid_details?: {name?: string}}>(client, {vhost, name}, query),
    listAttached(client, {vhost, name, kind: 'queue'}),
    queues.get(client, vhost, name, replicaFields),
  ])
}

async function addDetails(
  client: HttpClient,
  queue: queues.Queue,
  parts: ReturnType<typeof fetchParts>,
): Promise<QueueDetails> {
  const policies = (await seesAllPolicies(client)) ? [] : withEffectivePolicies(client, [queue])
  const [[{owner_pid_details: owner, ...statistics}, bindings, replicas], [withPolicies = queue]] = await Promise.all([
    parts.catch(translateStatus({404: () => queues.explainNotFound(client, queue.vhost, queue.name)})),
    policies,
  ])
  const {message_stats: _, ...live} = {...replicas, ...withPolicies}
  const details = {...statistics, ...live, bindings, owner: owner?.name}
  // The statistics are seconds old, so after a purge or a burst, they describe other messages.
  const [counted, current] = [Number(statistics.messages), Number(details.messages)]
  if (counted > 2 * current) delete details.head_message_timestamp
  if (counted > 2 * current || current > 2 * counted) delete details.message_bytes_unacknowledged
  if (details.type === mqttQos0Type) details.consumer_details = [toMqttConsumer(queue, owner?.name ?? '')]
  details.consumer_details &&= await withAmqp10Owners(client, queue.vhost, details.consumer_details)
  if (isAvailable(details)) return details
  // The statistics keep the last values from before the outage.
  const isKept = ([field]: [string, unknown]) =>
    !/^(messages?_|messages$|consumer|memory|segments|owner)|_timestamp$/.test(field)
  return Object.fromEntries(Object.entries(details).filter(isKept)) as QueueDetails
}

/** Describes the connection that owns an MQTT QoS 0 queue as the API describes other MQTT subscribers. */
const toMqttConsumer = (queue: Consumer['queue'], connection: string): Consumer => ({
  queue,
  consumer_tag: 'mqtt',
  ack_required: false,
  exclusive: true,
  prefetch_count: 0,
  active: true,
  activity_status: 'up',
  arguments: {},
  channel_details: {name: '', connection_name: connection},
})

/**
 * A shortcut for brokers with many queues, where the listing is slow, and its counts of quorum queues and streams lag
 * too. Returns `undefined` if the listing is needed: the statistics may be outdated while a node is out of service, and
 * a non-administrator, who may not see all policies, needs the listing's `policy` field.
 */
async function findInStatistics(client: HttpClient, vhost: string, name: string): Promise<queues.Queue | undefined> {
  if (!(await hasManyQueues(client)) || !(await areAllInService(client))) return undefined
  if (!session.isAdministrator(await session.whoami(client))) return undefined
  const query = {columns: listedFields.join()}
  const queue = await getStatistics<queues.Queue>(client, {vhost, name}, query).catch(ignoreStatus(404, 500))
  return queue && hasStaleCounts(queue) && countOf(queue) !== 'unknown' ? queue : undefined
}
