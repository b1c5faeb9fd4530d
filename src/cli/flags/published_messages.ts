import {stat} from 'node:fs/promises'
import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'
import {
  encodePayload,
  type Message,
  type MessageProperties,
  omitDeliveryCounts,
  parseProperty,
  type ReceivedMessage,
} from '../../client/api/messages/index.ts'
import {findBinaryHeader, listUnpublishableHeaders, omitUnpublishable} from '../../client/api/messages/losses.ts'
import {describeInvalid} from '../../client/api/messages/validation.ts'
import * as queues from '../../client/api/queues/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {InvalidName, ignoreError, ToolError} from '../../lib/errors.ts'
import {isObject, type Json, type JsonObject, omitFields, tryParse} from '../../lib/json.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {pluralize} from '../../lib/text.ts'
import {readDeaths} from '../../model/deaths.ts'
import {inputLimits, NotText, openInput, readBytes, readPayloadLines, readTextLines} from '../../output/input.ts'
import type {Io} from '../../output/io.ts'
import {repeatable, timeout, vhost} from '../parser/flags.ts'
import type {MessageQuery} from '../views/message_query.ts'
import {pairsFlag, parsePairs} from './pairs.ts'

export const publishFlags = {
  ...vhost,
  exchange: Flags.string({
    helpValue: '<exchange>',
    summary: 'Exchange to publish to (default: the default exchange)',
  }),
  'routing-key': Flags.string({
    helpValue: '<key>',
    summary: 'Routing key, or the queue name for the default exchange',
  }),
  header: pairsFlag('Header such as retries=3; parsed as JSON if valid, otherwise a string; can be repeated'),
  property: pairsFlag('AMQP property such as content_type=application/json; can be repeated'),
  transient: Flags.boolean({summary: 'Publish as a transient (non-persistent) message'}),
  file: Flags.string({helpValue: '<file>', summary: 'Read the payload from a file'}),
  'each-line': Flags.boolean({exclusive: ['from'], summary: 'Publish each line of the payload as a separate message'}),
  from: Flags.string({helpValue: '<file>', summary: 'Publish messages from JSON lines; - reads standard input'}),
  'to-queue': Flags.string({
    dependsOn: ['from'],
    exclusive: ['exchange', 'routing-key'],
    helpValue: '<queue>',
    summary:
      'With --from: restore to this queue instead of the one that was backed up. Messages keep their routing keys, and its own dead letters get theirs back',
  }),
  where: repeatable({
    dependsOn: ['from'],
    helpValue: '<condition>',
    summary: 'With --from: publish only the messages that match, as for get_messages --where; can be repeated',
  }),
  'skip-matches': Flags.boolean({dependsOn: ['where'], summary: 'Publish exactly those that --where does not select'}),
  rate: Flags.integer({
    min: 1,
    helpValue: '<messages>',
    summary: 'With --from or --each-line: publish at most this many messages a second',
  }),
  concurrency: Flags.integer({
    min: 1,
    max: 100,
    dependsOn: ['from'],
    helpValue: '<count>',
    summary: 'With --from: publish this many messages at once, up to 100, which gives up their order (default: 1)',
  }),
  'allow-data-loss': Flags.boolean({
    summary: 'With --from: omit headers with null or binary data, and publish even if a queue would lose messages',
  }),
  ...timeout,
}

type PublishFlags = InferredFlags<typeof publishFlags> & {
  vhost: string
  /** The parsed --where, with its topology loaded. */
  query: MessageQuery
  /** Is called for each message of --from that is not selected. */
  onSkipped?: (() => void) | undefined
}

/**
 * A message to publish. With --from, `queue` is the queue to restore it to, unless --exchange or --routing-key is
 * given, and `total` is the number of messages in the file, unless that is a pipe. `omittedHeaders` names the headers
 * that were removed, wholly or in part, because the API cannot publish them.
 */
export type InputMessage = Message & {
  queue?: string | undefined
  line?: number
  total?: number | undefined
  omittedHeaders?: readonly string[]
}

