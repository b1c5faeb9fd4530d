import {HttpError, ToolError, UnknownOutcome} from '../../../lib/errors.js'
import type {Change} from '../plan/plan.js'

/** Notes in a change why it was not made. Any other error than a ToolError is a bug, and is thrown. */
export function noteFailure(change: Change, error: unknown): void {
  if (!(error instanceof ToolError)) throw error
  change.result = 'failed'
  // The broker's own reason says more than the request, which may have held other objects too.
  change.error = error instanceof HttpError && error.reason !== '' ? error.reason : error.message
  change.hasBegun ||= error.exit === 'partial' || UnknownOutcome.findBehind(error) !== undefined
}
