import {ToolError} from '../../lib/errors.ts'
import {formatCount} from '../../lib/numbers.ts'
import type {Offset} from '../../operations/messages/stream/reader.ts'
import {StreamReader} from '../../operations/messages/stream/reader.ts'
import {type Read, Results} from './results.ts'

/** Shows, saves or summarises messages of a stream: from `offset` to its end, or else the newest. */
export async function readStream(read: Read, offset: Offset | undefined): Promise<void> {
  const {client, context, queue, query} = read
  assertReadable(read)
  const [reader] = await Promise.all([
    StreamReader.open({client, shutdown: context.shutdown, stream: queue}),
    query.load(client, queue.vhost),
  ])
  const from = offset === undefined ? reader.first : await reader.resolve(offset)
  if (from > reader.end && reader.end >= 0)
    client.warn(`'${queue.name}' has nothing from there on: its offsets are ${reader.first} to ${reader.end}.`)
  const length = Math.max(0, reader.end - from + 1)
  const count = read.count ?? (offset === undefined ? chooseNewestCount(read, length) : length)
  const results = new Results(read)
  let [oldest, newest] = [Number.POSITIVE_INFINITY, -1]
  for await (const batch of offset === undefined ? reader.readNewest(count) : reader.read(from, count)) {
    oldest = Math.min(oldest, batch[0]?.offset ?? oldest)
    newest = batch.at(-1)?.offset ?? newest
    await results.add(batch)
    await context.io.drain(Number.POSITIVE_INFINITY)
  }
  const inspected = results.inspectedCount
  // Offsets count the unread messages, because stored consumer offsets make a stream seem longer than it is.
  const missedCount = inspected < count || inspected === 0 ? 0 : length - (newest - oldest + 1)
  const start = inspected > 0 ? oldest : from
  await results.finish({queue: queue.name, inspected, ready: inspected + missedCount, offset: start})
  await results.assertConclusive(missedCount, 'To search the whole stream, use --offset first without --count.')
}

/** Returns how many messages to read without --offset and --count. @throws ToolError (2) if a file would omit some */
function chooseNewestCount({queue, mode, query, output}: Read, length: number): number {
  if (query.isSearch || mode === 'summary') return 2500
  if (!output.isFile || length <= 10) return 10
  throw new ToolError(
    `nothing was saved: '${queue.name}' has ${formatCount(length)} messages, and the file would get only the newest. Add --offset first, or --count.`,
    'differs',
  )
}

/** @throws ToolError (69) */
function assertReadable({queue: {name}, mode, query}: Read): void {
  if (mode === 'remove' || mode === 'reject')
    throw new ToolError(
      `'${name}' is a stream, whose messages only its retention removes: omit --${mode}.`,
      'unavailable',
    )
  if (query.uses('exchange'))
    throw new ToolError(`'${name}' is a stream, whose messages reach rmqctl without their exchange.`, 'unavailable')
}
