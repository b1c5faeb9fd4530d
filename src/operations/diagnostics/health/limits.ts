import {formatQuantity, formatSize} from '../../../lib/numbers.ts'
import {countOf, isKnownToReach, sumOf} from '../../../model/queue_counts.ts'
import type {QueueSnapshot} from '../../snapshot/history.ts'
import type {LimitUsage} from '../../snapshot/snapshot.ts'
import {isConsumed, isReceiving} from '../activity.ts'
import {type ClusterView, healthRule} from '../cluster_view.ts'
import {queueFinding, vhostSubject} from '../finding.ts'

/**
 * Returns the `max-length` or `max-length-bytes` that a queue has reached. The byte limit counts as reached if another
 * message of average size would not fit. Returns `undefined` if neither is known to be reached, and for a stream, where
 * reaching it is normal retention.
 *
 * @see https://www.rabbitmq.com/docs/maxlength
 */
export function findReachedLimit(
  cluster: ClusterView,
  queue: QueueSnapshot,
): {limit: number; text: string} | undefined {
  // Only a quorum queue with the `at-least-once` strategy holds dead letters.
  const length = sumOf([countOf(queue, 'messages_ready'), queue.messages_dlx ?? 0, queue.messages_delayed ?? 0])
  if (queue.type === 'stream' || length === 0) return undefined
  const retention = cluster.retention(queue)
  const [maxLength, maxBytes] = [retention.limit('max-length'), retention.limit('max-length-bytes')]
  if (isKnownToReach(length, maxLength)) return {limit: maxLength, text: formatQuantity(maxLength, 'message')}
  const nextBytes = sumOf([countOf(queue, 'message_bytes_ready'), queue.averageMessageBytes ?? 0])
  return nextBytes !== 'unknown' && nextBytes > maxBytes ? {limit: maxBytes, text: formatSize(maxBytes)} : undefined
}

/** Reports queues at their length limit, as an error if that is rejecting or dropping messages now. */
export const queueFullRule = healthRule('queue-full', 'limit', (cluster) =>
  cluster.queues.flatMap((queue) => {
    const reached = findReachedLimit(cluster, queue)
    if (!reached) return []
    const {dropsOldest} = cluster.retention(queue)
    const arrival = cluster.deadLetterRoute(queue)?.arrival ?? 'never'
    const overflowText = dropsOldest
      ? `${arrival === 'never' ? 'drops' : 'dead-letters'} its oldest message for each new one`
      : 'rejects publishes'
    const consumerText = queue.consumers === 0 && !isConsumed(cluster, queue) ? ' without a consumer' : ''
    // A limit of 0 or 1 is meant to be reached: the queue keeps only the last value.
    const isLosing = reached.limit > 1 && isReceiving(queue) && (!dropsOldest || arrival === 'never')
    return {
      ...queueFinding(queue, `has reached its limit of ${reached.text}${consumerText}, and ${overflowText}`),
      severity: isLosing ? 'error' : 'warning',
      clients: cluster.findWorkers(queue),
    }
  }),
)

/** Reports reached virtual host and user limits, even if no client was refused: the API does not show refusals. */
export const limitReachedRule = healthRule('limit-reached', 'limit', (cluster) =>
  (cluster.snapshot.limits ?? [])
    .filter(({used, limit}) => used >= limit)
    .map((usage) => {
      const {owner, resource, limit} = usage
      const connections = cluster.snapshot.connections.filter((connection) => connection[owner.kind] === owner.name)
      return {
        objects: [owner],
        message: `has reached its limit of ${formatQuantity(limit, resource)} (max-${resource}s), so new ones are refused`,
        clients: resource === 'queue' ? [] : cluster.findApplications(connections.map(({name}) => name)),
        command: toListCommand(usage),
      }
    }),
)

const toListCommand = ({owner: {kind, name}, resource}: LimitUsage) =>
  resource === 'queue'
    ? ['list_queues', '-p', name, 'name', 'messages', 'consumers']
    : ['list_connections', '--where', `${kind}=${name}`, 'user_provided_name', 'name', 'channels']

/** Reports connections that have reached their negotiated `channel_max`, unless it is 1 or 0 (unlimited). */
export const channelLimitRule = healthRule('channel-limit', 'limit', (cluster) =>
  cluster.snapshot.connections
    .filter(({channels, channel_max: limit = 0}) => limit > 1 && isKnownToReach(channels ?? 'unknown', limit))
    .map(({name, vhost, channel_max: limit}) => ({
      objects: [vhostSubject(vhost)],
      message: `has a connection that has reached its limit of ${limit} channels (channel_max), so it cannot open another`,
      clients: cluster.findApplications([name]),
      command: ['list_channels', 'name', 'consumer_count', 'messages_unacknowledged'],
    })),
)
