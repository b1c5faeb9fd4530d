import {get, type StreamMessage, UnreadableMessages} from '../../../client/api/messages/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {assertAvailable} from '../../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {HttpError, ToolError} from '../../../lib/errors.ts'
import {maxOf} from '../../../lib/numbers.ts'
import {awaitAll} from '../../../lib/parallel.ts'
import {canCheckPermissions, preflight} from '../../preflight.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {type ChunkRequest, readChunk, type StreamSource} from './chunk.ts'
import {removeAbandonedCopies} from './copy.ts'

/** Where to begin: at the oldest message, at an offset, at a time, or an age before now. */
export type Offset = 'first' | number | {timeMs: number} | {ageMs: number}

const maxChunkCount = 2500
const maxChunkBytes = 32e6

/** Reads a stream, up to the message that was its last when the reader was opened. Stored consumer offsets leave gaps. */
export class StreamReader {
  /** The offset of the oldest message. */
  first = 0
  /** The offset of the newest message, which is less than `first` if the stream is empty. */
  end = -1
  #chunkCount = 100
  readonly #source: StreamSource

  private constructor(source: StreamSource) {
    this.#source = source
  }

  /** @throws ToolError (77) for a missing tag or permission, (69) without the shovel plugin or during an alarm */
  static async open(source: StreamSource): Promise<StreamReader> {
    const {client, stream} = source
    const requirements = {
      purpose: 'read a stream',
      plugins: ['rabbitmq_shovel'] as const,
      publishes: true,
      usesLocalUris: true,
      permissions: [{...stream, access: 'read'} as const],
    }
    await awaitAll([
      assertAvailable(client, stream.vhost, [stream.name]),
      assertMayRead(source),
      assertLocalReplica(client, stream),
      preflight(client, requirements),
    ])
    const reader = new StreamReader(source)
    const [first, end] = await awaitAll([
      reader.#findOffset('first'),
      reader.#findEnd(),
      removeAbandonedCopies(client, stream.vhost),
    ])
    return first === undefined || end === undefined ? reader : Object.assign(reader, {first, end})
  }

  /** Returns the offset of the first message at or after `offset`, which is beyond `end` if there is none. */
  async resolve(offset: Offset): Promise<number> {
    const {client, stream} = this.#source
    if (offset === 'first') return this.first
    if (typeof offset === 'number') {
      if (offset < this.first) client.warn(`'${stream.name}' has no messages before offset ${this.first}.`)
      return Math.max(offset, this.first)
    }
    // The time of the broker is known only to the second.
    const skewMs = Math.trunc((client.brokerTime - Date.now()) / 2000) * 2000
    const since = 'ageMs' in offset ? Date.now() - offset.ageMs : offset.timeMs - skewMs
    return (since < Date.now() ? await this.#findOffset({since}) : undefined) ?? this.end + 1
  }

  async #findOffset(position: 'first' | 'last' | {since: number}): Promise<number | undefined> {
    return (await readChunk(this.#source, {position, count: 1})).messages[0]?.offset
  }

  /** `last` is the start of the last chunk, which can have thousands of messages. A busy stream never falls silent. */
  async #findEnd(): Promise<number | undefined> {
    let chunk = await this.#readChunk({position: 'last', count: this.#chunkCount, maxMs: 1000})
    let end = chunk.messages.at(-1)?.offset
    const lastChunkOffset = chunk.messages[0]?.offset
    while (end !== undefined && !chunk.isLast) {
      const offset = (await this.#findOffset('last')) ?? end
      if (offset !== lastChunkOffset) return Math.max(offset, end)
      chunk = await this.#readChunk({position: end + 1, count: this.#chunkCount, maxMs: 1000})
      end = chunk.messages.at(-1)?.offset ?? end
    }
    return end
  }

  async #readChunk(request: ChunkRequest) {
    const chunk = await readChunk(this.#source, request)
    const largest = maxOf(chunk.messages.map(({payload_bytes: bytes}) => bytes))
    if (largest >= 0) this.#chunkCount = Math.min(maxChunkCount, Math.ceil(maxChunkBytes / (largest + 1)))
    return chunk
  }

  /** Yields in batches up to `count` messages, whose offsets are between `from` and `to`. */
  async *read(from: number, count: number, to = this.end): AsyncGenerator<StreamMessage[]> {
    const {end} = this
    for (let position = from, remaining = count; position <= to && remaining > 0;) {
      const size = Math.min(this.#chunkCount, remaining, to - position + 1)
      const {messages} = await this.#readChunk({position, count: size, end})
      const wanted = messages.filter(({offset}) => offset <= to)
      yield wanted.map((message) => ({...message, message_count: end - message.offset}))
      position = (messages.at(-1)?.offset ?? to) + 1
      remaining -= wanted.length
    }
  }

  /** Yields in batches the last `count` messages, the oldest first. */
  async *readNewest(count: number): AsyncGenerator<StreamMessage[]> {
    if (count > this.end - this.first) return yield* this.read(this.first, count)
    let newest: StreamMessage[] = []
    for (let to = this.end, span = count; newest.length < count && to >= this.first; to -= span, span *= 2) {
      const batches = await Array.fromAsync(this.read(Math.max(this.first, to - span + 1), span, to))
      newest = [...batches.flat(), ...newest]
    }
    yield newest.slice(-count)
  }
}

/** A shovel needs no permissions. Where `preflight` cannot check them, a fetch does, which the broker then rejects and logs. */
async function assertMayRead({client, stream}: StreamSource): Promise<void> {
  if (await canCheckPermissions(client, stream.vhost)) return
  await get(client, stream, {count: 1, ackMode: 'keep'}).catch((error) => {
    // 3.13.7 responds with 500.
    if (!(error instanceof UnreadableMessages || HttpError.is(error.cause, 400))) throw error
  })
}

/** A shovel runs on the serving node, and can consume from a stream only there. @throws ToolError (69) */
export async function assertLocalReplica(client: HttpClient, {vhost, name}: ResourceRef): Promise<void> {
  const [{node}, stream] = await Promise.all([
    client.getServingNode(),
    queues.find(client, vhost, name, ['name', 'members']),
  ])
  if (!node || !stream?.members?.length || stream.members.includes(node)) return
  throw new ToolError(
    `a shovel on ${node} cannot read '${name}', which has no replica there. Use the --url of ${stream.members.join(' or ')}, or add_replica.`,
    'unavailable',
  )
}
