import type {Requirements} from '../preflight.js'

/** The messages wait in a quorum queue. If there can be any, the shovel plugin is needed too. */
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

/** Returns how many more queues a run needs room for: its lease, and the temporary queues of one group. */
export const countAdditionalQueues = (replacedQueueCount: number): number =>
  1 + Math.min(replacedQueueCount, minGroupSize)
