import {type Count, countOf, describeMessages, isAvailable} from '../../client/api/queue_counts.js'
import {describeQueue, hasSingleCopy, type QueueState} from './queues.js'

/** Messages that a restart would lose. */
export interface MessageLoss {
  queue: QueueState
  messages: Count
  cause: keyof typeof causeTexts
}

const causeTexts = {
  exclusive: 'the queue is exclusive to a connection',
  'auto-delete': 'the queue is deleted when its last consumer disconnects',
  'not-durable': 'the queue is not durable',
  transient: 'transient messages are not recovered after a restart',
} as const

/**
 * Lists the messages that are lost when nodes restart. Transient messages are known only from the statistics.
 *
 * @param nodeNames all cluster members
 * @param stopping the nodes that restart
 * @see https://www.rabbitmq.com/docs/queues#durability
 */
export function listLosses(
  queues: readonly QueueState[],
  nodeNames: readonly string[],
  stopping: readonly string[],
): MessageLoss[] {
  return queues.flatMap((queue): MessageLoss | [] => {
    const messages = countOf(queue)
    if (queue.type !== 'classic' || messages === 0 || !isAvailable(queue) || stopping.length === 0) return []
    // Its consumers may be connected to any node, and mirrors do not help.
    if (queue.auto_delete && !queue.exclusive && queue.statistics.consumers !== 0)
      return {queue, messages, cause: 'auto-delete'}
    if (!stopping.includes(queue.node ?? '') || !hasSingleCopy(queue, nodeNames)) return []
    if (queue.exclusive) return {queue, messages, cause: 'exclusive'}
    if (!queue.durable) return {queue, messages, cause: 'not-durable'}
    const transientCount = countTransient(queue)
    return transientCount === 0 ? [] : {queue, messages: transientCount, cause: 'transient'}
  })
}

const countTransient = ({statistics: {messages, messages_persistent: persistent}}: QueueState): Count =>
  messages === undefined || persistent === undefined ? 'unknown' : Math.max(0, messages - persistent)

/** Whether the statistics of a classic queue do not describe the messages that it holds now. */
export const hasOutdatedStatistics = (queue: QueueState): boolean =>
  queue.type === 'classic' && isAvailable(queue) && queue.messages !== 0 && queue.messages !== queue.statistics.messages

/** Describes a loss as a clause. */
export const describeLoss = ({queue, messages, cause}: MessageLoss): string =>
  `${describeQueue(queue)} on ${queue.node} would lose ${describeMessages(messages)}, because ${causeTexts[cause]}`
