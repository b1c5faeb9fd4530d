import {finishPendingMoves} from '../block_clients.js'
import {type GroupContext, QueueGroup, type QueueReplacement} from './group.js'
import {inspectQueues} from './inspect.js'
import {restoreQueues} from './restore.js'
import {redeclareMissingQueues} from './swap.js'
import {deleteTemporaryQueues} from './temporary_queue.js'

type Phase = (group: QueueGroup) => Promise<unknown>

/** A shovel that is still running could move messages into a temporary queue after it was found empty. */
const finishMoves: Phase = ({client, members}) =>
  finishPendingMoves(
    client,
    members.map(({item}) => item),
  )

/**
 * Ends failed or interrupted replacements, and moves the messages and bindings back to the queues. A missing queue is
 * declared as it was. If the new queue exists already, it stays.
 *
 * @param check a phase that runs before anything is declared or moved
 * @returns the errors of those that could not be rolled back; their messages stay where they are
 * @throws LeaseLostError (3) if another run has taken over
 */
export async function rollBackQueues(
  context: GroupContext,
  replacements: readonly QueueReplacement[],
  check: Phase = async () => {},
): Promise<QueueGroup['failures']> {
  const group = new QueueGroup(context, replacements)
  for (const phase of [finishMoves, inspectQueues, check, redeclareMissingQueues, restoreQueues, deleteTemporaryQueues])
    await group.runPhase(phase)
  return group.failures
}
