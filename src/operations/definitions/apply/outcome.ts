import {HttpError, isPartialFailure, ToolError, UnknownOutcome} from '../../../lib/errors.js'
import type {Change} from '../plan/plan.js'

/**
 * Marks a change as failed and records the reason. Rethrows any error other than a ToolError, because that is a bug.
 */
export function recordFailure(change: Change, error: unknown): void {
  if (!(error instanceof ToolError)) throw error
  change.result = 'failed'
  // The broker's reason is more specific than the request, which may have included other objects.
  change.error = error instanceof HttpError && error.reason !== '' ? error.reason : error.message
  change.hasStarted ||= isPartialFailure(error) || UnknownOutcome.findInCauses(error) !== undefined
}
