import type {Connection} from '../../../client/api/connections/index.ts'
import type {MetricDetails} from '../../../client/api/statistics.ts'
import {groupBy, groupValues} from '../../../lib/collections.ts'
import {formatApproximateDuration, formatQuantity} from '../../../lib/numbers.ts'
import type {ClientApplication} from '../../../model/application.ts'
import {countOf, isKnownToReach} from '../../../model/queue_counts.ts'
import {keyOf} from '../../../model/topology.ts'
import {lacksCounts, type QueueSnapshot, type RateStats} from '../../snapshot/history.ts'
import {groupByApplication} from '../../state/clients.ts'
import {type ClusterView, healthRule} from '../cluster_view.ts'
import {divisibleFinding, type RuleFinding, subjectsOrVhost, vhostSubject} from '../finding.ts'

/** The consumers of one channel, or of one queue. The broker has no counters for a single consumer. */
interface ConsumerGroup {
  vhost: string
  queueNames: string[]
  connectionNames: (string | undefined)[]
  unackedCount: number
  /** The number of unacknowledged messages from which the group can count as stuck; 0 for an unlimited prefetch. */
  prefetchLimit: number
  /** Whether a consumer has a prefetch limit above 1. */
  prefetchesSeveral: boolean
  /** The number of consumers; 0 for a channel that only polls. */
  consumerCount: number
  stats: RateStats<'ack' | 'deliver_get'> | undefined
}

interface Inactivity {
  ms: number
  /** Whether the inactivity began before the oldest sample. The broker keeps one to ten minutes for a channel. */
  isLowerBound: boolean
}

/**
 * Measures the time without deliveries and acknowledgements; 0 if the statistics show no delivery yet.
 *
 * @param ignoredDeliveries how many of the latest deliveries are no sign of activity. The first one always is.
 */
function measureInactivity(stats: ConsumerGroup['stats'], ignoredDeliveries: number): Inactivity {
  if (!stats?.deliver_get_details?.samples?.[0]?.sample) return {ms: 0, isLowerBound: false}
  const measure = ({samples = []}: MetricDetails = {}, ignoredCount = 0): Inactivity => {
    const [newest] = samples
    const total = Number(newest?.sample)
    const changeIndex = samples.findIndex(
      ({sample}) => Math.abs(total - sample) > ignoredCount || (sample === 0 && total > 0),
    )
    const oldestUnchanged = samples.at(changeIndex === -1 ? -1 : changeIndex - 1)
    return {
      ms: Number(newest?.timestamp ?? 0) - Number(oldestUnchanged?.timestamp ?? 0),
      isLowerBound: changeIndex === -1,
    }
  }
  const sinceAck = measure(stats.ack_details)
  const sinceDelivery = measure(stats.deliver_get_details, ignoredDeliveries)
  return sinceAck.ms < sinceDelivery.ms ? sinceAck : sinceDelivery
}

/** Whether a resource alarm has blocked a connection. The broker then does not read its acknowledgements either. */
export const isBlocked = (connection: Connection | undefined) => connection?.state === 'blocked'

/** Whether a connection uses py-amqp, as Celery and any other program built on kombu do. */
export const mayBeCelery = (connection: Connection | undefined) => connection?.client_properties?.product === 'py-amqp'

/**
 * How long a consumer may hold messages without activity before it is reported as stuck. `neverAcknowledged` applies if
 * it has never acknowledged one, holds several, and does not look like Celery.
 */
const thresholdsMs = {neverAcknowledged: 30_000, other: 300_000}

/**
 * Reports consumers that hold messages without acknowledging them. This is normally a warning, because a long job or a
 * scheduled Celery task looks the same as a hung consumer. It is an error if the consumer does not look like Celery,
 * has never acknowledged a message, and more messages are waiting: in the queue behind a prefetch limit above 1, or
 * without a limit in the client.
 */
export const stuckConsumerRule = healthRule('stuck-consumer', 'stuck', (cluster) => {
  const judge = (group: ConsumerGroup) => findStuckConsumer(cluster, group) ?? []
  const byChannel = groupByChannel(cluster).flatMap(judge)
  const isReported = ({severity, objects: [queue]}: RuleFinding) =>
    byChannel
      .filter((other) => severity === 'warning' || other.severity !== 'warning')
      .some(({objects}) => objects.some(({vhost, name}) => vhost === queue?.vhost && name === queue?.name))
  // A healthy consumer masks a stuck one in the counters of their channel, but not in those of another queue.
  const byQueue = groupByQueue(cluster).flatMap(judge)
  return [...byChannel, ...byQueue.filter((finding) => !isReported(finding))]
})

