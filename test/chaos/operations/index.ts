import type {OperationName} from '../plan.js'
import type {Round} from '../round.js'
import {applyPrune, applyReplace, convertQueues} from './definitions.js'
import {moveMessages, requeueMessages} from './messages.js'
import {migrate} from './migrate.js'
import {rollingRestart} from './rolling_restart.js'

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
