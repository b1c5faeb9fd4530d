import {describeMessages} from '../../../client/api/queue_counts.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {counted} from '../../../lib/text.js'
import type {Cancellation} from './cancellation.js'
import {countIfKnown, type Place} from './counts.js'
import type {Moved} from './move.js'
import type {Destination} from './source_destination.js'

interface Ended {
  result: Moved
  source: Place
  /** How many were to be moved. */
  total: number
  cancellation: Cancellation
  /** The queue or exchange that they went to; missing if there are several. */
  destination?: Pick<Destination, 'name' | 'queue'>
}

/**
 * Says how a move ended.
 * @throws ToolError (3) if messages were refused or the broker was away, (75) if the time is over
 */
export async function resultOf(client: HttpClient, ended: Ended): Promise<string | undefined> {
  const {result, source, total, cancellation, destination} = ended
  const {moved, refused, isStarved, wasLost} = result
  const {name, queue} = destination ?? {}
  const target = name === undefined ? '' : ` to '${name}'`
  if (wasLost) {
    const [here, there] = [await countIfKnown(client, source), queue && (await countIfKnown(client, queue))]
    const other = there === undefined ? '' : ` and ${describeMessages(there)} in '${name}'`
    throw new ToolError(
      `the broker was away during the move. There are ${describeMessages(here)} in '${source.name}'${other} now. Those that were on their way may be in both.`,
      'partial',
    )
  }
  if (refused > 0) {
    const reason = queue
      ? `'${name}' takes no more`
      : destination
        ? `no binding of '${name}' matches the others, or a queue takes no more`
        : 'a queue takes no more'
    throw new ToolError(
      `only ${moved} of ${counted(total, 'message')} could be moved, because ${reason}. The others are still in '${source.name}'.`,
      'partial',
    )
  }
  const remaining = total - moved
  const isInterrupted = cancellation.report(
    `${moved} of ${counted(total, 'message')} were moved${target}${remaining > 0 ? `, and ${remaining} are still in '${source.name}'` : ''}.`,
    remaining <= 0,
  )
  if (isInterrupted) return undefined
  if (isStarved)
    return `At most ${counted(moved, 'message')} moved: somebody else has taken messages of '${source.name}' too`
  return `${counted(moved, 'message')} moved`
}
