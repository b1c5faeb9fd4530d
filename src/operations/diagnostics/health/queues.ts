import type {QueueSnapshot} from '../../../client/api/history.js'
import {describeState, isAvailable} from '../../../client/api/queue_counts.js'
import {formatPerSecond, formatQuantity} from '../../../lib/numbers.js'
import type {ClusterView} from '../cluster_view.js'
import {type DiagnosticRule, type Finding, queueCommandArgs} from '../finding.js'

const queueSubjects = ({vhost, name}: QueueSnapshot): Finding['objects'] => [{kind: 'queue', vhost, name}]

export const queueDownRule: DiagnosticRule<ClusterView> = {
  name: 'queue-down',
  level: 'down',
  find: ({queues}) =>
    queues
      .filter((queue) => !isAvailable(queue))
      .map((queue) => ({objects: queueSubjects(queue), message: describeState(queue), command: ['cluster_status']})),
}

export const unsynchronisedMirrorRule: DiagnosticRule<ClusterView> = {
  name: 'unsynchronised-mirror',
  level: 'behind',
  find: ({snapshot}) =>
    (snapshot.unsynchronisedQueues ?? []).map((queue) => ({
      objects: queueSubjects(queue),
      message: 'has a mirror that lacks messages, which are lost if that mirror is promoted',
      command: queueCommandArgs('sync_queue', queue),
    })),
}

/** Returns the `max-length` of a queue if the queue has reached it, otherwise `undefined`. */
function findReachedLimit(cluster: ClusterView, queue: QueueSnapshot): number | undefined {
  const maxLength = cluster.retention(queue).limit('max-length')
  return maxLength > 0 && Number(queue.messages_ready) >= maxLength ? maxLength : undefined
}

export const queueFullRule: DiagnosticRule<ClusterView> = {
  name: 'queue-full',
  level: 'full',
  find: (cluster) =>
    cluster.queues.flatMap((queue) => {
      const maxLength = findReachedLimit(cluster, queue)
      if (maxLength === undefined) return []
      const retention = cluster.retention(queue)
      const hasDeadLetterExchange = retention.get('dead-letter-exchange') !== undefined
      const overflowText = retention.dropsOldest
        ? `${hasDeadLetterExchange ? 'moves' : 'drops'} its oldest message for each new one`
        : 'refuses new messages'
      return {
        objects: queueSubjects(queue),
        message: `has reached its limit of ${formatQuantity(maxLength, 'message')}${queue.consumers ? '' : ' without a consumer'}, and ${overflowText}`,
        clients: cluster.findConsumingApplications([queue]),
        command: queueCommandArgs('describe_queue', queue),
      }
    }),
}

/**
 * Returns the queue length samples of the last minute, newest first. The most recent sample may be premature, and is
 * omitted.
 */
const lengthSamples = ({messages_details: details}: Pick<QueueSnapshot, 'messages_details'>) =>
  details?.samples?.slice(1) ?? []

/**
 * Returns the growth of a queue in messages per second, negative if it is shrinking, or `undefined` if there are too
 * few samples.
 */
export function computeGrowthRate(queue: Pick<QueueSnapshot, 'messages_details'>): number | undefined {
  const [newest, ...older] = lengthSamples(queue)
  const oldest = older.at(-1)
  return newest && oldest && ((newest.sample - oldest.sample) * 1000) / (newest.timestamp - oldest.timestamp)
}

/** Consumers that need longer than this to clear the backlog are too slow. */
const maxBacklogSeconds = 300

/**
 * Temporary growth is normal. Reports a queue only if it grew in every sample and its backlog exceeds
 * `maxBacklogSeconds`.
 */
export const growingQueueRule: DiagnosticRule<ClusterView> = {
  name: 'growing-queue',
  level: 'grows',
  find: (cluster) =>
    cluster.queues.flatMap((queue) => {
      const samples = lengthSamples(queue)
      const [newest] = samples
      const growth = computeGrowthRate(queue)
      const isGrowingSteadily = samples.every(
        ({sample}, index) => index === 0 || sample < Number(samples[index - 1]?.sample),
      )
      if (!newest || growth === undefined || !isGrowingSteadily) return []
      const publishRate = Number(queue.message_stats?.publish_details?.avg_rate ?? 0)
      const consumeRate = publishRate - growth
      if (consumeRate <= 0 || newest.sample / consumeRate < maxBacklogSeconds) return []
      return {
        objects: queueSubjects(queue),
        message: `has ${formatQuantity(newest.sample, 'message')} and grows: ${formatPerSecond(publishRate)} a second arrive, and its consumers take ${formatPerSecond(consumeRate)}`,
        clients: cluster.findConsumingApplications([queue]),
        command: queueCommandArgs('describe_queue', queue),
      }
    }),
}

/**
 * Streams keep their messages regardless of consumers. Delay queues and MQTT subscription queues hold messages on
 * purpose, until a retry or until a device reconnects. An exclusive queue belongs to a connected client.
 */
const needsConsumer = (cluster: ClusterView, queue: QueueSnapshot) =>
  queue.type !== 'stream' &&
  !queue.exclusive &&
  !queue.name.startsWith('mqtt-subscription-') &&
  !cluster.retention(queue).isDelayQueue &&
  findReachedLimit(cluster, queue) === undefined

export const noConsumerRule: DiagnosticRule<ClusterView> = {
  name: 'no-consumer',
  level: 'idle',
  find: (cluster) =>
    cluster.queues
      .filter((queue) => queue.messages && queue.consumers === 0 && needsConsumer(cluster, queue))
      .sort((a, b) => Number(b.messages) - Number(a.messages))
      .map((queue) => ({
        objects: queueSubjects(queue),
        message: `has ${formatQuantity(Number(queue.messages), 'message')} and no consumer`,
        command: queueCommandArgs('describe_queue', queue),
      })),
}
