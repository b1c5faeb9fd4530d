import type {OperationName} from '../plan.ts'
import type {Round} from '../round.ts'
import {applyPrune, applyReplace, convertQueues} from './definitions.ts'
import {moveMessages, requeueMessages} from './messages.ts'
import {migrate} from './migrate.ts'
import {rollingRestart} from './rolling_restart.ts'

/** Each operation deploys the topology, starts the clients, and runs one command under the fault. */
export const operations: Record<OperationName, (round: Round) => Promise<void>> = {
  convert_queues: convertQueues,
  apply_replace: applyReplace,
  apply_prune: applyPrune,
  move_messages: moveMessages,
  requeue_messages: requeueMessages,
  migrate,
  rolling_restart: rollingRestart,
}
