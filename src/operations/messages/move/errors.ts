import {ToolError} from '../../../lib/errors.ts'
import type {ResourceRef} from '../../state/counts.ts'

/** Thrown (3) if the broker is unavailable or refuses the credentials, and a shovel may go on moving messages. */
export class MoveInProgressError extends ToolError {}

/** Thrown (exit code 75), before anything is moved, if another move out of the same queue has started at the same time. */
export class CompetingMoveError extends ToolError {
  constructor(source: ResourceRef) {
    super(`nothing was moved, because other moves out of '${source.name}' are running: try again later.`, 'temporary')
  }
}

/** Thrown if messages may remain in staging queues. */
export class StagedMessagesError extends ToolError {}

/** Creates the error (2) for a move that may lose messages, and so needs --allow-data-loss. */
export const dataLossError = (reason: string) =>
  new ToolError(`nothing was moved: ${reason}. To move the messages anyway, add --allow-data-loss.`, 'differs')

/** Runs a move and closes its route, except after a `MoveInProgressError`, when the shovel still needs it. */
export async function withRouteCleanup<T>(
  route: {close: () => Promise<void>; stopRenewal?: () => Promise<void>},
  run: () => Promise<T>,
): Promise<T> {
  const result = await run().catch(async (error) => {
    if (error instanceof MoveInProgressError) {
      await route.stopRenewal?.()
      throw error
    }
    // The error of the move is more useful than a cleanup error, unless that says where messages are.
    await route.close().catch((cleanupError) => {
      if (cleanupError instanceof StagedMessagesError && error instanceof ToolError)
        throw new ToolError(`${error.message} Some ${cleanupError.message}`, 'partial', {cause: error})
    })
    throw error
  })
  await route.close()
  return result
}
