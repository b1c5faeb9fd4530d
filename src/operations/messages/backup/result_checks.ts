import {describeCutOff} from '../../../client/api/messages/fetch_limits.ts'
import type {ReceivedMessage, ShownMessage} from '../../../client/api/messages/index.ts'
import {findRestoreBlocker} from '../../../client/api/messages/losses.ts'
import {nodeSupports} from '../../../client/api/versions.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import {formatCount} from '../../../lib/numbers.ts'
import {pluralize} from '../../../lib/text.ts'
import type {Queue} from '../../../model/queue.ts'
import {describeAmqp10Loss, hasAmqp10Clients} from '../../state/amqp10.ts'
import {fetchFreshDepth, type QueueDepth, type ResourceRef} from '../../state/counts.ts'
import {countWithheld, describeDelayed} from '../../state/delayed_messages.ts'

/** Checks that a file, whose messages are still in their queue, can restore them. */
export class CopyCheck {
  #count = 0
  #blocker: string | undefined
  readonly client: HttpClient
  readonly queue: Queue

  constructor(client: HttpClient, queue: Queue) {
    this.client = client
    this.queue = queue
  }

  async add(saved: readonly ShownMessage[]): Promise<void> {
    for (const message of saved) {
      this.#count++
      const reason =
        !this.#blocker && (await findRestoreBlocker(this.client, {...message, exchange: message.exchange ?? ''}))
      if (reason) this.#blocker = `line ${this.#count} could not be restored, because ${reason}`
    }
  }

  /** @throws ToolError (3) if a backup with --remove would have stopped */
  async assertExact(path: string): Promise<void> {
    const {vhost, type} = this.queue
    const mayBeAmqp10 = !this.#blocker && this.#count > 0 && (await hasAmqp10Clients(this.client, vhost))
    const reason = mayBeAmqp10 ? describeAmqp10Loss(vhost) : this.#blocker
    const place = type === 'stream' ? 'stream' : 'queue, and move_messages keeps them intact'
    if (reason)
      throw new ToolError(
        `${path} has ${pluralize(this.#count, 'message')}, but is not an exact copy: ${reason}. The originals are still in the ${place}.`,
        'partial',
      )
  }
}

/**
 * Checks that a copy without --count, which has `fetched` the first message, would leave no others out of its file.
 *
 * @param maxCount the most messages that a look can copy
 * @throws ToolError (2)
 */
export function assertSingle(name: string, fetched: readonly ReceivedMessage[], maxCount: number): void {
  const length = 1 + (fetched[0]?.message_count ?? 0)
  if (length === 1) return
  const cure = length > maxCount ? '--remove --count all to take them all out into the file' : '--count all'
  throw new ToolError(
    `nothing was saved: '${name}' has ${formatCount(length)} messages, and the file would get only the first. Add ${cure}, or --count 1.`,
    'differs',
  )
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
