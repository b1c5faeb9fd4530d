import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import {pluralize, selectPlural} from '../../../lib/text.ts'
import {describeMessages} from '../../../model/queue_counts.ts'
import {fetchCountIfKnown, type ResourceRef} from '../../state/counts.ts'
import {type Backlog, describeMissed} from './backlog.ts'
import type {Cancellation} from './cancellation.ts'
import {findUnknownHeader, type HeaderFilter} from './header_filter.ts'
import type {MoveResult} from './route.ts'

interface MoveReport {
  result: MoveResult
  source: ResourceRef
  cancellation: Cancellation
  /** The destination queue; `undefined` if there are several, as with `requeue_messages`. */
  destination?: ResourceRef
}

/**
 * Returns the summary of a move. If the move was interrupted, prints the summary, exits the process and returns
 * `undefined`.
 *
 * @throws ToolError (3) if messages were rejected, or the broker or a shovel failed during the move; see also
 *   `Cancellation.report`
 */
export async function summarizeMove(client: HttpClient, report: MoveReport): Promise<string | undefined> {
  const {result, source, cancellation, destination} = report
  const {total, moved, rejected, returned, isStarved, wasDisrupted} = result
  const target = destination ? ` to '${destination.name}'` : ''
  if (wasDisrupted) throw await createDisruptionError(client, report)
  // After an interruption, the remaining messages might well have been accepted.
  const wasCutShort = cancellation.signal.aborted && moved + rejected < total
  if (rejected > 0 && !wasCutShort)
    throw new ToolError(
      `only ${moved} of ${pluralize(total, 'message')} could be moved, because ${destination ? `'${destination.name}'` : 'a queue'} rejects publishes. The others are still in '${source.name}'.`,
      'partial',
    )
  const remaining = total + returned - moved
  const isInterrupted = cancellation.report(
    `${moved} of ${pluralize(total + returned, 'message')} ${selectPlural(moved, 'was', 'were')} moved${target}${remaining > 0 ? `, and ${pluralize(remaining, 'is', 'are')} still in '${source.name}'` : ''}.`,
    moved >= total,
  )
  if (isInterrupted) return undefined
  if (isStarved)
    return `At most ${pluralize(moved, 'message')} moved: another client has taken messages from '${source.name}' since they were counted`
  return `${pluralize(moved, 'message')} moved`
}

/**
 * Returns the error (3) of a move that has ended normally, but without all the messages that were asked for.
 *
 * @param idleFilter the filter of --header, if the source had messages and it has selected none
 */
export async function findShortfall(
  source: ResourceRef,
  backlog: Backlog,
  idleFilter: HeaderFilter | undefined,
): Promise<ToolError | undefined> {
  const missed = describeMissed(backlog)
  if (missed) return new ToolError(missed, 'partial')
  const name = idleFilter && (await findUnknownHeader(idleFilter, backlog))
  if (name === undefined) return undefined
  const mismatch = `no message in '${source.name}' matches --header, and a peek shows none with a header '${name}'. Names must match exactly.`
  return new ToolError(mismatch, 'partial')
}

/** The number of moved messages is unknown after a failure, so the error gives the current lengths instead. */
async function createDisruptionError(client: HttpClient, {source, destination}: MoveReport): Promise<ToolError> {
  const sourceCount = await fetchCountIfKnown(client, source)
  const destinationText = destination
    ? ` and ${describeMessages(await fetchCountIfKnown(client, destination))} in '${destination.name}'`
    : ''
  return new ToolError(
    `the broker or its shovel failed during the move. There ${sourceCount === 1 ? 'is' : 'are'} ${describeMessages(sourceCount)} in '${source.name}'${destinationText} now. In-flight messages may be in both.`,
    'partial',
  )
}
