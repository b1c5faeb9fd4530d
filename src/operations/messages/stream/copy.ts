import * as bindings from '../../../client/api/bindings/index.ts'
import * as exchanges from '../../../client/api/exchanges/index.ts'
import * as messages from '../../../client/api/messages/index.ts'
import {getProperties} from '../../../client/api/messages/losses.ts'
import * as queues from '../../../client/api/queues/index.ts'
import * as shovels from '../../../client/api/shovels.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {type JsonObject, omitFields, omitUndefined} from '../../../lib/json.ts'
import {awaitAll, mapConcurrently} from '../../../lib/parallel.ts'
import {readDeaths} from '../../../model/deaths.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {generateTemporaryName, streamCopyPrefix} from '../../temporary.ts'
import {removeShovel} from '../move/shovel.ts'

/** An offset, the first message, the last chunk, or the first message since a time in milliseconds. */
export type Position = number | 'first' | 'last' | {since: number}

const expiredSuffix = '-expired'

/**
 * A temporary shovel that copies some messages of a stream to a classic queue, from which the API can fetch them. A fanout
 * exchange keeps their routing keys, and ignores `CC`. A message with an `expiration` expires in that queue, although not in the
 * stream, so a second one receives its dead letters.
 */
export class StreamCopy {
  /** The name of the shovel, and of the first exchange and queue. */
  readonly name = generateTemporaryName('read')
  readonly #client: HttpClient
  readonly #stream: ResourceRef
  #isStarted = false

  constructor(client: HttpClient, stream: ResourceRef) {
    this.#client = client
    this.#stream = stream
  }

  /** Starts the shovel, which deletes itself after `count` messages. */
  async start(position: Position, count: number): Promise<void> {
    const client = this.#client
    const {vhost} = this.#stream
    const names = [this.name, this.name + expiredSuffix]
    // The arguments override any catch-all policy, which would reject copies or pass them on.
    const toArguments = (name: string) => ({
      'x-queue-type': 'classic',
      'x-expires': 60_000,
      'x-overflow': 'drop-head',
      'x-dead-letter-exchange': name + expiredSuffix,
    })
    await awaitAll(
      names.map((name) =>
        queues.declare(client, vhost, name, {durable: true, auto_delete: false, arguments: toArguments(name)}),
      ),
    )
    await awaitAll(names.map((name) => this.#bindExchange(name)))
    const offset = typeof position === 'object' ? await toAge(position.since) : position
    this.#isStarted = true
    await shovels.start(client, vhost, this.name, this.#toDefinition(offset, count))
  }

  /** The shovel of a killed command reaches its count only if its exchange outlives the queue. */
  async #bindExchange(name: string): Promise<void> {
    const {vhost} = this.#stream
    const settings = {type: 'fanout', durable: true, auto_delete: name !== this.name, internal: false}
    await exchanges.declare(this.#client, vhost, name, {...settings, arguments: {'alternate-exchange': name}})
    const binding = {vhost, source: name, destination: name, routing_key: '', arguments: {}}
    await bindings.create(this.#client, {...binding, destination_type: 'queue'})
  }

  #toDefinition(offset: number | string, count: number): shovels.ShovelDefinition {
    const uri = shovels.toLocalUri(this.#stream.vhost)
    return {
      'src-uri': uri,
      'src-queue': this.#stream.name,
      'src-consumer-args': {'x-stream-offset': offset},
      'src-prefetch-count': Math.min(count, 1000),
      'src-delete-after': count,
      'dest-uri': uri,
      'dest-exchange': this.name,
      'ack-mode': 'on-confirm',
      'reconnect-delay': 0,
    }
  }

  /** Removes and returns the copies that have arrived, in no certain order. */
  async fetch(): Promise<messages.StreamMessage[]> {
    const {vhost, name: stream} = this.#stream
    const fetchFrom = (name: string) => messages.get(this.#client, {vhost, name}, {count: 1000, ackMode: 'remove'})
    const ready = await fetchFrom(this.name)
    const fetched = ready.length > 0 ? ready : await fetchFrom(this.name + expiredSuffix)
    return fetched.map((message) => {
      const {headers = {}, ...properties} = getProperties(message)
      const [death] = ready.length > 0 ? [] : readDeaths(headers)
      const original = omitFields(headers, ['x-stream-offset', ...(death ? listDeathHeaders(headers) : [])])
      const restored = {expiration: death?.['original-expiration'], ...properties}
      return {
        offset: Number(headers['x-stream-offset']),
        ...message,
        exchange: null,
        properties: {...omitUndefined(restored), ...(Object.keys(original).length > 0 && {headers: original})},
        queue: stream,
      }
    })
  }

  /** Deletes the temporary objects, even after --timeout has expired. @param isWaiting whether the shovel is known to run */
  async close(isWaiting: boolean): Promise<void> {
    const client = this.#client.withTimeout(10)
    const {vhost} = this.#stream
    // A shovel that deletes itself leaves an Erlang supervisor behind, which only the deletion of a namesake ends.
    if (this.#isStarted && !isWaiting)
      await shovels.start(client, vhost, this.name, this.#toDefinition('next', 1)).catch(ignoreError(ToolError))
    await removeCopy(client, {vhost, name: this.name})
  }
}

/** JSON has no AMQP timestamp, so this waits until a time is whole seconds ago, less a margin for the start of the shovel. */
async function toAge(since: number): Promise<string> {
  const ageMs = Date.now() - since + 500
  const seconds = Math.ceil(ageMs / 1000)
  await clock.sleep(seconds * 1000 - ageMs)
  return `${seconds}s`
}

const listDeathHeaders = (headers: JsonObject): string[] =>
  Object.keys(headers).filter((name) => /^x-(death$|(first|last)-death-)/.test(name))

async function removeCopy(client: HttpClient, {vhost, name}: ResourceRef): Promise<void> {
  await removeShovel(client, {vhost, name})
  await awaitAll(
    [name, name + expiredSuffix].map(async (each) => {
      await ignoreNotFound(exchanges.remove(client, vhost, each))
      await ignoreNotFound(queues.remove(client, vhost, each, []))
    }),
  )
}

/** Deletes what killed commands have left in a virtual host. A running one declares its queue first, and deletes it last. */
export async function removeAbandonedCopies(client: HttpClient, vhost: string): Promise<void> {
  const names = await exchanges.listNamesByPrefix(client, vhost, streamCopyPrefix)
  await mapConcurrently(
    names.filter((name) => /^rmqctl-read-[0-9a-z]+-[0-9a-f]{8}$/.test(name)),
    async (name) => {
      if (!(await queues.exists(client, vhost, name))) await removeCopy(client, {vhost, name})
    },
  )
}
