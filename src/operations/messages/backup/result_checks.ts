import {describeCutOff} from '../../../client/api/messages/fetch_limits.js'
import type {ReceivedMessage} from '../../../client/api/messages/index.js'
import {findRestoreBlocker} from '../../../client/api/messages/losses.js'
import {nodeSupports} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {pluralize} from '../../../lib/text.js'
import {describeAmqp10Loss, hasAmqp10Clients} from '../../state/amqp10.js'
import {fetchFreshDepth, type QueueDepth, type ResourceRef} from '../../state/counts.js'
import {countWithheld, describeDelayed} from '../../state/delayed_messages.js'

/**
 * Checks that the file at `path`, whose messages are still in their queue, can restore them.
 *
 * @throws ToolError (3) if a backup with --remove would have stopped
 */
export async function assertExactCopy(
  client: HttpClient,
  vhost: string,
  path: string,
  saved: readonly ReceivedMessage[],
): Promise<void> {
  const reason = await findInexactness(client, vhost, saved)
  if (reason)
    throw new ToolError(
      `${path} has ${pluralize(saved.length, 'message')}, but is not an exact copy: ${reason}. The originals are still in the queue, and move_messages keeps them intact.`,
      'partial',
    )
}

async function findInexactness(
  client: HttpClient,
  vhost: string,
  saved: readonly ReceivedMessage[],
): Promise<string | undefined> {
  for (const [index, message] of saved.entries()) {
    const blocker = await findRestoreBlocker(client, message)
    if (blocker) return `line ${index + 1} could not be restored, because ${blocker}`
  }
  return saved.length > 0 && (await hasAmqp10Clients(client, vhost)) ? describeAmqp10Loss(vhost) : undefined
}

/** Checks that the broker's limits have not ended a read in one request; see `countCutOff`. @throws ToolError (3) */
export function assertNoneCutOff(name: string, fetchedCount: number, cutOffCount: number): void {
  if (cutOffCount === 0) return
  throw new ToolError(
    `${describeFetched(fetchedCount)}, but ${describeCutOff(cutOffCount, name)}. To get them all, take them out with --remove --output-file, which works in batches.`,
    'partial',
  )
}

const describeFetched = (count: number): string => `${pluralize(count, 'message was', 'messages were')} fetched`

/**
 * Checks that a read which has run out of ready messages has left no delayed ones behind in a quorum queue. Publishers and
 * consumers can delay a message whatever the settings of the queue are.
 *
 * @param isExact whether to wait for a tick even if the last one has shown no delayed message
 * @throws ToolError (3)
 */
export async function assertNoneDelayed(
  client: HttpClient,
  queue: ResourceRef,
  fetchedCount: number,
  isExact: boolean,
): Promise<void> {
  if (!(await nodeSupports(client, 'quorumRedeliverySettings'))) return
  const isSufficient = (depth: QueueDepth) => !isExact && countWithheld(depth) <= 0
  const delayed = await describeDelayed(client, queue, await fetchFreshDepth(client, queue, isSufficient))
  if (delayed)
    throw new ToolError(
      `${describeFetched(fetchedCount)}, but ${delayed}, and will remain in '${queue.name}'. Run the command again after the delay.`,
      'partial',
    )
}
