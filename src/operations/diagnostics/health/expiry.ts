import {formatDuration} from '../../../lib/numbers.ts'
import {countPolls} from '../../../model/polling.ts'
import {hasHadConsumer, isAgeing, isReceiving} from '../activity.ts'
import {healthRule} from '../cluster_view.ts'
import {queueFinding} from '../finding.ts'

/**
 * A quorum delay queue is deleted `expires` after its creation, so only messages that arrive in the first
 * `expires - message-ttl` milliseconds are dead-lettered in time. The API does not report a queue's age. If that period
 * is no longer than this and the queue is in use, `doctor` assumes that it loses messages.
 */
const shortSafePeriodMs = 60_000

/**
 * Reports quorum queues that `expires` will delete with their messages, which are not dead-lettered. Empty queues are
 * skipped, except delay queues: those never get a consumer that would restart the expiry timer.
 *
 * @see https://www.rabbitmq.com/docs/ttl#queue-ttl
 */
export const expiringQueueRule = healthRule('expiring-queue', 'data-loss', (cluster) =>
  cluster.queues.flatMap((queue) => {
    if (!isAgeing(cluster, queue)) return []
    const retention = cluster.retention(queue)
    const [expiresMs, ttlMs] = [retention.limit('expires'), retention.limit('message-ttl')]
    const isDelayQueue =
      retention.isDelayQueue && ttlMs <= expiresMs && !hasHadConsumer(queue) && countPolls(queue) === 0
    if (!queue.messages && !isDelayQueue) return []
    const isInUse = Boolean(queue.messages) || isReceiving(queue)
    const isLosing = isDelayQueue && isInUse && expiresMs - ttlMs <= shortSafePeriodMs
    const advice = isDelayQueue ? 'Make it a classic queue' : 'Start a consumer'
    const message = `will be deleted after ${formatDuration(expiresMs)} without a consumer, with any messages that it holds then: declaring a quorum queue again does not renew its expiry. ${advice}, or remove expires`
    return {...queueFinding(queue, message), severity: isLosing ? 'error' : 'warning'}
  }),
)