const isEmpty = (queue: QueueSnapshot | undefined) => queue?.messages_unacknowledged === 0 && queue.messages_ready === 0

function groupByChannel(cluster: ClusterView): ConsumerGroup[] {
  const consumersByChannel = groupBy(cluster.snapshot.consumers, ({channel_details: {name}}) => name)
  return cluster.snapshot.channels.flatMap((channel) => {
    const unackedCount = countOf(channel, 'messages_unacknowledged')
    if (unackedCount === 'unknown' || unackedCount === 0) return []
    const consumers = consumersByChannel.get(channel.name) ?? []
    const limits = [channel.global_prefetch_count, ...[channel, ...consumers].map(({prefetch_count: count}) => count)]
    const prefetchLimit = Math.max(...limits.map((limit) => limit ?? 0))
    const affected = consumers.filter(({queue}) => !isEmpty(cluster.findQueue(queue)))
    return {
      vhost: channel.vhost,
      queueNames: [...new Set(affected.map(({queue}) => queue.name))],
      connectionNames: [channel.connection_details?.name],
      unackedCount,
      prefetchLimit,
      prefetchesSeveral: prefetchLimit > 1,
      consumerCount: consumers.length,
      stats: channel.message_stats,
    }
  })
}

function groupByQueue(cluster: ClusterView): ConsumerGroup[] {
  const channels = new Map(cluster.snapshot.channels.map((channel) => [channel.name, channel]))
  return cluster.queues.flatMap((queue) => {
    const unackedCount = countOf(queue, 'messages_unacknowledged')
    if (unackedCount === 'unknown' || unackedCount === 0) return []
    const consumers = cluster.findConsumers(queue).filter(({active}) => active !== false)
    // Only the acknowledgements of channels are counted.
    if (consumers.length === 0 || !consumers.every(({channel_details: {name}}) => channels.has(name))) return []
    const limits = consumers.map(
      ({prefetch_count: count, channel_details: {name}}) => count || channels.get(name)?.global_prefetch_count || 0,
    )
    return {
      vhost: queue.vhost,
      queueNames: [queue.name],
      connectionNames: [...new Set(consumers.map(({channel_details: channel}) => channel.connection_name))],
      unackedCount,
      prefetchLimit: limits.reduce((sum, limit) => sum + limit, 0),
      prefetchesSeveral: limits.some((limit) => limit > 1),
      consumerCount: consumers.length,
      stats: queue.longHistory ?? queue.message_stats,
    }
  })
}

function findStuckConsumer(cluster: ClusterView, group: ConsumerGroup): RuleFinding | undefined {
  const {vhost, connectionNames, consumerCount, unackedCount, stats} = group
  const [connection] = connectionNames
  const clients = connectionNames.map((name) => cluster.findConnection(name))
  const isCelery = clients.some(mayBeCelery)
  // Without a limit, the backlog is in the client, which gets new messages even if it hangs.
  const holdsBacklog = !isCelery && group.prefetchLimit === 0 && consumerCount > 0 && unackedCount > consumerCount
  const {ms: inactiveMs, isLowerBound} = measureInactivity(stats, holdsBacklog ? unackedCount - 1 : 0)
  if (inactiveMs < thresholdsMs.neverAcknowledged || clients.some(isBlocked)) return undefined
  if (unackedCount < group.prefetchLimit) return undefined
  const holdsSeveral = holdsBacklog || (!isCelery && group.prefetchesSeveral)
  const hasOmittedAck = holdsSeveral && stats?.ack_details?.samples?.[0]?.sample === 0
  if (!hasOmittedAck && inactiveMs < thresholdsMs.other) return undefined
  const duration = `${isLowerBound ? 'at least ' : ''}${formatApproximateDuration(inactiveMs)}`
  const consumed = group.queueNames.map((name) => ({vhost, name}))
  return divisibleFinding(consumed, (queues) => {
    const finding = {
      objects: subjectsOrVhost(
        'queue',
        vhost,
        queues.map(({name}) => name),
      ),
      message: `${queues.length > 1 ? 'have' : 'has'} a consumer ${holdsBacklog ? 'with no prefetch limit ' : ''}that has held ${formatQuantity(unackedCount, 'message')} for ${duration} and acknowledged none`,
      clients: cluster.findApplications(connectionNames),
    }
    const hasBacklog = holdsBacklog || queues.some((queue) => cluster.findQueue(queue)?.messages_ready)
    if (hasOmittedAck && hasBacklog && connection !== undefined)
      return {
        ...finding,
        command:
          connectionNames.length > 1
            ? ['list_consumers', '-p', vhost]
            : ['close_connection', connection, 'stuck consumer'],
      }
    const pattern = isCelery ? 'Celery tasks with a countdown or an ETA' : 'long jobs'
    return {
      ...finding,
      severity: 'warning',
      message: holdsBacklog ? finding.message : `${finding.message}, which is normal for ${pattern}`,
      command: ['list_consumers', '-p', vhost],
    }
  })
}

