import {isObject, type Json, type JsonObject, toCanonicalJson} from '../../../lib/json.ts'
import type {HttpClient} from '../../http/client.ts'
import {contains, describeUnwritable} from '../../table_values.ts'
import * as session from '../session/index.ts'
import {nodeSupports} from '../versions.ts'
import {type Message, propertyNames, propertyTypes} from './index.ts'
import {getProperties, hasTooManyCopyKeys} from './losses.ts'

/** The limit of an AMQP short string, such as a property or the name of a header. */
const isTooLong = (text: string): boolean => Buffer.byteLength(text) > 255

/** Ten years. */
const maxExpirationMs = 315_360_000_000

/**
 * Says why the publish endpoint would refuse a message, or silently alter it (seen on 3.13.7, 4.2.5 and 4.4.2). It does
 * not check the size, whose limit is configurable.
 *
 * @returns what the message has, such as `a CC header that is not an array`; `undefined` if it is valid
 */
export async function describeInvalid(client: HttpClient, message: Message): Promise<string | undefined> {
  const {headers = {}, ...properties} = getProperties(message)
  const reason =
    Object.entries(properties).map(describeProperty).find(Boolean) ?? describeHeaders(headers) ?? describeText(message)
  if (reason) return reason
  if (
    (isTooLong(message.routing_key) || hasTooManyCopyKeys(headers)) &&
    (await nodeSupports(client, 'routingKeyLimits'))
  )
    return 'a routing_key of over 255 bytes, or over 16 KiB of keys in CC and BCC'
  const {delivery_mode: mode = 1} = properties
  if (mode !== 1 && mode !== 2 && !(await nodeSupports(client, 'anyDeliveryMode')))
    return `the delivery_mode ${toCanonicalJson(mode)}, which must be 1 or 2`
  if (properties.user_id === undefined) return undefined
  const {name, tags} = await session.whoami(client)
  if (properties.user_id === name || session.parseTags(tags).includes('impersonator')) return undefined
  return `the user_id '${properties.user_id}', which only that user, or one with the impersonator tag, may publish`
}

function describeProperty([name, value]: [string, Json]): string | undefined {
  const type = Object.hasOwn(propertyTypes, name) && propertyTypes[name]
  if (!type) return `the unknown property '${name}': use one of ${propertyNames.join(', ')}, or headers`
  if (typeof value === 'string' && isTooLong(value)) return `a property ${name} of over 255 bytes`
  const expected = type === 'text' ? expectText(name, value) : expectInteger(type, value)
  return expected && `the ${name} ${toCanonicalJson(value)}, which must be ${expected}`
}

function expectText(name: string, value: Json): string | undefined {
  if (typeof value !== 'string') return 'a string'
  const isDuration = /^\+?\d+$/.test(value) && Number(value) <= maxExpirationMs
  return name !== 'expiration' || isDuration ? undefined : `milliseconds, from "0" to "${maxExpirationMs}"`
}

function expectInteger(bits: number, value: Json): string | undefined {
  const integer = Number.isInteger(value) ? BigInt(value as number) : value
  const max = 2n ** BigInt(bits) - 1n
  // The API returns a negative timestamp as it was published.
  if (typeof integer === 'bigint' && integer <= max && (integer >= 0 || bits === 64)) return undefined
  return `an integer from 0 to ${max}${typeof value === 'string' ? ', without quotes' : ''}`
}

function describeHeaders(headers: JsonObject): string | undefined {
  const unwritable = describeUnwritable(headers, 'header')
  if (unwritable) return `invalid headers: ${unwritable}`
  if (contains(headers, (value) => isObject(value) && Object.keys(value).some(isTooLong)))
    return 'a header name of over 255 bytes'
  const isOutOfRange = (value: Json) =>
    typeof value === 'bigint'
      ? BigInt.asIntN(64, value) !== value
      : typeof value === 'number' && !Number.isFinite(value)
  for (const [name, value] of Object.entries(headers)) {
    if (contains(value, isOutOfRange)) return `a number in the header '${name}' that does not fit into 64 bits`
    if ((name === 'CC' || name === 'BCC') && !Array.isArray(value)) return `a ${name} header that is not an array`
  }
  return undefined
}

function describeText(message: Message): string | undefined {
  const {payload, payload_encoding: encoding} = message
  const isBroken = (value: Json) => typeof value === 'string' && !value.isWellFormed()
  if (contains(message, (value) => (isObject(value) ? Object.keys(value).some(isBroken) : isBroken(value))))
    return 'text with half of a Unicode surrogate pair'
  if (encoding === 'string') return undefined
  if (encoding !== 'base64')
    return `the payload_encoding ${toCanonicalJson(encoding)}, which must be "string" or "base64"`
  try {
    Uint8Array.fromBase64(payload, {lastChunkHandling: 'strict'})
    return undefined
  } catch {
    return 'a payload that is not Base64 with padding, although its payload_encoding says so'
  }
}
