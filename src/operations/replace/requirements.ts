import type {Requirements} from '../preflight.ts'

/** What every queue replacement needs. If there may be messages to move, it needs the shovel plugin too. */
export const queueReplacementRequirements: Requirements = {
  purpose: 'replace queues',
  features: ['quorumQueues', 'currentCounts'],
  tag: 'policymaker',
  needsStatistics: true,
  needsMajority: true,
  needsOneVersion: true,
  publishes: true,
}

/** Each queue in a batch may need a temporary queue, so batches shrink to this size near the `max-queues` limit. */
export const minGroupSize = 8

/** Counts the queues for which `max-queues` must leave room: the lease, and the temporary queues of one batch. */
export const countAdditionalQueues = (replacedQueueCount: number): number =>
  1 + Math.min(replacedQueueCount, minGroupSize)
