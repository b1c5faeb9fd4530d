import {isUtf8} from 'node:buffer'
import {stat} from 'node:fs/promises'
import type {Readable} from 'node:stream'
import {findUnpublishableHeaders} from '../../client/api/message_losses.js'
import {
  type Message,
  type MessageProperties,
  omitDeliveryCounts,
  parseProperty,
  type ReceivedMessage,
} from '../../client/api/messages.js'
import {ToolError} from '../../lib/errors.js'
import {isObject, type JsonObject, parseUserJson} from '../../lib/json.js'
import {NotText} from '../../output/input.js'
import {openInput, readBytes, readTextLines, splitLines} from '../../output/input_streams.js'
import type {Io} from '../../output/io.js'
import {parsePairs} from './pairs.js'

interface Options {
  exchange?: string | undefined
  'routing-key'?: string | undefined
  header?: string[] | undefined
  property?: string[] | undefined
  transient: boolean
  file?: string | undefined
  'each-line': boolean
  from?: string | undefined
  'allow-data-loss': boolean
}

/** A message, with the line of --from that it comes from, and the queue that it has to go back to. */
export type Given = Message & {queue?: string | undefined; line?: number}

/** The messages that a command line describes, one after the other, so that an endless pipe is published as it comes. */
export async function* messagesFrom(io: Io, payload: string | undefined, options: Options): AsyncGenerator<Given> {
  const {from} = options
  if (from !== undefined) {
    // One wrong line must not leave half of a backup published.
    if (from !== '-' && (await stat(from).catch(() => undefined))?.isFile())
      for await (const _ of recorded(io, from, options));
    yield* recorded(io, from, options)
    return
  }
  const template = {
    exchange: options.exchange ?? '',
    routing_key: options['routing-key'] ?? '',
    properties: await propertiesOf(options),
  }
  const file = options.file ?? (payload === '-' ? '-' : undefined)
  if (!options['each-line']) {
    const bytes = file === undefined ? Buffer.from(payload ?? '') : await bytesOf(io, file)
    yield {...template, ...encoded(bytes)}
    return
  }
  const input = file === undefined ? [Buffer.from(payload ?? '')] : await openFile(io, file)
  for await (const line of splitLines(input)) yield {...template, ...encoded(line)}
}

/** AMQP's number for a message that survives a restart. */
const persistent = 2

async function propertiesOf({header, property = [], transient}: Options): Promise<MessageProperties> {
  const properties = property.map((word) => {
    const at = word.indexOf('=')
    if (at < 1) throw new ToolError(`--property takes name=value, and not ${JSON.stringify(word)}.`, 'usage')
    return [word.slice(0, at), parseProperty(word.slice(0, at), word.slice(at + 1))] as const
  })
  return {
    ...(!transient && {delivery_mode: persistent}),
    ...Object.fromEntries(properties),
    ...(header && {headers: await parsePairs('header', header)}),
  }
}

const encoded = (bytes: Buffer): Pick<Message, 'payload' | 'payload_encoding'> =>
  isUtf8(bytes)
    ? {payload: bytes.toString(), payload_encoding: 'string'}
    : {payload: bytes.toString('base64'), payload_encoding: 'base64'}

async function* recorded(io: Io, file: string, options: Options): AsyncGenerator<Given> {
  let number = 0
  try {
    for await (const text of readTextLines(await openFile(io, file), '--from')) {
      number++
      if (text.trim() !== '') yield {...(await readRecord(text, number, options)), line: number}
    }
  } catch (error) {
    if (!(error instanceof NotText)) throw error
    throw new ToolError(`line ${number + 1} of --from is cut off within a character, or ${error.code}.`, 'dataError')
  }
}

/** A message as `get_messages` has printed it. @throws ToolError (65) that names the line */
async function readRecord(text: string, line: number, options: Options): Promise<Given> {
  const fail = (why: string) => new ToolError(`line ${line} of --from ${why}.`, 'dataError')
  const value = await parseUserJson(text).catch(() => undefined)
  if (!isObject(value) || typeof value.payload !== 'string')
    throw fail(
      /^{.*[^}]$/.test(text)
        ? 'is cut off. If the disk was full when it was written, its message is still in the queue: delete the line'
        : 'is no message of get_messages --formatter json_stream',
    )
  const {
    payload,
    payload_encoding: encoding = 'string',
    payload_bytes: size,
    ...message
  } = value as unknown as ReceivedMessage
  if (size !== undefined && Buffer.from(payload, encoding === 'base64' ? 'base64' : 'utf8').length !== Number(size))
    throw fail('has only a part of its payload: get it again without --truncate')
  const {headers, ...properties} = (isObject(message.properties) ? message.properties : {}) as MessageProperties
  const own = omitDeliveryCounts(headers)
  const lost = findUnpublishableHeaders(own)
  const [first] = lost
  if (first && !options['allow-data-loss'])
    throw fail(
      `has a header '${first[0]}' that ${first[1]}, which the management API cannot publish: --allow-data-loss leaves out such headers`,
    )
  const kept = Object.entries(own).filter(([name]) => !lost.has(name))
  const more = await propertiesOf({...options, transient: true})
  const all: JsonObject = {...Object.fromEntries(kept), ...more.headers}
  const {exchange, 'routing-key': key} = options
  const isElsewhere = exchange !== undefined || key !== undefined
  return {
    exchange: exchange ?? (key === undefined ? (message.exchange ?? '') : ''),
    routing_key: key ?? message.routing_key ?? '',
    payload,
    payload_encoding: encoding,
    properties: {...properties, ...more, ...(Object.keys(all).length > 0 && {headers: all})},
    ...(!isElsewhere && {queue: message.queue}),
  }
}

const bytesOf = (io: Io, file: string): Promise<Buffer> =>
  readBytes(io, file).catch((error) => Promise.reject(unreadable(file, error)))

const openFile = (io: Io, file: string): Promise<Readable> =>
  openInput(io, file).catch((error) => Promise.reject(unreadable(file, error)))

const unreadable = (file: string, {code}: NodeJS.ErrnoException) =>
  new ToolError(`the file ${file} cannot be read (${code}).`, 'dataError')
