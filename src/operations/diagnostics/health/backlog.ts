import type {MetricDetails} from '../../../client/api/statistics.js'
import {formatDuration, formatPerSecond, formatQuantity} from '../../../lib/numbers.js'
import type {QueueSnapshot} from '../../snapshot/history.js'
import {
  hasBeenDrainedByPolling,
  hasHadConsumer,
  isConsumed,
  isSustained,
  listRecentIncreases,
  maxUsualDelayMs,
} from '../activity.js'
import {type ClusterView, healthRule} from '../cluster_view.js'
import {queueFinding} from '../finding.js'
import {mayBeCelery} from './clients.js'
import {findReachedLimit} from './limits.js'

/**
 * Returns the queue length samples of the last minute, newest first. The broker's latest sample is omitted, because its value
 * may not be final yet.
 */
const lengthSamples = ({messages_details: details}: Pick<QueueSnapshot, 'messages_details'>) =>
  details?.samples?.slice(1) ?? []

/**
 * Returns the growth of a queue in messages per second, negative if it is shrinking, or `undefined` if there are too
 * few samples.
 */
export function computeGrowthRate(queue: Pick<QueueSnapshot, 'messages_details'>): number | undefined {
  return computeSlope(lengthSamples(queue))
}

/** Returns the change per second between the oldest and the newest sample. */
function computeSlope([newest, ...older]: MetricDetails['samples'] = []): number | undefined {
  const oldest = older.at(-1)
  return newest && oldest && ((newest.sample - oldest.sample) * 1000) / (newest.timestamp - oldest.timestamp)
}

function isGrowingSteadily(queue: QueueSnapshot): boolean {
  const lengths = lengthSamples(queue).map(({sample}) => sample)
  return lengths.length > 1 && lengths.slice(1).every((older, index) => older < Number(lengths[index]))
}

/** The longest acceptable time to consume the backlog of a growing queue. Beyond it, the queue is reported. */
const maxBacklogSeconds = 300

/**
 * The lowest consume rate, in messages per second, to assume when estimating how long a backlog takes to clear. The
 * samples cover one minute, so a consumer that is busy with one long job would otherwise have a rate of 0.
 */
const minMeasurableRate = 1 / 60

/** Returns how many messages per second the consumers of a growing queue have processed, or `undefined` if unknown. */
function measureConsumeRate(cluster: ClusterView, queue: QueueSnapshot, growth: number): number | undefined {
  const {message_stats: stats} = queue
  // The broker counts nothing for a consumer without a channel, such as that of an AMQP 1.0 client (4.2.5).
  const isCounted = cluster.findConsumers(queue).every(({channel_details: channel}) => channel.name)
  const [acknowledged, delivered = 0, redelivered = 0] = [
    stats?.ack_details,
    stats?.deliver_get_details,
    stats?.redeliver_details,
  ].map((details) => computeSlope(details?.samples))
  // A rejection is not counted, but makes room for the next delivery if messages are waiting.
  if (isCounted && acknowledged !== undefined)
    return Math.max(acknowledged, queue.messages_ready ? delivered - redelivered : 0)
  const publishRate = Number(stats?.publish_details?.avg_rate ?? 0)
  return publishRate > 0 ? Math.max(0, publishRate - growth) : undefined
}

/**
 * Whether the consumers of a queue may be delaying acknowledgements on purpose. True if no message is ready, and a consumer
 * has a prefetch limit (it may be filling a batch) or may be Celery (which holds scheduled tasks until they are due).
 */
const mayHoldOnPurpose = (cluster: ClusterView, queue: QueueSnapshot) =>
  queue.messages_ready === 0 &&
  cluster
    .findConsumers(queue)
    .some(
      (each) => each.prefetch_count > 0 || mayBeCelery(cluster.findConnection(each.channel_details.connection_name)),
    )

/**
 * Reports a queue that grew in every sample despite a consumer or a polling client, and whose backlog would take more
 * than `maxBacklogSeconds` to consume. The finding is an error only if nothing is consumed.
 */
export const growingQueueRule = healthRule('growing-queue', 'backlog', (cluster) =>
  cluster.queues.flatMap((queue) => {
    const [newest] = lengthSamples(queue)
    const growth = computeGrowthRate(queue)
    if (!newest || growth === undefined || !isGrowingSteadily(queue) || !isConsumed(cluster, queue)) return []
    const consumeRate = measureConsumeRate(cluster, queue, growth)
    if (consumeRate === undefined || (consumeRate === 0 && mayHoldOnPurpose(cluster, queue))) return []
    if (newest.sample / Math.max(consumeRate, minMeasurableRate) < maxBacklogSeconds) return []
    // The publish rate of the broker omits dead letters.
    const rates = `${formatPerSecond(consumeRate + growth)} published and ${formatPerSecond(consumeRate)} consumed per second`
    return {
      ...queueFinding(queue, `has ${formatQuantity(newest.sample, 'message')} and is growing: ${rates}`),
      severity: consumeRate === 0 ? 'error' : 'warning',
      clients: cluster.findWorkers(queue),
    }
  }),
)

