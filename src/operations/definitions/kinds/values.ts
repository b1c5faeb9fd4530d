import {byBytes} from '../../../lib/byte_order.js'
import {canonical, isObject, type Json, type JsonObject} from '../../../lib/json.js'

/** `[["max-length", 3]]` as `{"max-length": 3}`: rabbitmqctl 3.x exports some maps as lists of pairs. */
export function fromPairs(value: Json): Json {
  if (!Array.isArray(value) || value.length === 0) return value
  const isPair = (item: Json): item is [string, Json] =>
    Array.isArray(item) && item.length === 2 && typeof item[0] === 'string'
  return value.every(isPair) ? Object.fromEntries(value.map(([name, item]) => [name, fromPairs(item)])) : value
}

/** A map, which some releases write as a list of pairs, and an empty one as an empty list. */
export function toMap(value: Json | undefined): JsonObject {
  const map = fromPairs(value ?? {})
  return isObject(map) ? map : {}
}

/** An object without the members that are undefined. */
export const defined = (members: Record<string, Json | undefined>): JsonObject =>
  Object.fromEntries(Object.entries(members).filter((entry): entry is [string, Json] => entry[1] !== undefined))

/** One member that differs. */
export interface Difference {
  /** Such as `arguments.x-max-length`. */
  path: string
  from?: Json
  to?: Json
}

/** What has to change in `live` to make it `wanted`. Members that `wanted` does not have may stay as they are. */
export function compare(wanted: JsonObject, live: JsonObject): Difference[] {
  return Object.entries(wanted).flatMap(([name, to]) => {
    const from = live[name]
    if (to === from || canonical(to) === canonical(from)) return []
    if (isObject(to) && isObject(from)) return compareMaps(name, to, from)
    return [{path: name, ...(from !== undefined && {from}), to}]
  })
}

/** Maps are wanted as a whole: what only `from` has is to go. */
function compareMaps(name: string, to: JsonObject, from: JsonObject): Difference[] {
  const members = [...new Set([...Object.keys(from), ...Object.keys(to)])].sort(byBytes)
  return members
    .filter((member) => canonical(from[member]) !== canonical(to[member]))
    .map((member) => ({
      path: `${name}.${member}`,
      ...(member in from && {from: from[member] as Json}),
      ...(member in to && {to: to[member] as Json}),
    }))
}

/** A text, a list or a map with nothing in it. */
export const isEmpty = (value: Json): boolean =>
  value === '' || (typeof value === 'object' && value !== null && Object.keys(value).length === 0)

/** A value for people: a text without quotes, and anything else as JSON. */
export const textOf = (value: Json): string => (typeof value === 'string' && value !== '' ? value : canonical(value))
