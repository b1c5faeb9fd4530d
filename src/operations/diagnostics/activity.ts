import type {MetricDetails} from '../../client/api/statistics.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {countPolls} from '../../model/polling.ts'
import {isAvailable} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'
import {addChannelHistories, addLongHistories, addQueueHistories, type QueueSnapshot} from '../snapshot/history.ts'
import type {Snapshot} from '../snapshot/snapshot.ts'
import {selectLeaderless} from '../state/leaderless_queues.ts'
import {ClusterView} from './cluster_view.ts'

/**
 * Adds to a snapshot what the `doctor` rules need, but listings lack: recent statistics samples, and which quorum queues
 * have never had a leader.
 *
 * @param queueName limits the requests for queues to this queue and its dead-letter queues
 */
export async function addActivity(client: HttpClient, snapshot: Snapshot, queueName?: string): Promise<Snapshot> {
  const [sampled, leaderless] = await Promise.all([
    addHistories(client, snapshot, queueName),
    selectLeaderless(client, listLeaderCheckCandidates(snapshot, queueName)),
  ])
  if (leaderless.length === 0) return sampled
  const keys = new Set(leaderless.map(keyOf))
  const queues = sampled.queues.map((queue) => (keys.has(keyOf(queue)) ? {...queue, isLeaderless: true} : queue))
  return {...sampled, queues}
}

/** The most quorum queues whose leader is checked, with one request each. */
const maxLeaderChecks = 50

/**
 * Messages or consumers prove that a queue has a leader. A cluster so large that it is read one virtual host at a time
 * is not checked, since the requests would add up.
 */
function listLeaderCheckCandidates({queues, isSplit}: Snapshot, queueName?: string): QueueSnapshot[] {
  if (isSplit) return []
  return queues
    .filter(({type, name}) => type === 'quorum' && (queueName ?? name) === name)
    .filter((queue) => isAvailable(queue) && !queue.messages && !queue.consumers)
    .filter(({members, online}) => members?.length === online?.length)
    .slice(0, maxLeaderChecks)
}

/**
 * A sampled queue that has been deleted meanwhile is removed from the snapshot. Otherwise the rules would take it for a
 * queue without consumers and bindings.
 */
async function addHistories(client: HttpClient, snapshot: Snapshot, queueName?: string): Promise<Snapshot> {
  if (snapshot.lacksStatistics) return snapshot
  const cluster = new ClusterView(snapshot)
  const isSuspect = (queue: QueueSnapshot) =>
    queue.messages ||
    cluster.deadLetterRoute(queue)?.arrival === 'never' ||
    expiresToItself(cluster, queue) ||
    (isAgeing(cluster, queue) && cluster.retention(queue).isDelayQueue)
  const reached = new Set(snapshot.queues.filter(({name}) => (queueName ?? name) === name).filter(isSuspect))
  for (const queue of reached)
    for (const next of [...cluster.findDeadLetterQueues(queue), ...cluster.findCcQueues(queue)]) reached.add(next)
  const selected = new Set([...reached].filter((queue) => queue.type !== 'stream' && isAvailable(queue)))
  const [queues, channels] = await Promise.all([
    addQueueHistories(client, snapshot.queues, selected),
    addChannelHistories(client, snapshot.channels),
  ])
  return {...snapshot, queues: await addLongHistories(client, queues), channels}
}

/** How far back the activity of a queue counts as recent. */
export const recentSeconds = 30

/** Returns by how much a counter of a queue has increased in each five seconds of its history, newest first. */
function listIncreases(details: MetricDetails | undefined): number[] {
  const values = details?.samples?.map(({sample}) => sample) ?? []
  return values.slice(1).map((older, index) => Number(values[index]) - older)
}

/** Returns by how much a counter of a queue has increased in each five seconds of the last 30, newest first. */
export const listRecentIncreases = (details: MetricDetails | undefined): number[] =>
  listIncreases(details).slice(0, recentSeconds / 5)