/**
 * Whether a queue with messages is expected to have a consumer. Streams keep their messages regardless of consumers,
 * and MQTT subscription queues until a device reconnects. An exclusive queue belongs to a connected client.
 */
const needsConsumer = ({type, exclusive, name}: QueueSnapshot) =>
  type !== 'stream' && !exclusive && !name.startsWith('mqtt-subscription-')

/**
 * Counts the messages that wait for a consumer, without the unconfirmed dead letters of a quorum queue. If the number
 * of dead letters is unknown, only ready messages count. Returns `NaN` for a queue without statistics.
 */
function countBacklog({type, messages, messages_ready: ready, messages_dlx: deadLetters}: QueueSnapshot): number {
  if (type !== 'quorum') return Number(messages)
  return deadLetters === undefined ? Number(ready) : Number(messages) - deadLetters
}

/** Never reports an error: the statistics cannot tell a consumer that has gone from the shovel of an earlier move. */
export const noConsumerRule = healthRule('no-consumer', 'backlog', (cluster) => {
  // What a delay queue forwards is work, not a failure.
  const workQueues = cluster.snapshot.queues.filter(
    (queue) => !cluster.retention(queue).isDelayQueue || isConsumed(cluster, queue),
  )
  const deadLetterQueues = new Set(
    workQueues.flatMap((queue) => cluster.findDeadLetterQueues(queue).filter((next) => next !== queue)),
  )
  return cluster.queues
    .filter((queue) => countBacklog(queue) > 0 && queue.consumers === 0 && needsConsumer(queue))
    .filter((queue) => !isConsumed(cluster, queue) && findReachedLimit(cluster, queue) === undefined)
    .sort((a, b) => countBacklog(b) - countBacklog(a))
    .flatMap((queue) => {
      const note = explainBacklog(cluster, queue, deadLetterQueues.has(queue))
      if (note === undefined) return []
      const backlog = `has ${formatQuantity(countBacklog(queue), 'message')} and no consumer`
      return queueFinding(queue, note ? `${backlog}; ${note}` : backlog)
    })
})

/**
 * Returns an explanation, possibly empty, for a queue that has messages and no consumer, or `undefined` if it is
 * evidently meant to delay messages. A TTL and a dead-letter exchange alone do not show that.
 */
function explainBacklog(cluster: ClusterView, queue: QueueSnapshot, getsDeadLetters: boolean): string | undefined {
  if (isDelayLevel(cluster, queue)) return undefined
  const ttl = cluster.retention(queue).limit('message-ttl')
  const expiry = Number.isFinite(ttl) && `they expire after ${formatDuration(ttl)}`
  const successor = hasHadConsumer(queue) ? undefined : findConsumedSuccessor(cluster, queue)
  if (successor) {
    const isRetryLoop = cluster.findDeadLetterQueues(successor).some(({name}) => name === queue.name)
    if (isRetryLoop || ttl <= maxUsualDelayMs) return undefined
    const route = `${expiry || 'expired messages go'} to ${JSON.stringify(successor.name)}`
    return `${route}, so it may be a delay queue`
  }
  if (hasBeenDrainedByPolling(queue)) return 'a worker has polled it with basic.get, but not recently'
  if (getsDeadLetters) return 'it is a dead-letter queue'
  const hint = cluster.snapshot.isPartial && 'run doctor to check whether it is a dead-letter queue'
  const isFilling = isSustained(listRecentIncreases(queue.message_stats?.publish_details)) || isGrowingSteadily(queue)
  return [isFilling && 'messages keep arriving', expiry, hint].filter(Boolean).join('; ')
}

/**
 * Whether a queue is a delay queue that dead-letters to another with a shorter TTL, as in a chain of delay levels.
 * False if clients have consumed from either queue, or if the second dead-letters back to the first.
 */
function isDelayLevel(cluster: ClusterView, queue: QueueSnapshot): boolean {
  const onlyDelays = (each: QueueSnapshot) =>
    cluster.retention(each).isDelayQueue &&
    each.consumers === 0 &&
    !hasHadConsumer(each) &&
    !hasBeenDrainedByPolling(each)
  const getTtl = (each: QueueSnapshot) => cluster.retention(each).limit('message-ttl')
  const isNextLevel = (next: QueueSnapshot) =>
    onlyDelays(next) && getTtl(next) < getTtl(queue) && !cluster.findDeadLetterQueues(next).includes(queue)
  return onlyDelays(queue) && cluster.findDeadLetterQueues(queue).some(isNextLevel)
}

/**
 * Returns a queue with a consumer or a polling client that gets the expired messages of `queue`, directly or through delay
 * queues.
 */
function findConsumedSuccessor(cluster: ClusterView, queue: QueueSnapshot): QueueSnapshot | undefined {
  const reached = new Set([...cluster.findDeadLetterQueues(queue), ...cluster.findCcQueues(queue)])
  for (const next of reached) {
    if (isConsumed(cluster, next)) return next
    if (cluster.retention(next).isDelayQueue) for (const later of cluster.findDeadLetterQueues(next)) reached.add(later)
  }
  return undefined
}
