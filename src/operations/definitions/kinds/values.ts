import {compareBytes} from '../../../lib/byte_order.ts'
import {isObject, isSameJson, type Json, type JsonObject, type JsonWith, toCanonicalJson} from '../../../lib/json.ts'

/** Converts `[["max-length", 3]]`, as rabbitmqctl 3.x exports some maps, to `{"max-length": 3}`, recursively. */
export function fromPairs(value: Json): Json {
  if (!Array.isArray(value) || value.length === 0) return value
  const isPair = (item: Json): item is [string, Json] =>
    Array.isArray(item) && item.length === 2 && typeof item[0] === 'string'
  return value.every(isPair) ? Object.fromEntries(value.map(([name, item]) => [name, fromPairs(item)])) : value
}

/** Converts a value to a map, or to `{}`. Some RabbitMQ versions serialise a map as a list of pairs, or as `[]`. */
export function toMap(value: Json | undefined): JsonObject {
  const map = fromPairs(value ?? {})
  return isObject(map) ? map : {}
}

/** A field whose live value (`from`) differs from its desired value (`to`). */
export interface Difference {
  /** The dotted path of the field, such as `arguments.x-max-length`. */
  path: string
  from?: Json
  to?: Json
}

/** Lists the fields of `live` that must change to match `desired`, ignoring top-level fields that it omits. */
export function listDifferences(desired: JsonObject, live: JsonObject): Difference[] {
  return Object.entries(desired).flatMap(([name, to]) => {
    const from = live[name]
    if (isSameJson(to, from)) return []
    if (isObject(to) && isObject(from)) return compareMaps(name, to, from)
    return [{path: name, ...(from !== undefined && {from}), to}]
  })
}

function compareMaps(name: string, to: JsonObject, from: JsonObject): Difference[] {
  const keys = [...new Set([...Object.keys(from), ...Object.keys(to)])].sort(compareBytes)
  return keys
    .filter((key) => !isSameJson(from[key], to[key]))
    .map((key) => ({
      path: `${name}.${key}`,
      ...(key in from && {from: from[key] as Json}),
      ...(key in to && {to: to[key] as Json}),
    }))
}

/** Whether a value is null, or an empty string, array or object. */
export const isEmptyValue = (value: Json): boolean =>
  value === '' || value === null || (typeof value === 'object' && Object.keys(value).length === 0)

/** Formats a value for display: a non-empty string without quotes, anything else as JSON. */
export const formatFieldValue = (value: Json): string =>
  typeof value === 'string' && value !== '' ? value : toCanonicalJson(value)

/** Returns a copy of a value in which `replace` has replaced everything other than arrays and objects. */
export function mapScalars<T = never>(
  value: Json,
  replace: (scalar: Json, path: DocumentPath) => Json | T,
  path: DocumentPath = [],
): JsonWith<T> {
  if (Array.isArray(value)) return value.map((item, index) => mapScalars(item, replace, [...path, index]))
  if (!isObject(value)) return replace(value, path)
  const entries = Object.entries(value).map(([name, item]) => [name, mapScalars(item, replace, [...path, name])])
  return Object.fromEntries(entries)
}

/** The path to a value in a document, such as `['queues', 3, 'name']`. */
export type DocumentPath = readonly (string | number)[]