/** Reports the channels that could not be checked, such as new ones, which have no counts for a few seconds. */
export const uncheckedConsumersRule = healthRule('unchecked-consumers', 'unknown', (cluster) => {
  const {channels, consumers} = cluster.snapshot
  const checksAllQueues = cluster.queues === cluster.snapshot.queues
  const checkedKeys = new Set(cluster.queues.map(keyOf))
  const checkedConsumers = consumers.filter(({queue}) => checksAllQueues || checkedKeys.has(keyOf(queue)))
  const consuming = new Set(checkedConsumers.map(({channel_details: {name}}) => name))
  const unchecked = channels.filter((channel) =>
    consuming.has(channel.name)
      ? channel.lacksHistory || (channel.isOverdue ?? lacksCounts(channel))
      : (channel.lacksHistory || channel.isOverdue) && checksAllQueues,
  )
  return groupValues(unchecked, ({vhost}) => vhost).map((group) => ({
    objects: [vhostSubject(group[0].vhost)],
    message: `has ${formatQuantity(group.length, 'channel')} that could not be checked for stuck consumers: ${group.some(({lacksHistory}) => lacksHistory) ? 'too many channels hold messages' : 'there are no statistics yet'}`,
    clients: cluster.findApplications(group.map(({connection_details: connection}) => connection?.name)),
  }))
})

/** The number of connections from one application and host, or of channels on one connection, that is reported as a leak. */
const leakThreshold = 200

const toFilter = ({name, host}: ClientApplication) => (name === '' ? `peer_host=${host}` : `user_provided_name=${name}`)

export const connectionLeakRule = healthRule('connection-leak', 'leak', ({snapshot}) =>
  [...groupBy(snapshot.connections, ({vhost}) => vhost)].flatMap(([vhost, vhostConnections]) =>
    groupByApplication(vhostConnections)
      .filter(({connections}) => connections.length >= leakThreshold)
      .map((client) => ({
        objects: [vhostSubject(vhost)],
        message: `has ${formatQuantity(client.connections.length, 'connection')} from one application on one host`,
        clients: [client],
        command: ['list_connections', '--where', toFilter(client), 'user_provided_name', 'name', 'channels'],
      })),
  ),
)

export const channelLeakRule = healthRule('channel-leak', 'leak', (cluster) =>
  cluster.snapshot.connections
    .filter((each) => isKnownToReach(countOf(each, 'channels'), leakThreshold) && each.channels !== each.channel_max)
    .map(({name, vhost, channels}) => ({
      objects: [vhostSubject(vhost)],
      message: `has a client with ${channels} channels on one connection`,
      clients: cluster.findApplications([name]),
      command: ['list_channels', 'name', 'consumer_count', 'messages_unacknowledged'],
    })),
)

/** Such connections close before the statistics list them, so only the log shows whose they are. */
export const connectionChurnRule = healthRule('connection-churn', 'leak', ({snapshot: {connectionChurn: churn}}) => {
  if (!churn) return []
  const message = `Clients have opened ${Math.round(churn.rate)} connections per second for a minute: have them keep their connections open. The log of ${churn.node} has their users and hosts`
  return [{objects: [], message, command: ['diagnostics', 'log_tail', '-n', churn.node]}]
})
