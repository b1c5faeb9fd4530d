import {Float} from '../../../lib/float.ts'
import {isObject, type Json, type JsonObject} from '../../../lib/json.ts'
import type {HttpClient} from '../../http/client.ts'
import {findAmbiguousEntry, isBinary} from '../../table_values.ts'
import * as session from '../session/index.ts'
import type {Message, MessageProperties, ReceivedMessage} from './index.ts'

/** The API cannot publish null, and returns it as `undefined`. It replaces non-UTF-8 bytes with a description. */
const describeUnpublishable = (value: Json): string | undefined => {
  if (value === null || value === 'undefined') return 'is null, or the text undefined'
  return describeBinary(value)
}

const describeBinary = (value: Json): string | undefined => (isBinary(value) ? 'contains binary data' : undefined)

/**
 * The API renders AMQP timestamps and decimals as plain numbers, so republishing would alter them. The decimal 3.14
 * becomes `2.314`, with its scale before the point.
 */
function describeAmbiguousNumber(value: Json): string | undefined {
  const text = value instanceof Float ? `${value.value}.0` : typeof value === 'number' ? String(value) : ''
  if (/^\d{10}$/.test(text)) return 'may be a timestamp, which would be restored as an integer'
  return /^\d{1,3}\.(0|[1-9]\d*)$/.test(text)
    ? 'may be a decimal, which would be restored with a different value'
    : undefined
}

/** 3.10.8 substitutes U+FFFD for bytes that are not UTF-8 in a message property or header name. */
const describeReplaced = (text: Json): string | undefined =>
  typeof text === 'string' && text.includes('\ufffd') ? 'may contain binary data' : undefined

const describeReplacedName = (table: Json): string | undefined =>
  isObject(table) && Object.keys(table).some(describeReplaced) ? 'a header name may contain binary data' : undefined

type ValueCheck = (value: Json) => string | undefined

function findProblem(value: Json, check: ValueCheck): string | undefined {
  const children = Array.isArray(value) ? value : isObject(value) ? Object.values(value) : []
  return children.map((child) => findProblem(child, check)).find(Boolean) ?? check(value)
}

/** Returns the name of a header that has binary data, which the management API cannot publish. */
export const findBinaryHeader = (headers: JsonObject): string | undefined =>
  Object.entries(headers).find(([, value]) => findProblem(value, describeBinary))?.[0]

/** Returns the names of the headers with a value that the management API cannot publish, such as null or binary data. */
export const listUnpublishableHeaders = (headers: JsonObject): string[] =>
  Object.entries(headers).flatMap(([name, value]) => (findProblem(value, describeUnpublishable) ? name : []))

/**
 * Omits the entries of a table that the management API cannot publish, also in nested tables. An array that contains
 * such a value is omitted as a whole, because its other elements would change their positions.
 */
export function omitUnpublishable(table: JsonObject): JsonObject {
  const entries = Object.entries(table).map(
    ([name, value]) => [name, isObject(value) ? omitUnpublishable(value) : value] as const,
  )
  return Object.fromEntries(entries.filter(([, value]) => !findProblem(value, describeUnpublishable)))
}

/** The largest request body that every RabbitMQ version accepts. */
const maxRequestBytes = 8_000_000
const maxPayloadBytes = maxRequestBytes - 100_000

/** A character takes at most six bytes in JSON, so most payloads need not be serialised. */
const isTooLargeToPublish = (payload: string): boolean =>
  6 * payload.length + 2 > maxPayloadBytes && Buffer.byteLength(JSON.stringify(payload)) > maxPayloadBytes

/** The most bytes that the keys in `CC` and `BCC` may have together in a publish, from 4.3.9 and 4.4.2. */
const maxCopyKeyBytes = 16_384

/** Whether the keys in the headers `CC` and `BCC` exceed `maxCopyKeyBytes`. */
export const hasTooManyCopyKeys = ({CC = [], BCC = []}: JsonObject): boolean =>
  Buffer.byteLength([CC, BCC].flat().join('')) > maxCopyKeyBytes

/** Returns why republishing a message as the current user may fail or alter it, or `undefined` if no reason is known. */
export async function findRestoreBlocker(client: HttpClient, message: ReceivedMessage): Promise<string | undefined> {
  const {headers = {}, ...properties} = getProperties(message)
  const {exchange, routing_key, payload} = message
  for (const [name, value] of Object.entries({...properties, exchange, routing_key})) {
    const reason = describeUnpublishable(value as Json) ?? describeReplaced(value as Json)
    if (reason) return `its ${name} ${reason}`
  }
  const nameProblem = findProblem(headers, describeReplacedName)
  if (nameProblem) return nameProblem
  for (const [name, value] of Object.entries(headers)) {
    // The broker wrote the timestamps in x-death itself, and does not read them.
    const reason =
      findProblem(value, describeUnpublishable) ??
      (name === 'x-death' ? undefined : findProblem(value, describeAmbiguousNumber))
    if (reason) return `its header '${name}' ${reason}`
  }
  if (isTooLargeToPublish(payload)) return 'it is larger than the 8 MB that the management API can publish'
  if (hasTooManyCopyKeys(headers)) return 'its CC and BCC headers exceed the 16 KiB that the management API can publish'
  const {user_id: user} = properties
  return user === undefined || user === (await session.whoami(client)).name
    ? undefined
    : `its user_id is '${user}', and only this user can publish it again`
}

/** Returns the properties of a message as an object. The API returns an empty array if there are none. */
export const getProperties = ({properties}: Pick<Message, 'properties'>): MessageProperties =>
  Array.isArray(properties) ? {} : (properties as MessageProperties)

/**
 * Returns a function that takes batches of fetched messages, and warns once if a header value is the text `undefined`. The
 * API shows null in the same way, so a saved copy of such a message may differ from the original.
 */
export function createNullHeaderWarner(warn: (warning: string) => void): (messages: readonly Message[]) => void {
  let name: string | undefined
  return (messages) => {
    if (name !== undefined) return
    for (const message of messages) name ??= findAmbiguousEntry(getProperties(message).headers)
    if (name !== undefined)
      warn(`a value in the header '${name}' is null, or the text undefined: both are shown as undefined.`)
  }
}
