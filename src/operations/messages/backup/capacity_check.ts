import type {Message} from '../../../client/api/messages/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {Count} from '../../../model/queue_counts.js'
import {fetchCountIfKnown, fetchMessageBytes, findQueue} from '../../state/counts.js'
import {fetchDeadLetterPredicate, fetchLimits, findDropReason, hasLimits} from '../move/capacity.js'

/** Adds a message to the running totals, and throws ToolError (2) if the queue would drop another one to accept it. */
export type CapacityCheck = (message: Message) => Promise<void>

/** Returns a check that keeps the messages restored to a queue from pushing other messages out of it. */
export async function createCapacityCheck(client: HttpClient, vhost: string, name: string): Promise<CapacityCheck> {
  const queue = await findQueue(client, {vhost, name}, ['name', 'type', 'arguments'])
  const limits = queue && (await fetchLimits(client, vhost, queue))
  if (!limits || !hasLimits(limits)) return async () => {}

  let cachedBytes: Promise<Count> | undefined
  const current = {
    messages: await fetchCountIfKnown(client, limits),
    bytes: () => {
      cachedBytes ??= fetchMessageBytes(client, limits)
      return cachedBytes
    },
  }
  let totalCount = 0
  let totalBytes = 0
  let isOverflowDeadLettered = false
  return async ({payload, payload_encoding: encoding}) => {
    totalCount++
    totalBytes += Buffer.byteLength(payload, encoding === 'base64' ? 'base64' : 'utf8')
    if (isOverflowDeadLettered) return
    const bytes = totalBytes
    const reason = await findDropReason(limits, {messages: totalCount, bytes: async () => bytes}, current)
    isOverflowDeadLettered = reason !== undefined && (await fetchDeadLetterPredicate(client, vhost))(limits)
    if (reason !== undefined && !isOverflowDeadLettered)
      throw new ToolError(`${reason}. To publish the message anyway, add --allow-data-loss.`, 'differs')
  }
}
