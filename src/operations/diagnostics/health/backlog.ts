import type {MetricDetails} from '../../../client/api/statistics.ts'
import {formatDuration, formatPerSecond, formatQuantity} from '../../../lib/numbers.ts'
import {lastingSuffix} from '../../../model/lasting_exchanges.ts'
import {isConstant, type QueueSnapshot} from '../../snapshot/history.ts'
import {
  hasBeenDrainedByPolling,
  hasHadConsumer,
  isConsumed,
  isSustained,
  listRecentIncreases,
  maxUsualDelayMs,
} from '../activity.ts'
import {type ClusterView, healthRule} from '../cluster_view.ts'
import {queueFinding, type Severity} from '../finding.ts'
import {mayBeCelery} from './clients.ts'
import {findReachedLimit} from './limits.ts'

/** Returns the last minute's samples, newest first, without the latest, whose value may not be final yet. */
const lengthSamples = ({messages_details: details}: Pick<QueueSnapshot, 'messages_details'>) =>
  details?.samples?.slice(1) ?? []

/** Returns the growth of a queue in messages per second, or `undefined` if there are too few samples. */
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

/** The samples cover one minute, so a consumer that is busy with one long job would otherwise have a rate of 0. */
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

/** A consumer with a prefetch limit may be filling a batch, and Celery holds scheduled tasks until they are due. */
const mayHoldOnPurpose = (cluster: ClusterView, queue: QueueSnapshot) =>
  queue.messages_ready === 0 &&
  cluster
    .findConsumers(queue)
    .some(
      (each) => each.prefetch_count > 0 || mayBeCelery(cluster.findConnection(each.channel_details.connection_name)),
    )

/** Reports a consumed queue that grew in every sample, and whose backlog would outlast `maxBacklogSeconds`. */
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
 * and MQTT queues until a device reconnects or its will is due. An exclusive queue belongs to a connected client.
 */
const needsConsumer = ({type, exclusive, name}: QueueSnapshot) =>
  type !== 'stream' && !exclusive && !/^mqtt-(subscription|will)-/.test(name)

/** Counts the waiting messages without a quorum queue's unconfirmed dead letters; `NaN` without statistics. */
function countBacklog({type, messages, messages_ready: ready, messages_dlx: deadLetters}: QueueSnapshot): number {
  if (type !== 'quorum') return Number(messages)
  return deadLetters === undefined ? Number(ready) : Number(messages) - deadLetters
}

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
      const verdict = judgeBacklog(cluster, queue, deadLetterQueues.has(queue))
      if (!verdict) return []
      const backlog = `has ${formatQuantity(countBacklog(queue), 'message')} and no consumer`
      const message = [backlog, verdict.note].filter(Boolean).join('; ')
      return {...queueFinding(queue, message), severity: verdict.severity}
    })
})

/** Returns `undefined` for an evident delay queue. A TTL and a dead-letter exchange alone are no such evidence. */
function judgeBacklog(
  cluster: ClusterView,
  queue: QueueSnapshot,
  getsDeadLetters: boolean,
): {severity: Severity; note?: string} | undefined {
  if (isDelayLevel(cluster, queue)) return undefined
  const ttl = cluster.retention(queue).limit('message-ttl')
  const expiry = Number.isFinite(ttl) && `they expire after ${formatDuration(ttl)}`
  const successor = hasHadConsumer(queue) ? undefined : findConsumedSuccessor(cluster, queue)
  if (successor) {
    const isRetryLoop = cluster.findDeadLetterQueues(successor).some(({name}) => name === queue.name)
    if (isRetryLoop || ttl <= maxUsualDelayMs) return undefined
    const route = `${expiry || 'expired messages go'} to ${JSON.stringify(successor.name)}`
    return {severity: 'warning', note: `${route}, so it may be a delay queue`}
  }
  // `get_messages --remove` polls too.
  if (getsDeadLetters) return {severity: 'warning', note: 'it is a dead-letter queue'}
  if (hasBeenDrainedByPolling(queue))
    return {severity: 'warning', note: 'a worker has polled it with basic.get, but not recently'}
  const hint = cluster.snapshot.isPartial && 'run doctor to check whether it is a dead-letter queue'
  const stuck =
    hasLostItsConsumers(queue) &&
    !mayBeMovedOnly(cluster, queue) &&
    'its consumers have gone, and messages keep arriving'
  return {severity: stuck ? 'error' : 'warning', note: [stuck, expiry, hint].filter(Boolean).join('; ')}
}

/** The queue must still receive messages, which excludes an idle error queue that only a shovel has consumed. */
function hasLostItsConsumers(queue: QueueSnapshot): boolean {
  const {message_stats: stats} = queue
  const getsWork = isSustained(listRecentIncreases(stats?.publish_details)) || isGrowingSteadily(queue)
  return getsWork && hasHadConsumer(queue) && isConstant(stats?.deliver_get_details)
}

/**
 * Whether the only consumer of a queue may have been the shovel of a move. That acknowledges exactly the messages that it
 * publishes to lasting exchanges (4.2.5), whose statistics a partial snapshot lacks.
 */
function mayBeMovedOnly({snapshot}: ClusterView, {message_stats: stats}: QueueSnapshot): boolean {
  const lasting = snapshot.exchanges.filter(({name}) => name.endsWith(lastingSuffix))
  const movedCount = lasting.reduce((sum, exchange) => sum + Number(exchange.message_stats?.publish_in ?? 0), 0)
  const consumedCount = Number(stats?.ack ?? 0) + Number(stats?.deliver_no_ack ?? 0)
  return snapshot.isPartial === true || (movedCount > 0 && consumedCount <= movedCount)
}

/** Whether a queue is a delay queue that dead-letters to another with a shorter TTL, as in a chain of levels. */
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

/** Returns a consumed queue that gets the expired messages of `queue`, directly or through delay queues. */
function findConsumedSuccessor(cluster: ClusterView, queue: QueueSnapshot): QueueSnapshot | undefined {
  const reached = new Set([...cluster.findDeadLetterQueues(queue), ...cluster.findCcQueues(queue)])
  for (const next of reached) {
    if (isConsumed(cluster, next)) return next
    if (cluster.retention(next).isDelayQueue) for (const later of cluster.findDeadLetterQueues(next)) reached.add(later)
  }
  return undefined
}
