import {Float} from '../../lib/float.js'
import {isObject, type Json, type JsonObject} from '../../lib/json.js'
import type {Message, Properties, Received} from './messages.js'

/**
 * Says why the management API cannot publish a value: it refuses null, which it prints as the text `undefined`, and it prints
 * bytes in words.
 */
const whyUnpublishable = (value: Json): string | undefined => {
  if (value === null || value === 'undefined') return 'is null, or the text undefined'
  return typeof value === 'string' && value.startsWith('Not UTF-8, base64 is: ')
    ? 'has bytes that are no text'
    : undefined
}

/**
 * Says what a number may have been. The management API prints timestamps and decimals as numbers: the decimal 3.14 is
 * `2.314`, with its number of decimal places in front.
 */
function whyUncertain(value: Json): string | undefined {
  const text = value instanceof Float ? `${value.value}.0` : typeof value === 'number' ? String(value) : ''
  if (/^\d{10}$/.test(text)) return 'may be a timestamp, which would come back as a number'
  return /^\d{1,3}\.(0|[1-9]\d*)$/.test(text) ? 'may be a decimal, which would come back with another value' : undefined
}

type Judge = (value: Json) => string | undefined

/** Looks into lists and tables too. */
function find(value: Json, judge: Judge): string | undefined {
  const inner = Array.isArray(value) ? value : isObject(value) ? Object.values(value) : []
  for (const item of inner) {
    const found = find(item, judge)
    if (found) return found
  }
  return judge(value)
}

/** The headers that the management API cannot publish, each with the reason. */
export const unpublishable = (headers: JsonObject): Map<string, string> =>
  new Map(
    Object.entries(headers).flatMap(([name, value]) => {
      const why = find(value, whyUnpublishable)
      return why ? [[name, why] as const] : []
    }),
  )

/** The largest request that every release accepts. */
const mostBytes = 8_000_000

/**
 * Says why a message would not come back as it was if it left the broker now.
 * @param findUser the user that would publish it
 */
export async function whyNotRestorable(
  message: Received,
  findUser: () => Promise<string>,
): Promise<string | undefined> {
  const {headers = {}, ...properties} = propertiesOf(message)
  const {exchange, routing_key, payload} = message
  for (const [name, value] of Object.entries({...properties, exchange, routing_key})) {
    const why = whyUnpublishable(value as Json)
    if (why) return `its ${name} ${why}`
  }
  for (const [name, value] of Object.entries(headers)) {
    // The broker itself has written the times in x-death, and does not read them.
    const why = find(value, whyUnpublishable) ?? (name === 'x-death' ? undefined : find(value, whyUncertain))
    if (why) return `its header '${name}' ${why}`
  }
  if (Buffer.byteLength(JSON.stringify(payload)) + 100_000 > mostBytes)
    return 'it is larger than the 8 MB that the management API can publish'
  const {user_id: user} = properties
  return user === undefined || user === (await findUser())
    ? undefined
    : `its user_id is '${user}', and only this user can publish it again`
}

export const propertiesOf = ({properties}: Pick<Message, 'properties'>): Properties =>
  Array.isArray(properties) ? {} : (properties as Properties)
