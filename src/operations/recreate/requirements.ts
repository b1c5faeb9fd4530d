import {concurrency} from '../../lib/parallel.js'
import type {Requirements} from '../preflight.js'
import type {Journal} from './journal.js'
/** The messages wait in a quorum queue, and shovels move them. */
export const queueReplacementRequirements: Requirements = {
  purpose: 'replace queues',
  features: ['quorumQueues', 'currentCounts'],
  tag: 'policymaker',
  plugins: ['rabbitmq_shovel'],
  needsStatistics: true,
  needsMajority: true,
  needsOneVersion: true,
  publishes: true,
}

/** Returns how many queues a run adds at most: its lease, and a temporary queue for each replacement in flight. */
export const countAdditionalQueues = (replacedQueueCount: number): number =>
  1 + Math.min(replacedQueueCount, concurrency)

/** Returns what is needed to finish an interrupted run. The broker may have changed since its plan. */
export const toResumeRequirements = ({items, keptOut}: Journal): Requirements => ({
  ...(items.some(({kind}) => kind === 'queue') ? queueReplacementRequirements : {purpose: 'replace exchanges'}),
  blockedUsers: items.length > 0 ? keptOut.map(({user}) => user) : [],
})
