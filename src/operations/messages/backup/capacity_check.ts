import {QueueNotFound} from '../../../client/api/broker_errors.js'
import type {Message} from '../../../client/api/messages.js'
import type {Count} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {
  fetchDeadLetterPredicate,
  fetchQueueLimits,
  findDropReason,
  hasLimits,
  type QueueLimits,
} from '../move/capacity.js'
import {fetchCountIfKnown, fetchMessageBytes} from '../move/counts.js'

/** Tracks the messages restored to a queue, so that they do not push other messages out of it. */
export class CapacityCheck {
  #messages = 0
  #bytes = 0

  /**
   * @param findDropReason explains why the queue would drop messages if it received this many more, with this total
   *   size in bytes
   */
  private constructor(
    private readonly findDropReason: (messages: number, bytes: number) => Promise<string | undefined>,
  ) {}

  static async open(client: HttpClient, vhost: string, name: string): Promise<CapacityCheck> {
    const queue = await queues.get(client, vhost, name, ['name', 'type', 'arguments']).catch((error) => {
      if (error instanceof QueueNotFound) return undefined
      throw error
    })
    const [limits] = queue ? ((await fetchQueueLimits(client, vhost, [queue])) as [QueueLimits]) : []
    if (!limits || !hasLimits(limits)) return new CapacityCheck(async () => undefined)
    const messages = await fetchCountIfKnown(client, limits)
    let cachedBytes: Promise<Count> | undefined
    const current = {
      messages,
      bytes: () => {
        cachedBytes ??= fetchMessageBytes(client, limits)
        return cachedBytes
      },
    }
    let isOverflowDeadLettered = false
    return new CapacityCheck(async (incomingCount, bytes) => {
      if (isOverflowDeadLettered) return undefined
      const reason = await findDropReason(limits, {messages: incomingCount, bytes: async () => bytes}, current)
      isOverflowDeadLettered = reason !== undefined && (await fetchDeadLetterPredicate(client, vhost))(limits)
      return isOverflowDeadLettered ? undefined : reason
    })
  }

  /**
   * Adds a message to the running totals.
   *
   * @throws ToolError (2) if the queue would drop another message to accept it
   */
  async assertCapacity({payload, payload_encoding: encoding}: Message): Promise<void> {
    this.#messages++
    this.#bytes += Buffer.byteLength(payload, encoding === 'base64' ? 'base64' : 'utf8')
    const reason = await this.findDropReason(this.#messages, this.#bytes)
    if (reason !== undefined)
      throw new ToolError(`${reason}. To publish the message all the same, add --allow-data-loss.`, 'differs')
  }
}
