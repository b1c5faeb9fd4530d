/**
 * Finds and converts the values in AMQP tables, such as arguments and headers, that the management API cannot write:
 * - Null (`void`), which the API shows as the string `undefined`.
 * - Bytes that are not UTF-8, which it shows as `Not UTF-8, base64 is: …`.
 *
 * See `amqp_table` and `to_amqp_table` in rabbit_misc.erl.
 */

import {mapValues} from '../lib/collections.ts'
import {ToolError} from '../lib/errors.ts'
import {isObject, type Json, type JsonObject} from '../lib/json.ts'

const tableFields = ['arguments', 'client_properties']

const listChildren = (value: Json) => (Array.isArray(value) || isObject(value) ? Object.values<Json>(value) : [])

/** Without a limit, any client could overflow rmqctl's stack by declaring deeply nested arguments. */
const maxDepth = 100

const isTableTooDeep = (value: Json = null, depth = 0): boolean =>
  depth > maxDepth || listChildren(value).some((child) => isTableTooDeep(child, depth + 1))

/** Whether a value, or one at any depth inside it, matches. */
export const contains = (value: Json, isMatch: (value: Json) => boolean): boolean =>
  isMatch(value) || listChildren(value).some((child) => contains(child, isMatch))

const findEntry = (table: Json | undefined, isMatch: (value: Json) => boolean): string | undefined =>
  isTableTooDeep(table)
    ? undefined
    : Object.entries(table ?? {}).find(([name, value]) => !isKnownText(name, value) && contains(value, isMatch))?.[0]

/** The broker rejects null for these arguments, so `undefined` is really that text. */
const textArguments = ['x-queue-type', 'x-dead-letter-exchange', 'x-dead-letter-routing-key']

const isKnownText = (name: string, value: Json) => value === 'undefined' && textArguments.includes(name)

/** Returns the name of an entry that contains the string `undefined`, which may stand for null. */
export const findAmbiguousEntry = (table: Json | undefined) => findEntry(table, (value) => value === 'undefined')

/** Returns the name of an AMQP table's entry that is or contains null. */
export const findNullEntry = (table: Json | undefined) => findEntry(table, (value) => value === null)

/** Whether a value is the API's description of bytes that are not UTF-8. */
export const isBinary = (value: Json) => typeof value === 'string' && value.startsWith('Not UTF-8, base64 is: ')

/** Returns, as a clause, why rmqctl cannot write an AMQP table, or `undefined` if it can. */
export function describeUnwritable(table: Json | undefined, noun = 'argument'): string | undefined {
  if (isTableTooDeep(table)) return `the ${noun}s are nested more than ${maxDepth} levels deep`
  const nullName = findNullEntry(table)
  const name = nullName ?? findEntry(table, isBinary)
  if (name === undefined) return undefined
  return `the ${noun} '${name}' is ${name === nullName ? 'null' : 'binary'}, which only an AMQP client can set`
}

/** Checks that the API can write an AMQP table, and throws a ToolError (65) if not. */
export function assertWritable(table: Json | undefined, noun?: string): void {
  const reason = describeUnwritable(table, noun)
  if (reason) throw new ToolError(`${reason}.`, 'dataError')
}

function replaceValue(value: Json, from: Json, to: Json): Json {
  if (Array.isArray(value)) return value.map((item) => replaceValue(item, from, to))
  if (!isObject(value)) return value === from ? to : value
  return mapValues(value, (item) => replaceValue(item, from, to))
}

/** Runtime parameters are skipped, because their values are plain JSON. */
function mapTables(value: Json, replace: (table: Json) => Json): Json {
  if (Array.isArray(value)) return value.map((item) => mapTables(item, replace))
  if (!isObject(value) || 'value' in value) return value
  const mapField = (field: Json, name: string) => {
    if (!tableFields.includes(name)) return mapTables(field, replace)
    return isTableTooDeep(field) ? field : replace(field)
  }
  return mapValues(value, mapField)
}

/**
 * Returns a copy of a response with null for each string `undefined` in its AMQP tables, and warns of each. This is the
 * safe guess: rmqctl refuses to write nulls, so it cannot write a wrongly guessed value back to a broker.
 */
export const assumeNulls = (body: Json, warn: (warning: string) => void): Json =>
  mapTables(body, (table) => {
    const name = findAmbiguousEntry(table)
    if (name === undefined) return table
    warn(`the broker did not report whether '${name}' is null or the text undefined: null is assumed.`)
    if (!isObject(table)) return replaceValue(table, 'undefined', null)
    return mapValues(table, (value, key) => (isKnownText(key, value) ? value : replaceValue(value, 'undefined', null)))
  })

/** Copies an object with the string `undefined` for each null in its AMQP tables, as in RabbitMQ's exports. */
export const withNullsAsText = (value: JsonObject) =>
  mapTables(value, (table) => replaceValue(table, null, 'undefined')) as JsonObject
