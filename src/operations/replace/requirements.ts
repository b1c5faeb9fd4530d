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

/** How many queues are replaced together if `max-queues` leaves no room for more temporary queues. */
export const minGroupSize = 8

/**
 * Returns how many extra queues a replacement needs below `max-queues`: one as its lock (the lease), and the temporary
 * queues that exist at the same time.
 */
export const countAdditionalQueues = (replacedQueueCount: number): number =>
  1 + Math.min(replacedQueueCount, minGroupSize)
