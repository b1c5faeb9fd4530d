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

interface ReplacementSteps {
  replace: () => Promise<void>
  /** Restores the old object with its messages, bindings and permissions. */
  rollBack: () => Promise<void>
  /** Whether the new object exists. */
  isReplaced: () => Promise<boolean>
}

/**
 * Replaces an object, and rolls back if that fails. Succeeds if the new object exists after the rollback attempt.
 *
 * @throws ToolError the original error, after a successful rollback
 * @throws IncompleteReplacementError (3) if the rollback fails, for example because the broker is unreachable
 * @throws LeaseLostError (3) from `replace`, without a rollback
 */
export async function replaceOrRollBack(
  item: ReplacementItem,
  {replace, rollBack, isReplaced}: ReplacementSteps,
): Promise<void> {
  try {
    await replace()
  } catch (error) {
    if (!(error instanceof ToolError) || error instanceof LeaseLostError) throw error
    const isRolledBack = await rollBack().then(
      async () => !(await isReplaced()),
      () => undefined,
    )
    if (isRolledBack) throw error
    if (isRolledBack === undefined) throw createIncompleteError(item, error)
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
