import * as queues from '../../client/api/queues/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ToolError} from '../../lib/errors.ts'
import {formatDuration} from '../../lib/numbers.ts'
import type {Shutdown} from '../../output/signals.ts'
import {assertLocalReplica, type Offset, StreamReader} from '../messages/stream/reader.ts'
import type {ResourceRef} from '../state/counts.ts'
import {toEnd} from '../state/shovels.ts'
import type {Link} from './declare.ts'

interface StreamOptions {
  offset: Offset | undefined
  shutdown: Shutdown
  isDryRun: boolean
}

/**
 * Makes a shovel start at an offset of its source. It stores no position, so the `caveat` says where a restart begins.
 *
 * @throws ToolError (65) if the source is not a stream, or a time cannot be converted to an offset
 */
export async function startAtOffset(
  client: HttpClient,
  link: Link,
  {offset, shutdown, isDryRun}: StreamOptions,
): Promise<{link: Link; caveat?: string}> {
  const stream = await findLocalStream(client, link, offset !== undefined)
  if (offset === undefined)
    return stream
      ? {
          link,
          caveat: `'${stream.name}' is a stream, so the shovel copies only what is published while it runs. To copy what the stream has, use --offset first.`,
        }
      : {link}
  const startAt = (value: string | number, replayed: string) => ({
    link: {...link, value: {...link.value, 'src-consumer-args': {'x-stream-offset': value}}},
    caveat: `whenever the shovel restarts, as it does with its node, it replays ${replayed}.`,
  })
  if (typeof offset !== 'object')
    return startAt(offset, offset === 'first' ? 'the whole stream' : `from offset ${offset}`)
  if ('ageMs' in offset)
    return startAt(
      `${Math.ceil(offset.ageMs / 1000)}s`,
      `the last ${formatDuration(offset.ageMs)}, and skips older messages`,
    )
  // JSON has no AMQP timestamp.
  if (!stream || offset.timeMs > Date.now())
    throw new ToolError(
      'a shovel can start only at a past time of a local stream: use a number or an age.',
      'dataError',
    )
  // A dry run may not start the shovels that find the offset.
  if (isDryRun) return startAt('first', 'from that time')
  const number = await (await StreamReader.open({client, shutdown, stream})).resolve(offset)
  return startAt(number, `from offset ${number}`)
}

/** @param isRequired whether a local queue must be a stream */
async function findLocalStream(client: HttpClient, link: Link, isRequired: boolean): Promise<ResourceRef | undefined> {
  const {localVhost: vhost, queue: name} = toEnd(link, 'src')
  if (vhost === undefined || name === undefined) return undefined
  const queue = await queues.find(client, vhost, name, ['name', 'type'])
  if (queue?.type === 'stream') {
    await assertLocalReplica(client, {vhost, name})
    return {vhost, name}
  }
  if (!isRequired) return undefined
  if (!queue) throw await queues.notFoundErrorWithHint(client, vhost, name)
  throw new ToolError(`'${name}' is not a stream, so it has no offsets: omit --offset.`, 'dataError')
}