/** Returns by how much a counter of a queue has increased in the last 30 seconds. */
export const sumRecentIncreases = (details: MetricDetails | undefined): number =>
  listRecentIncreases(details).reduce((sum, increase) => sum + increase, 0)

/** Whether a client has published to a queue in the last 30 seconds. The broker does not count dead letters that arrive. */
export const isReceiving = ({message_stats: stats}: QueueSnapshot): boolean =>
  sumRecentIncreases(stats?.publish_details) > 0

/** Whether a counter has increased in at least three sampling intervals. A single burst can span two. */
export const isSustained = (increases: readonly number[]): boolean =>
  increases.filter((increase) => increase > 0).length >= 3

/**
 * The longest `message-ttl` at which a queue is assumed to be a delay queue, whose messages are meant to expire and be
 * dead-lettered. A queue with a longer TTL may just as well be a work queue that discards old messages.
 */
export const maxUsualDelayMs = 3_600_000

/** Whether a consumer has ever got a message from a queue, as far as its statistics reach back. */
export const hasHadConsumer = ({message_stats: stats}: QueueSnapshot): boolean =>
  Boolean(stats?.deliver || stats?.deliver_no_ack)

/** Whether the statistics of a queue show that `basic.get` has removed any messages. A peek does not count. */
export const hasBeenDrainedByPolling = ({message_stats: stats}: QueueSnapshot): boolean =>
  Boolean(stats?.get_no_ack || (stats?.get && stats.ack && !stats.deliver))

/**
 * Whether a queue has a consumer, or a worker that polls it with `basic.get`. A worker may connect anew for each message, so
 * recently taken messages count as evidence even if no polling channel is open.
 */
export function isConsumed(cluster: ClusterView, queue: QueueSnapshot): boolean {
  if (queue.consumers) return true
  const {message_stats: stats} = queue
  if (countPolls(queue) === 0) return false
  const takesMessages = sumRecentIncreases(stats?.get_no_ack_details) + sumRecentIncreases(stats?.ack_details) > 0
  const pollers = cluster.findPollingChannels(queue)
  if (pollers.length === 0) return takesMessages && !hasPollingStopped(queue)
  // Such a worker is busy with a message, or has nothing to do.
  const {messages, messages_ready: ready, messages_delayed: delayed = 0} = queue
  return takesMessages || ready === 0 || (ready !== undefined && ready + delayed !== messages)
}

/**
 * Whether a worker that polled for three consecutive intervals has not done so for at least ten seconds. A scheduled
 * job, which polls briefly and then pauses, does not match.
 */
function hasPollingStopped({message_stats: stats, messages_unacknowledged: heldCount}: QueueSnapshot): boolean {
  if (heldCount) return false
  const emptyPolls = listIncreases(stats?.get_empty_details)
  const polls = listIncreases(stats?.deliver_get_details).map((count, index) => count + (emptyPolls[index] ?? 0))
  const quietIntervals = polls.findIndex((count) => count > 0)
  return quietIntervals >= 2 && isSustained(polls.slice(quietIntervals, quietIntervals + 3))
}

/**
 * Whether a quorum queue is heading for deletion by `expires`, because no client consumes from it or polls it. Declaring a
 * queue again restarts that timer only for classic queues.
 */
export const isAgeing = (cluster: ClusterView, queue: QueueSnapshot): boolean =>
  queue.type === 'quorum' &&
  queue.consumers === 0 &&
  Number.isFinite(cluster.retention(queue).limit('expires')) &&
  !isConsumed(cluster, queue)

/**
 * Whether a queue has a `message-ttl`, and dead-letters its expired messages only to itself. The broker drops them, as
 * it does any message that completes a dead-letter cycle without a consumer having rejected it.
 */
export function expiresToItself(cluster: ClusterView, queue: QueueSnapshot): boolean {
  const targets = cluster.deadLetterRoute(queue)?.queues
  return targets?.length === 1 && targets[0] === queue.name && cluster.retention(queue).isDelayQueue
}
