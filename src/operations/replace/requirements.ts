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
 * The smallest batch size for replacing queues. Each queue in a batch may need a temporary queue, so batches shrink to
 * this size as a virtual host nears its `max-queues` limit.
 */
export const minGroupSize = 8

/**
 * Returns for how many extra queues the `max-queues` limit must leave room during a replacement: one lock queue
 * (`Lease`), and a temporary queue for each replaced queue, up to `minGroupSize`.
 */
export const countAdditionalQueues = (replacedQueueCount: number): number =>
  1 + Math.min(replacedQueueCount, minGroupSize)