/** Yields the messages to publish. With --each-line or --from, a pipe need not end before publishing starts. */
export async function* readInputMessages(
  client: HttpClient,
  io: Io,
  payload: string | undefined,
  flags: PublishFlags,
): AsyncGenerator<InputMessage> {
  if (flags.from !== undefined) return yield* readBackup(client, io, flags.from, flags)
  const template = {
    exchange: flags.exchange ?? '',
    routing_key: flags['routing-key'] ?? '',
    properties: await parseProperties(flags),
  }
  const file = flags.file ?? (payload === '-' ? '-' : undefined)
  if (!flags['each-line']) {
    const bytes =
      file === undefined ? Buffer.from(payload ?? '') : await readBytes(io, file).catch(throwReadError(file))
    yield {...template, ...encodePayload(bytes)}
    return
  }
  const input =
    file === undefined ? [Buffer.from(payload ?? '')] : await openInput(io, file).catch(throwReadError(file))
  for await (const line of readPayloadLines(input, 'the input')) yield {...template, ...encodePayload(line)}
}

/** Whether an input is a file that can be read again, unlike standard input (`-`) or a pipe. */
export const isRegularFile = async (file: string): Promise<boolean> =>
  file !== '-' && (await stat(file).catch(() => undefined))?.isFile() === true

const persistentDeliveryMode = 2

async function parseProperties({header, property = [], transient}: PublishFlags): Promise<MessageProperties> {
  const properties = property.map((assignment) => {
    const separatorIndex = assignment.indexOf('=')
    if (separatorIndex < 1)
      throw new ToolError(`--property expects name=value, got ${JSON.stringify(assignment)}.`, 'usage')
    const name = assignment.slice(0, separatorIndex)
    return [name, parseProperty(name, assignment.slice(separatorIndex + 1))] as const
  })
  return {
    ...(!transient && {delivery_mode: persistentDeliveryMode}),
    ...Object.fromEntries(properties),
    ...(header && {headers: await parsePairs('header', header)}),
  }
}

async function* readBackup(
  client: HttpClient,
  io: Io,
  file: string,
  flags: PublishFlags,
): AsyncGenerator<InputMessage> {
  // Validates the whole file first, so that one invalid line cannot leave a backup half published.
  const total = (await isRegularFile(file)) ? await checkFile(client, io, file, flags) : undefined
  for await (const message of readRecords(client, io, file, flags)) yield {...message, total}
}

/** Returns the number of messages. A single queue needs no check, because the first publish would find it missing. */
async function checkFile(client: HttpClient, io: Io, file: string, flags: PublishFlags): Promise<number> {
  let count = 0
  const names = new Set<string>()
  for await (const {queue} of readRecords(client, io, file, {...flags, onSkipped: undefined})) {
    count++
    if (queue !== undefined) names.add(queue)
  }
  const typo = flags.query.typos.describe('message')
  if (typo) throw new ToolError(`nothing was published: ${typo}. Correct the condition, or omit it.`, 'dataError')
  await mapConcurrently(names.size > 1 ? [...names] : [], async (name) => {
    const exists = await queues.exists(client, flags.vhost, name).catch(ignoreError(InvalidName))
    if (exists === false) throw await queues.notFoundErrorWithHint(client, flags.vhost, name)
  })
  return count
}

async function* readRecords(
  client: HttpClient,
  io: Io,
  file: string,
  flags: PublishFlags,
): AsyncGenerator<InputMessage> {
  let lineNumber = 0
  try {
    const input = await openInput(io, file).catch(throwReadError(file))
    for await (const lines of readTextLines(input, '--from', inputLimits.message))
      for (const text of lines.split('\r')) {
        lineNumber++
        if (text.trim() === '') continue
        const saved = parseSavedMessage(text, lineNumber)
        if (flags.query.includes(saved) === Boolean(flags['skip-matches'])) flags.onSkipped?.()
        else yield await toInputMessage(client, saved, lineNumber, flags)
      }
  } catch (error) {
    if (!(error instanceof NotText)) throw error
    throw createLineError(lineNumber + 1, `is truncated within a character, or ${error.code}`)
  }
}

