import {ToolError} from '../../lib/errors.js'
import {type ReplacementItem, temporaryObjectName} from './item.js'

/**
 * Thrown if replacing a queue or exchange failed, and so did the rollback. Running the command again resumes the
 * replacement.
 */
export class IncompleteReplacementError extends ToolError {}

/**
 * Thrown if a queue was replaced, but the new queue did not accept all messages of the old one. The rest stay in the
 * temporary queue that held them during the replacement.
 */
export class LeftoverMessagesError extends ToolError {}

/**
 * Reported if a queue expired or was deleted before it could be replaced, so that the new queue lacks its messages and
 * bindings.
 */
export class QueueVanishedError extends ToolError {
  constructor(name: string) {
    super(
      `'${name}' had expired or been deleted before it could be replaced. It was declared again, without its messages and bindings.`,
      'partial',
    )
  }
}

/**
 * Thrown (exit code 3) if this command's lock on a replacement (`Lease`) has expired, so that another rmqctl command may
 * have taken over the replacement.
 */
export class LeaseLostError extends ToolError {
  constructor() {
    super(
      'the lease expired while the broker was unreachable, so another run may have taken over: run the command again.',
      'partial',
    )
  }
}

/**
 * Creates the error (exit code 3) for a queue or exchange that could be neither replaced nor rolled back.
 *
 * @param error why the replacement failed
 */
export const createIncompleteError = ({kind, name}: ReplacementItem, error: ToolError) =>
  new IncompleteReplacementError(
    `${error.message} The ${kind} '${name}' is partially replaced. No messages were lost: any messages or bindings that it lacks are in '${temporaryObjectName({kind, name})}'. Fix the cause, then run the command again to finish it, or with --abort to roll it back.`,
    'partial',
    {cause: error},
  )

/** Creates the error (2) for a queue or exchange that matches neither its old nor its new definition. */
export const createRedeclaredError = ({name}: ReplacementItem) =>
  new ToolError(`another client has declared '${name}' with different properties since the plan was made.`, 'differs')
