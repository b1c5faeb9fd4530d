import type {Requirements} from '../preflight.js'

/**
 * What every queue replacement needs from the broker and the user. If there may be messages to move, the shovel plugin
 * is needed too.
 */
export const queueReplacementRequirements: Requirements = {
  purpose: 'replace queues',
  features: ['quorumQueues', 'currentCounts'],
  tag: 'policymaker',
  needsStatistics: true,
  needsMajority: true,
  needsOneVersion: true,
  publishes: true,
}

/**
 * The lower bound for how many queues are replaced together when the virtual host is near its `max-queues` limit. Each of
 * them may need a temporary queue.
 */
export const minGroupSize = 8

/**
 * Returns for how many extra queues the `max-queues` limit must leave room during a replacement: one lock queue (`Lease`),
 * and a temporary queue for each queue that is replaced at the same time.
 */
export const countAdditionalQueues = (replacedQueueCount: number): number =>
  1 + Math.min(replacedQueueCount, minGroupSize)
