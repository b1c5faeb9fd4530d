import {ToolError} from '../../lib/errors.js'
import {type ReplacementItem, temporaryObjectName} from './item.js'

/** The replacement failed, and so did its rollback. The next run resumes it. */
export class IncompleteReplacementError extends ToolError {}

/** The new queue exists but did not accept all messages. The remaining ones are in the temporary queue. */
export class LeftoverMessagesError extends ToolError {}

/** The new queue exists, but the old one was gone before anything could be moved out of it. */
export class QueueVanishedError extends ToolError {
  constructor(name: string) {
    super(
      `'${name}' had expired or been deleted before it could be replaced. It was declared again, without its messages and bindings.`,
      'partial',
    )
  }
}

/** Another run considers this one dead and has taken over its work. */
export class LeaseLostError extends ToolError {
  constructor() {
    super(
      'the lease expired while the broker was unreachable, so another run may have taken over: run the command again.',
      'partial',
    )
  }
}

/** @param error why the replacement failed, before its rollback failed too */
export const createIncompleteError = ({kind, name}: ReplacementItem, error: ToolError) =>
  new IncompleteReplacementError(
    `${error.message} The ${kind} '${name}' is partially replaced. No messages were lost: whatever it lacks is in '${temporaryObjectName({kind, name})}'. Fix the cause, then run the command again to finish it, or with --abort to roll it back.`,
    'partial',
    {cause: error},
  )

/** For an object that is neither the old one nor the new one (2). */
export const createRedeclaredError = ({name}: ReplacementItem) =>
  new ToolError(`another client has declared '${name}' with different properties since the plan was made.`, 'differs')
