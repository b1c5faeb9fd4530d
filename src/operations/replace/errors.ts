import {ToolError} from '../../lib/errors.ts'
import {temporaryObjectName} from '../temporary.ts'
import type {ReplacementItem} from './item.ts'

/** Thrown if a replacement and its rollback both failed. Running the command again resumes it. */
export class IncompleteReplacementError extends ToolError {}

/** Thrown if the new queue did not accept all messages of the old one. The rest stay in the temporary queue. */
export class LeftoverMessagesError extends ToolError {}

/** Reported if a queue expired or was deleted before it could be replaced. */
export class QueueVanishedError extends ToolError {
  constructor(name: string) {
    super(
      `'${name}' had expired or been deleted before it could be replaced. It was declared again, without its messages and bindings.`,
      'partial',
    )
  }
}

/** Thrown (3) if the lease has expired, so that another command may have taken over. */
export class LeaseLostError extends ToolError {
  constructor() {
    super(
      'the lease expired while the broker was unreachable, so another run may have taken over: run the command again.',
      'partial',
    )
  }
}

/** Creates the error (3) for a queue or exchange that could be neither replaced nor rolled back. */
export const createIncompleteError = ({kind, name}: ReplacementItem, error: ToolError) =>
  new IncompleteReplacementError(
    `${error.message} The ${kind} '${name}' is partially replaced. No messages were lost: any messages or bindings that it lacks are in '${temporaryObjectName({kind, name})}'. Fix the cause, then run the command again to finish it, or with --abort to roll it back.`,
    'partial',
    {cause: error},
  )

/** Creates the error (2) for a queue or exchange that matches neither its old nor its new definition. */
export const createRedeclaredError = ({name}: ReplacementItem) =>
  new ToolError(`another client has declared '${name}' with different properties since the plan was made.`, 'differs')
