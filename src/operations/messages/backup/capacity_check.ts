import {QueueNotFound} from '../../../client/api/broker_errors.js'
import type {Message} from '../../../client/api/messages.js'
import type {Count} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {findKeepers, findLetterBoxes, isLimited, type Keeper, whyDropped} from '../move/capacity.js'
import {countBytes, countIfKnown} from '../move/counts.js'

/** Counts what comes back into a queue, so that the queue drops nothing else for it. */
export class Intake {
  #messages = 0
  #bytes = 0

  /** @param findReason says why the queue would drop messages if it got so many more, with so many bytes */
  private constructor(private readonly findReason: (messages: number, bytes: number) => Promise<string | undefined>) {}

  static async open(client: HttpClient, vhost: string, name: string): Promise<Intake> {
    const queue = await queues.get(client, vhost, name, ['name', 'type', 'arguments']).catch((error) => {
      if (error instanceof QueueNotFound) return undefined
      throw error
    })
    const [keeper] = queue ? ((await findKeepers(client, vhost, [queue])) as [Keeper]) : []
    if (!keeper || !isLimited(keeper)) return new Intake(async () => undefined)
    const messages = await countIfKnown(client, keeper)
    let known: Promise<Count> | undefined
    const present = {
      messages,
      bytes: () => {
        known ??= countBytes(client, keeper)
        return known
      },
    }
    let becomesLetters = false
    return new Intake(async (more, bytes) => {
      if (becomesLetters) return undefined
      const reason = await whyDropped(keeper, {messages: more, bytes: async () => bytes}, present)
      becomesLetters = reason !== undefined && (await findLetterBoxes(client, vhost))(keeper)
      return becomesLetters ? undefined : reason
    })
  }

  /** @throws ToolError (2) if the queue would drop a message for this one */
  async expectRoom({payload, payload_encoding: encoding}: Message): Promise<void> {
    this.#messages++
    this.#bytes += Buffer.byteLength(payload, encoding === 'base64' ? 'base64' : 'utf8')
    const reason = await this.findReason(this.#messages, this.#bytes)
    if (reason !== undefined)
      throw new ToolError(`${reason}. To publish the message all the same, add --allow-data-loss.`, 'differs')
  }
}
