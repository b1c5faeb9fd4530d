import {compareBytes} from './byte_order.ts'
import {Float} from './float.ts'

/** The JSON values that `parse` returns. */
export type Json = string | number | bigint | boolean | null | Float | readonly Json[] | JsonObject
/** A JSON object. To be assignable to it, a type must be declared with `type`, not with `interface`. */
export interface JsonObject {
  readonly [key: string]: Json
}

/** A JSON value that may also contain values of type `T` at any depth. */
export type JsonWith<T> = T | Json | readonly JsonWith<T>[] | JsonObjectWith<T>
export interface JsonObjectWith<T> {
  readonly [key: string]: JsonWith<T>
}

/** Captures the numbers that JSON.parse may not preserve, also inside strings. A lookbehind would be five times slower. */
const lossyNumberPattern = /(?:^|[[:,\s])(-?(?:\d{16,}|\d+(?=\.\d+[eE]|[eE]|\.0+(?!\d)))(?:\.\d+)?(?:[eE][+-]?\d+)?)/g

/**
 * Parses JSON that a program has written, as Erlang does: whole floats (`1.0`, `1.0e5`) become a Float, and integers
 * beyond 2^53 a bigint.
 *
 * lossless-json and a reviver take five to ten times as long as JSON.parse, and more memory. So this turns such numbers
 * into strings with a unique prefix, and converts them back afterwards.
 *
 * @throws SyntaxError whose message may quote the input, or RangeError if it is nested very deeply
 */
export function parse(text: string): Json {
  const marker = `${Math.random()}:`
  const parts: string[] = []
  let [copied, scanned, isInString] = [0, 0, false]
  for (const {0: match, 1: number = '', index: matchIndex} of text.matchAll(lossyNumberPattern)) {
    const index = matchIndex + match.length - number.length
    for (; scanned < index; scanned++) {
      if (text[scanned] === '"') isInString = !isInString
      else if (text[scanned] === '\\') scanned++
    }
    if (isInString) continue
    parts.push(text.slice(copied, index), `"${marker}${number}"`)
    copied = index + number.length
  }
  if (parts.length === 0) return JSON.parse(text)
  const restore = (value: unknown): unknown => {
    if (typeof value === 'string') return value.startsWith(marker) ? parseNumber(value.slice(marker.length)) : value
    if (typeof value !== 'object' || value === null) return value
    const children = value as Record<string, unknown>
    for (const key of Object.keys(children)) children[key] = restore(children[key])
    return value
  }
  return restore(JSON.parse(parts.concat(text.slice(copied)).join(''))) as Json
}

/** Like `parse`, but returns `undefined` if the text is invalid or nested too deeply. */
export function tryParse(text: string): Json | undefined {
  try {
    const value = parse(text)
    return isTooDeep(value) ? undefined : value
  } catch {
    return undefined
  }
}

/** Whether arrays and objects are nested so deeply that recursive functions could overflow the stack. */
export const isTooDeep = (value: unknown, maxDepth = 1000): boolean =>
  (Array.isArray(value) || isObject(value)) &&
  (maxDepth === 0 || Object.values(value).some((child) => isTooDeep(child, maxDepth - 1)))

/** Serialises a value so that `parse` restores it exactly, including a Float or a bigint. */
export function stringify(value: unknown): string {
  // Checking first is faster than always using a replacer function.
  const hasRawNumbers = someScalar(value, (item) => typeof item === 'bigint' || item instanceof Float)
  return JSON.stringify(value, hasRawNumbers ? replaceRawNumber : undefined)
}

function replaceRawNumber(_name: string, value: unknown): unknown {
  if (value instanceof Float) return JSON.rawJSON(stringifyFloat(value))
  return typeof value === 'bigint' ? JSON.rawJSON(String(value)) : value
}

/** Whether anything other than an array or an object, at any depth of `value`, matches. */
export function someScalar(value: unknown, isMatch: (scalar: unknown) => boolean): boolean {
  if (!Array.isArray(value) && !isObject(value)) return isMatch(value)
  return Object.values(value).some((child) => someScalar(child, isMatch))
}

/** Parses a JSON number: a whole float becomes a Float, and an integer beyond 2^53 a bigint. */
export function parseNumber(text: string): Float | number | bigint {
  const value = Number(text)
  if (/[.eE]/.test(text)) return Number.isInteger(value) ? new Float(value) : value
  return Number.isSafeInteger(value) ? value : BigInt(text)
}

function stringifyFloat({value}: Float): string {
  const text = Object.is(value, -0) ? '-0' : String(value)
  return /[.e]/.test(text) ? text : `${text}.0`
}

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Float)

/** Serialises a value for equality comparison. Field order is ignored, but `10` and `10.0` differ. */
export function toCanonicalJson(value: Json | undefined): string {
  if (value instanceof Float) return `${value.value}.0`
  if (Array.isArray(value)) return `[${value.map(toCanonicalJson).join()}]`
  if (!isObject(value)) return typeof value === 'bigint' ? String(value) : (JSON.stringify(value) ?? '')
  const names = Object.keys(value).sort(compareBytes)
  return `{${names.map((name) => `${JSON.stringify(name)}:${toCanonicalJson(value[name])}`).join()}}`
}

/** Whether two values are equal, whatever the order of their fields. */
export function isSameJson(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true
  if (!isObject(a) || !isObject(b)) return toCanonicalJson(a) === toCanonicalJson(b)
  const names = Object.keys(a)
  const isSameField = (name: string) => Object.hasOwn(b, name) && isSameJson(a[name], b[name])
  return names.length === Object.keys(b).length && names.every(isSameField)
}

export const omitUndefined = (fields: Record<string, Json | undefined>): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter((entry): entry is [string, Json] => entry[1] !== undefined))

export const omitFields = (fields: JsonObject, names: readonly string[]): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
