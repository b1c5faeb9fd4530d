import * as queues from '../../../client/api/queues/index.js'
import {clock} from '../../../lib/clock.js'
import {HttpError} from '../../../lib/errors.js'
import type {QueueGroup, QueueReplacement} from './group.js'

/** A quorum queue that is less than a second old may lose everything if the broker is killed (3.10.8 to 4.3.6). */
const newQueueDelayMs = 1300

/**
 * Declares the queue or the temporary queue of a member, in a journaled step. Nothing may be moved or bound to it before
 * `durableAt`.
 */
export async function declareQueue(
  {client, vhost}: QueueGroup,
  member: QueueReplacement,
  name: string,
  {node, ...declaration}: queues.QueueDeclaration,
): Promise<void> {
  try {
    await queues.declare(client, vhost, name, {...declaration, ...(node !== undefined && {node})})
  } catch (error) {
    // That node may have stopped, or may not have learned yet that the old queue is deleted.
    if (node === undefined || !HttpError.is(error, 400)) throw error
    await queues.declare(client, vhost, name, declaration)
  } finally {
    member.durableAt = clock.now() + newQueueDelayMs
  }
}
