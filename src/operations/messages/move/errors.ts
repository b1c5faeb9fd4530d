import {ToolError} from '../../../lib/errors.js'
import type {ResourceRef} from '../../state/counts.js'

/**
 * Thrown (exit code 3) if rmqctl stops monitoring a shovel, because the broker is unavailable or refuses the
 * credentials. The shovel is left in place, and may go on moving messages.
 */
export class MoveInProgressError extends ToolError {}

/** Thrown (exit code 75), before anything is moved, if another move out of the same queue has started at the same time. */
export class CompetingMoveError extends ToolError {
  constructor(source: ResourceRef) {
    super(`nothing was moved, because other moves out of '${source.name}' are running: try again later.`, 'temporary')
  }
}

/** Thrown if messages may remain in the temporary staging queues of a move. */
export class StagedMessagesError extends ToolError {}

/** Creates the error (2) for a move that may lose messages, and so needs --allow-data-loss. */
export const dataLossError = (reason: string) =>
  new ToolError(`nothing was moved: ${reason}. To move the messages anyway, add --allow-data-loss.`, 'differs')