/** Parses a message as `get_messages` prints it. @throws ToolError (65) with the line number */
function parseSavedMessage(text: string, line: number): ReceivedMessage {
  const createError = (reason: string) => createLineError(line, reason)
  const value = tryParse(text)
  if (Array.isArray(value) && value.some(isObject))
    throw createError("is a JSON array: put each message on its own line, for example with jq -c '.[]'")
  if (value === undefined)
    throw createError(
      'is not valid JSON, or is truncated. Correct it. Only if it is the last line, and the disk was full when it was written, delete it: its message is then still in the queue',
    )
  if (!isObject(value) || typeof value.payload !== 'string')
    throw createError('is not a message from get_messages, with a string as its payload')
  const malformedPart = describeMalformed(value)
  if (malformedPart) throw createError(`has ${malformedPart}`)
  const message = value as ReceivedMessage
  const {payload, payload_encoding: encoding = 'string', payload_bytes: size} = message
  const {length} = Buffer.from(payload, encoding === 'base64' ? 'base64' : 'utf8')
  if (size !== undefined && length !== Number(size))
    throw createError(
      `has a payload of ${pluralize(length, 'byte')}, but its payload_bytes is ${size}. If you have edited the payload, set payload_bytes to ${length} or delete that field. If it was saved with --truncate, get it again without that option`,
    )
  return {...message, payload_encoding: encoding}
}

function describeMalformed(record: JsonObject): string | undefined {
  const name = ['exchange', 'routing_key', 'queue'].find((each) => typeof (record[each] ?? '') !== 'string')
  if (name) return `a field ${name} that is not a string`
  // The API writes an empty table as an empty array.
  const isTable = (table: Json = {}) => isObject(table) || (Array.isArray(table) && table.length === 0)
  const {properties} = record
  const misspelt = properties === undefined && Object.keys(record).find((each) => isObject(record[each]))
  if (misspelt) return `the field '${misspelt}' in place of 'properties'`
  if (isObject(properties)) return isTable(properties.headers) ? undefined : 'headers that are not an object'
  return isTable(properties ?? {}) ? undefined : 'properties that are not an object'
}

async function toInputMessage(
  client: HttpClient,
  message: ReceivedMessage,
  line: number,
  flags: PublishFlags,
): Promise<InputMessage> {
  const {headers, ...saved} = (isObject(message.properties) ? message.properties : {}) as MessageProperties
  const properties = flags.transient ? omitFields(saved, ['delivery_mode']) : saved
  const originalHeaders = omitDeliveryCounts(headers)
  const binaryHeader = findBinaryHeader(originalHeaders)
  if (binaryHeader !== undefined && !flags['allow-data-loss'])
    throw createLineError(
      line,
      `has a header '${binaryHeader}' that contains binary data, which the management API cannot publish: --allow-data-loss omits such headers, but also skips the check that the queue keeps the messages`,
    )
  const overrides = await parseProperties({...flags, transient: true})
  const mergedHeaders: JsonObject = {...omitUnpublishable(originalHeaders), ...overrides.headers}
  const {exchange, 'routing-key': key} = flags
  const isRedirected = exchange !== undefined || key !== undefined
  const input = {
    line,
    exchange: exchange ?? (key === undefined ? (message.exchange ?? '') : ''),
    routing_key: key ?? findKeyInOrigin(headers, flags['to-queue']) ?? message.routing_key ?? '',
    payload: message.payload,
    payload_encoding: message.payload_encoding,
    properties: {...properties, ...overrides, ...((headers ?? overrides.headers) && {headers: mergedHeaders})},
    ...(!isRedirected && {queue: flags['to-queue'] ?? message.queue}),
    omittedHeaders: listUnpublishableHeaders(originalHeaders),
  }
  const invalidPart = await describeInvalid(client, input)
  if (invalidPart) throw createLineError(line, `has ${invalidPart}`)
  return input
}

/** Returns the routing key that a dead letter had in `queue`, if that is where it has last died. */
function findKeyInOrigin(headers: JsonObject | undefined, queue: string | undefined): string | undefined {
  const [death] = readDeaths(headers)
  return death && death.queue === queue ? death['routing-keys'][0] : undefined
}

const createLineError = (line: number, reason: string) =>
  new ToolError(`line ${line} of --from ${reason}.`, 'dataError')

const throwReadError = (file: string) => (error: NodeJS.ErrnoException) => {
  if (error instanceof ToolError) throw error
  throw new ToolError(`the file ${file} cannot be read (${error.code}).`, 'dataError')
}
